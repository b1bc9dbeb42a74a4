// The words that PartiQL reserves: those of SQL-92 and its own. As names they need double quotes.

function setOf(words: string): ReadonlySet<string> {
  return new Set(words.trim().split(/\s+/));
}

/** The types that may follow IS. */
export const typeNames = setOf(`
  bag bigint blob bool boolean char character clob date dec decimal double float int int2 int4 int8
  integer integer2 integer4 integer8 list missing null numeric real sexp smallint string struct
  symbol time timestamp tuple varchar
`);

/** Keywords that are a call when a parenthesis follows. */
export const functionKeywords = setOf(`
  avg bag bit_length char_length character_length coalesce count date_add date_diff exists extract
  list lower max min nullif octet_length sexp size substring sum trim upper
`);

export const operatorKeywords = setOf("and between except in intersect is like not or union");

const otherKeywords = setOf(`
  absolute action add all allocate alter any are as asc assertion at authorization begin bit by
  cascade cascaded case cast catalog check close collate collation column commit conflict connect
  connection constraint constraints continue convert corresponding create cross current current_date
  current_time current_timestamp current_user cursor deallocate declare default deferrable deferred
  delete desc describe descriptor diagnostics disconnect distinct do domain drop else end escape
  exception exec execute external false fetch first for foreign found from full get global go goto
  grant group having identity immediate index indicator initially inner input insensitive insert
  interval into isolation join key language last left let level limit local match modified module
  names national natural nchar new next no nothing of old on only open option order outer output
  overlaps pad partial pivot position precision prepare preserve primary prior privileges procedure
  public read references relative remove restrict returning revoke right rollback rows schema scroll
  section select session session_user set some space sql sqlcode sqlerror sqlstate system_user table
  temporary then to transaction translate translation true unique unknown unpivot update usage user
  using value values varying view when whenever where with work write zone
`);

export const keywords: ReadonlySet<string> = otherKeywords
  .union(typeNames)
  .union(functionKeywords)
  .union(operatorKeywords);

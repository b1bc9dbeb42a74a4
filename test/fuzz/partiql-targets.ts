// Statements and NextTokens that DynamoDB clients send.

import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { DynamoDbError } from "../../src/protocols/dynamodb/errors.ts";
import { bindWrite } from "../../src/protocols/dynamodb/partiql/actions.ts";
import {
  compileStatement,
  type Select,
} from "../../src/protocols/dynamodb/partiql/compiler/statements.ts";
import { encodeNextToken } from "../../src/protocols/dynamodb/partiql/next-token.ts";
import { selectSteps } from "../../src/protocols/dynamodb/partiql/select-page.ts";
import { requestDigest } from "../../src/protocols/dynamodb/request-digest.ts";
import {
  applyUpdate,
  type AttributeValue,
  decodeWrites,
  encodeWrites,
  evaluateCondition,
  TableError,
  type TableSchema,
} from "../../src/state/tables/index.ts";
import { expect } from "./expect.ts";
import { edits, mutate } from "./mutate.ts";
import { bounded, type Target } from "./target.ts";

const table: TableSchema = {
  id: 1,
  name: "shop",
  uuid: "",
  createdUnixMs: 0,
  partitionKey: [{ name: "pk", type: "S" }],
  sortKey: [{ name: "sk", type: "N" }],
  indexes: [],
  vectorIndexes: [],
  settings: { capacity: {}, isProtected: false },
};

const item = { pk: { S: "a" }, sk: { N: "1" }, l: { L: [{ M: {} }] }, s: { NS: ["1"] } };
const refusals = [DynamoDbError, TableError];

const samples = [
  "SELECT a . b [ 0 ] , l FROM shop WHERE pk IN [ 'a' , ? ] AND sk > 1 AND sk <= 2e1 ORDER BY pk DESC",
  "SELECT * FROM \"shop\" WHERE ( pk = 'a' AND sk BETWEEN - 1 AND .5 ) OR pk = 'b' AND NOT size ( l ) <> 1",
  "SELECT * FROM shop WHERE pk = ? AND ( sk = 1 OR sk = 2 ) AND begins_with ( a , 'x' ) = true",
  "INSERT INTO shop VALUE { 'pk' : ? , 'sk' : 1 , 'm' : { 'l' : [ null , << 1 , 2 >> ] } } ;",
  "UPDATE shop SET l [ 0 ] . n = if_not_exists ( n , 0 ) + 1 REMOVE a WHERE pk = 'a' AND sk = 1",
  "FROM shop WHERE pk = 'a' AND sk = 1 SET s = set_delete ( s , << 1 >> ) , l = list_append ( l , ? )",
  "DELETE FROM shop WHERE pk = 'a' AND sk = 1 AND a IS NOT MISSING RETURNING ALL OLD *",
  "EXISTS ( SELECT * FROM shop WHERE pk = 'a' AND sk = 1 AND attribute_type ( s , 'NS' ) )",
].map((sample) => sample.split(" "));

const word = fc.oneof(
  fc.constantFrom(...new Set(samples.flat())),
  fc.constantFrom(
    "",
    "''",
    '""',
    "1e126",
    "1e-2147483647",
    "9".repeat(40),
    "__proto__",
    "/*",
    "--",
  ),
);

/** A sample in which words are replaced, or have others put before them, once or many times. */
const statement = fc
  .tuple(
    fc.constantFrom(...samples),
    fc.array(fc.tuple(fc.nat(), fc.nat(1), word, fc.constantFrom(1, 1, 1, 1, 2, 600)), {
      maxLength: 2,
    }),
  )
  .map(([sample, changes]) =>
    changes
      .reduce(
        (words, [at, removed, added, times]) =>
          words.toSpliced(at % words.length, removed, `${added} `.repeat(times)),
        sample,
      )
      .join(" "),
  );

const parameter = fc.constantFrom<AttributeValue>(
  { S: "c" },
  { S: "" },
  { N: "1" },
  item.l,
  item.s,
);

/** As far as the first read of the store, by when everything has been checked. */
function plan(select: Select, nextToken?: string): void {
  selectSteps({ select, isConsistent: false, limit: undefined, nextToken }, table).next();
}

function execute(text: string, value: AttributeValue): void {
  const compiled = compileStatement(text, Array(text.split("?").length - 1).fill(value));
  if (compiled.kind === "select") {
    plan(compiled);
    return;
  }
  const { action } = bindWrite(compiled, table, false);
  // An entry of the log that cannot be decoded would stop all members.
  const [logged] = decodeWrites(encodeWrites([{ kind: "single", actions: [action] }]));
  expect(isDeepStrictEqual(logged?.actions[0]?.condition, action.condition), "the log changes it");
  if (action.condition !== undefined) {
    evaluateCondition(action.condition, item);
  }
  if (action.kind === "update") {
    applyUpdate(action.update, item);
  }
}

const paged = compileStatement("SELECT * FROM shop WHERE pk IN ['a', 'b']", []) as Select;
const digest = requestDigest([table.uuid, undefined, paged.where, paged.orderBy]);
const token = encodeNextToken(digest, { read: 0, after: { pk: item.pk, sk: item.sk } });

export const partiqlTargets: readonly Target[] = [
  {
    name: "PartiQL statements",
    runs: 2_000,
    property: fc.property(
      statement,
      fc.oneof({ arbitrary: fc.constant([]), weight: 4 }, edits),
      parameter,
      (text, changes, value) => {
        const mutated = Buffer.from(mutate(Buffer.from(text), changes)).toString();
        bounded(refusals, () => execute(mutated.slice(0, 8_192).toWellFormed(), value));
      },
    ),
  },
  {
    name: "NextTokens of PartiQL",
    runs: 500,
    property: fc.property(edits, (changes) => {
      plan(paged, token);
      const mutated = Buffer.from(mutate(Buffer.from(token, "base64"), changes));
      bounded(refusals, () => plan(paged, mutated.toString("base64")));
    }),
  },
];

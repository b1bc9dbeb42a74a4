// A set of positions in history, such as those of the events that compaction has found dead. It
// spares the sweep a search for each event of a block.
//
// Positions that lie side by side share a slot, with a bit for each: the events of one transaction,
// and the first events of transactions that follow each other. So the set takes a bit for most
// events, and 12 bytes for one that stands alone.
//
// The set consists of many small tables with open addressing, so that none takes long when it
// grows. A full table takes nothing in: what is missing here must be searched for.

const segmentBits = 6;
const segments = 2 ** segmentBits;
const slotsMin = 16;
/** A name and its bits. */
const slotBytes = 8 + 4;
const bitsInSlot = 32;
const subsMax = 2 ** 13;
/** From here on the names of all but the first events of transactions would not be exact. */
const revisionMax = 2 ** 44;
/** Of the memory for all caches, what the set may take. */
const budgetShare = 1 / 16;

class Table {
  /** Of the slots; 0 for a free one. */
  readonly names: Float64Array;
  readonly bits: Uint32Array;
  count = 0;

  constructor(slots: number) {
    this.names = new Float64Array(slots);
    this.bits = new Uint32Array(slots);
  }

  /** The slot with a name, or the free one where it belongs. */
  find(name: number): number {
    const { names } = this;
    const mask = names.length - 1;
    let slot = (hashOf(name) >>> segmentBits) & mask;
    while (names[slot] !== name && names[slot] !== 0) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  remove(slot: number): void {
    const { names, bits } = this;
    const mask = names.length - 1;
    let hole = slot;
    // What a search would not find behind the hole moves there.
    for (let next = (hole + 1) & mask; names[next] !== 0; next = (next + 1) & mask) {
      const start = (hashOf(names[next] as number) >>> segmentBits) & mask;
      if (((next - start) & mask) >= ((next - hole) & mask)) {
        names[hole] = names[next] as number;
        bits[hole] = bits[next] as number;
        hole = next;
      }
    }
    names[hole] = 0;
    bits[hole] = 0;
    this.count--;
  }
}

const noTable = new Table(0);

export class PositionSet {
  readonly #slotsMax: number;
  readonly #tables = new Array<Table>(segments).fill(noTable);
  memoryBytes = 0;

  constructor(memoryBudgetBytes: number) {
    const slots = (memoryBudgetBytes * budgetShare) / slotBytes / segments;
    this.#slotsMax = slots < slotsMin ? 0 : 2 ** Math.floor(Math.log2(slots));
  }

  static canHold(revision: number, sub: number): boolean {
    return sub === 0 || (sub < subsMax && revision < revisionMax);
  }

  /** False if it was not taken in. */
  add(revision: number, sub: number): boolean {
    if (!PositionSet.canHold(revision, sub)) {
      return false;
    }
    const name = nameOf(revision, sub);
    let table = this.#tableOf(name);
    let slot = table === noTable ? -1 : table.find(name);
    if (slot < 0 || table.names[slot] === 0) {
      const { length } = table.names;
      if (table.count >= length - (length >> 2)) {
        if (length >= this.#slotsMax) {
          return false;
        }
        table = this.#grow(table, hashOf(name) & (segments - 1));
        slot = table.find(name);
      }
      table.names[slot] = name;
      table.count++;
    }
    table.bits[slot] = (table.bits[slot] as number) | bitOf(revision, sub);
    return true;
  }

  has(revision: number, sub: number): boolean {
    const name = nameOf(revision, sub);
    const table = this.#tableOf(name);
    return (
      table !== noTable &&
      sub < subsMax &&
      ((table.bits[table.find(name)] as number) & bitOf(revision, sub)) !== 0
    );
  }

  delete(revision: number, sub: number): void {
    const name = nameOf(revision, sub);
    const table = this.#tableOf(name);
    if (table === noTable || sub >= subsMax) {
      return;
    }
    const slot = table.find(name);
    const left = (table.bits[slot] as number) & ~bitOf(revision, sub);
    table.bits[slot] = left;
    if (left === 0 && table.names[slot] !== 0) {
      table.remove(slot);
    }
  }

  #tableOf(name: number): Table {
    return this.#tables[hashOf(name) & (segments - 1)] as Table;
  }

  #grow(old: Table, segment: number): Table {
    const table = new Table(Math.max(slotsMin, old.names.length * 2));
    old.names.forEach((name, from) => {
      if (name !== 0) {
        const to = table.find(name);
        table.names[to] = name;
        table.bits[to] = old.bits[from] as number;
      }
    });
    table.count = old.count;
    this.#tables[segment] = table;
    this.memoryBytes += (table.names.length - old.names.length) * slotBytes;
    return table;
  }
}

/**
 * Of the slot for a position, never 0. The first events of transactions have odd names, all others
 * even ones.
 */
function nameOf(revision: number, sub: number): number {
  return sub === 0
    ? 2 * Math.floor(revision / bitsInSlot) + 1
    : 2 * (revision * (subsMax / bitsInSlot) + Math.floor(sub / bitsInSlot));
}

function bitOf(revision: number, sub: number): number {
  return 1 << (sub === 0 ? revision % bitsInSlot : sub % bitsInSlot);
}

function hashOf(name: number): number {
  const high = name < 2 ** 32 ? 0 : Math.floor(name / 2 ** 32);
  let hash = Math.imul(name | 0, 0x9e37_79b1) ^ Math.imul(high, 0x27d4_eb2f);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85eb_ca6b);
  return hash ^ (hash >>> 13);
}

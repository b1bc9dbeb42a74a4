// Accounts between which clients transfer money in transactions. Each transfer also counts itself
// in a receipt, and is sent again under its token while its outcome is unknown, as an SDK does.

import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import type { DynamoDbClient } from "./client.ts";
import { bankTable } from "./tables.ts";

const accounts = ["account0", "account1", "account2", "account3"];
/** A transfer from an account that has less is canceled. */
const balanceMin = -100;
const attemptsMax = 4;

/** An account's balance, or how often a transfer was executed. */
interface Entry {
  readonly id: { readonly S: string };
  readonly amount: { readonly N: string };
}

export interface Transfer {
  readonly token: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  outcome: "done" | "unknown" | "notDone";
}

function keyOf(id: string): object {
  return { TableName: bankTable, Key: { id: { S: id } } };
}

function adding(id: string, amount: number, isGuarded = false): object {
  const values = { ":amount": { N: String(amount) } };
  const guard = {
    ConditionExpression: "NOT amount < :least",
    ExpressionAttributeValues: { ...values, ":least": { N: String(balanceMin) } },
  };
  const update = { UpdateExpression: "ADD amount :amount", ExpressionAttributeValues: values };
  return { Update: { ...keyOf(id), ...update, ...(isGuarded && guard) } };
}

function faultOfReceipt({ token, outcome }: Transfer, times: number): string | undefined {
  const allowed = { done: [1], unknown: [0, 1], notDone: [0] }[outcome];
  return allowed.includes(times) ? undefined : `${token} (${outcome}) was executed ${times} times`;
}

/** `amounts` is the whole table, by id. */
export function faultOfBank(
  transfers: readonly Transfer[],
  amounts: ReadonlyMap<string, number>,
): string | undefined {
  const balances = new Map(accounts.map((account) => [account, 0]));
  for (const transfer of transfers) {
    const { token, from, to, amount } = transfer;
    const times = amounts.get(token) ?? 0;
    const fault = faultOfReceipt(transfer, times);
    if (fault !== undefined) {
      return fault;
    }
    balances.set(from, balances.get(from)! - times * amount);
    balances.set(to, balances.get(to)! + times * amount);
  }
  const wrong = accounts.find((account) => (amounts.get(account) ?? 0) !== balances.get(account));
  return wrong && `${wrong} has ${amounts.get(wrong)}, its receipts say ${balances.get(wrong)}`;
}

export class Bank {
  readonly #marks: Marks;
  readonly #transfers: Transfer[] = [];

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  play(client: DynamoDbClient): Promise<void> {
    return client.rng.below(3) === 0 ? this.#audit(client) : this.#transfer(client);
  }

  async #transfer(client: DynamoDbClient): Promise<void> {
    const { rng } = client;
    const first = rng.below(accounts.length);
    const from = accounts[first]!;
    const to = accounts[(first + 1 + rng.below(accounts.length - 1)) % accounts.length]!;
    const amount = 1 + rng.below(100);
    const token = `transfer${this.#transfers.length}`;
    const transfer: Transfer = { token, from, to, amount, outcome: "unknown" };
    this.#transfers.push(transfer);
    const input = {
      ClientRequestToken: token,
      TransactItems: [adding(to, amount), adding(token, 1), adding(from, -amount, true)],
    };
    let isInDoubt = false;
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      // Once it is done, its token answers for it, whatever the account has by now.
      const expected = transfer.outcome === "done" ? undefined : /^TransactionCanceled/;
      const { reply, refusal } = await client.call("TransactWriteItems", input, expected);
      this.#marks.count("dynamodb transfer repeated in doubt", Number(isInDoubt && !!reply));
      if (reply !== undefined) {
        transfer.outcome = "done";
      }
      isInDoubt ||= reply === undefined && refusal === undefined;
      // A reply may also be lost on its way to the client.
      if (transfer.outcome === "done" ? rng.below(4) > 0 : expected?.test(refusal ?? "")) {
        break;
      }
      await client.pause(rng.below(200));
    }
    if (transfer.outcome !== "done" && !isInDoubt) {
      transfer.outcome = "notDone";
    }
    this.#marks.hit(`dynamodb transfer ${transfer.outcome}`);
  }

  /** The accounts, and the receipt of a recent transfer, at one moment. */
  async #audit(client: DynamoDbClient): Promise<void> {
    // A copy, since what counts is what was known before the read.
    const recent = this.#transfers.slice(-2, -1).map((transfer) => ({ ...transfer }));
    const ids = [...accounts, ...recent.map(({ token }) => token)];
    const { reply } = await client.call<{ Responses: { Item?: Entry }[] }>("TransactGetItems", {
      TransactItems: ids.map((id) => ({ Get: keyOf(id) })),
    });
    if (reply !== undefined) {
      const amounts = reply.Responses.map(({ Item }) => Number(Item?.amount.N ?? 0));
      const sum = amounts.slice(0, accounts.length).reduce((all, each) => all + each);
      demand(sum === 0, () => `the accounts have ${sum} together`);
      const fault = recent[0] && faultOfReceipt(recent[0], amounts.at(-1)!);
      demand(fault === undefined, () => fault!);
      this.#marks.hit("dynamodb accounts read");
    }
  }

  async settle(client: DynamoDbClient): Promise<void> {
    const entries = await client.scan<Entry>({ TableName: bankTable });
    const amounts = new Map(entries.map(({ id, amount }) => [id.S, Number(amount.N)]));
    const fault = faultOfBank(this.#transfers, amounts);
    demand(fault === undefined, () => fault!);
  }
}

// The form that chooses items: all of a table or an index, or those with certain keys.

import { element } from "../dom.ts";
import { indexesOf, type Keyed, keyTypeOf, type Table } from "./items.ts";

export interface ItemQuery {
  readonly operation: "Query" | "Scan";
  readonly input: object;
  /** The table or the index. */
  readonly source: Keyed;
}

interface KeyField {
  readonly name: string;
  readonly type: string;
  readonly element: HTMLElement;
  readonly value: HTMLInputElement;
  readonly upperBound: HTMLInputElement;
  /** A partition key has none. */
  readonly comparison: HTMLSelectElement | undefined;
}

const comparisons = ["=", "<", "<=", ">", ">=", "between", "begins with"];
const typeNames: Readonly<Record<string, string>> = { S: "text", N: "number", B: "base64" };

export class QueryForm {
  readonly element: HTMLFormElement;
  readonly #table: Table;
  readonly #index = element("select", { "aria-label": "Table or index" });
  readonly #keys = element("div", { class: "query-keys" });
  readonly #isDescending = element("input", { type: "checkbox" });
  #fields: readonly KeyField[] = [];

  constructor(table: Table, onSubmit: () => void) {
    this.#table = table;
    this.#index.append(
      element("option", { value: "" }, "Table"),
      ...indexesOf(table).map(({ IndexName: name }) => element("option", { value: name }, name)),
    );
    this.element = element(
      "form",
      { class: "query", "aria-label": "Query" },
      this.#index,
      this.#keys,
      element("label", { class: "order" }, this.#isDescending, "Descending"),
      element("button", {}, "Find"),
    );
    this.#index.addEventListener("change", () => {
      this.#showKeys();
      onSubmit();
    });
    this.element.addEventListener("submit", (event) => {
      event.preventDefault();
      onSubmit();
    });
    this.#showKeys();
  }

  /** A scan while no key is given. The member says what is wrong with an incomplete one. */
  get query(): ItemQuery {
    const [source, IndexName] = [this.#source, this.#index.value];
    const place = { TableName: this.#table.TableName, ...(IndexName === "" ? {} : { IndexName }) };
    const given = this.#fields.filter(({ value }) => value.value !== "");
    if (given.length === 0) {
      return { operation: "Scan", input: place, source };
    }
    const values = given.flatMap(({ type, value, upperBound }, at) => [
      [`:v${at}`, { [type]: value.value }],
      ...(upperBound.hidden ? [] : [[`:u${at}`, { [type]: upperBound.value }]]),
    ]);
    const input = {
      ...place,
      KeyConditionExpression: given.map(conditionOf).join(" AND "),
      ExpressionAttributeNames: Object.fromEntries(given.map(({ name }, at) => [`#k${at}`, name])),
      ExpressionAttributeValues: Object.fromEntries(values) as object,
      ScanIndexForward: !this.#isDescending.checked,
    };
    return { operation: "Query", input, source };
  }

  get #source(): Keyed {
    const chosen = this.#index.value;
    return indexesOf(this.#table).find(({ IndexName }) => IndexName === chosen) ?? this.#table;
  }

  #showKeys(): void {
    this.#fields = this.#source.KeySchema.map(({ AttributeName: name, KeyType }) =>
      keyField(name, keyTypeOf(this.#table, name), KeyType === "RANGE"),
    );
    this.#keys.replaceChildren(...this.#fields.map((field) => field.element));
  }
}

function conditionOf({ comparison }: KeyField, at: number): string {
  switch (comparison?.value) {
    case "between":
      return `#k${at} BETWEEN :v${at} AND :u${at}`;
    case "begins with":
      return `begins_with(#k${at}, :v${at})`;
    default:
      return `#k${at} ${comparison?.value ?? "="} :v${at}`;
  }
}

function keyField(name: string, type: string, isSortKey: boolean): KeyField {
  const input = (label: string): HTMLInputElement =>
    element("input", {
      "aria-label": label,
      placeholder: typeNames[type] ?? "",
      autocomplete: "off",
      autocapitalize: "none",
      spellcheck: "false",
    });
  const [value, upperBound] = [input(`Value of ${name}`), input(`Upper bound of ${name}`)];
  const options = comparisons
    .filter((each) => type !== "N" || each !== "begins with")
    .map((each) => element("option", {}, each));
  const comparison = isSortKey
    ? element("select", { "aria-label": `Comparison of ${name}` }, ...options)
    : undefined;
  upperBound.hidden = true;
  comparison?.addEventListener("change", () => {
    upperBound.hidden = comparison.value !== "between";
  });
  const title = element("bdi", { class: "name" }, name);
  const row = element("div", { class: "query-key" }, title, comparison ?? "=", value, upperBound);
  return { name, type, element: row, value, upperBound, comparison };
}

// A JSON document under a key. It is stored as its text, the one element of a collection. Within a
// transaction it is read once and written once, however many commands use it.

import { emptyBytes, fromUtf8, utf8 } from "../../../../base/index.ts";
import {
  type Collection,
  type CollectionState,
  type Database,
  jsonType,
  TooMuchWork,
  type Work,
} from "../../../../state/keyspace/index.ts";
import { JsonNode, type JsonOwner } from "./node.ts";

/** @limit redis: Size of a JSON document. The write is rolled back. */
const documentBytesMax = 64 * 1024 * 1024;
const characterBytesMax = 3;

export class JsonDocument implements CollectionState, JsonOwner {
  readonly work: Work;
  readonly root: JsonNode;
  /** Its text has no more. */
  #sizeBytesMax: number;
  /** Where its changes are still to be stored. */
  #unsavedIn: Collection | undefined;

  /** `text` is in the stored form. */
  constructor(text: string, work: Work, sizeBytesMax: number = characterBytesMax * text.length) {
    this.work = work;
    this.root = new JsonNode(text, this);
    this.#sizeBytesMax = sizeBytesMax;
  }

  /** Undefined when there is no such key. Throws WrongTypeError. */
  static open(database: Database, key: Uint8Array): JsonDocument | undefined {
    const elements = database.collection(key, jsonType);
    if (elements.state === undefined) {
      const stored = elements.get(emptyBytes);
      elements.state = stored && new JsonDocument(fromUtf8(stored), elements.work, stored.length);
    }
    return elements.state as JsonDocument | undefined;
  }

  noteAdded(text: string): void {
    this.work.keep(1, text.length);
    this.#sizeBytesMax += characterBytesMax * text.length + 1;
  }

  /** After a change. It replaces a document, whose deadline stays. Throws WrongTypeError. */
  save(database: Database, key: Uint8Array): void {
    const elements = database.collection(key, jsonType);
    if (this.#sizeBytesMax > documentBytesMax) {
      this.#sizeBytesMax = utf8(this.root.text).length;
      this.work.read(0, this.#sizeBytesMax);
    }
    if (this.#sizeBytesMax > documentBytesMax) {
      throw new TooMuchWork("a JSON document is too large");
    }
    const isReplacing = elements.state !== this;
    const wasSaved = this.#unsavedIn === undefined;
    this.#unsavedIn = elements;
    elements.state = this;
    elements.isChanged = true;
    if (isReplacing) {
      this.store();
    } else if (wasSaved) {
      this.work.keep(1, this.#sizeBytesMax);
    }
  }

  store(): void {
    this.#unsavedIn?.set(emptyBytes, utf8(this.root.text));
    this.#unsavedIn = undefined;
  }
}

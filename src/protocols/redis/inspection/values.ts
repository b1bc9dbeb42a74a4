// Describes one key: its type, its expiry, and what it has beside elements.

import { copyBytes, emptyBytes } from "../../../base/index.ts";
import { bloomType, formatStreamId, jsonType } from "../../../state/keyspace/index.ts";
import { Execution } from "../commands/execution/execution.ts";
import { lookAt } from "../commands/execution/watched-keys.ts";
import { streamOf } from "../commands/streams/access.ts";
import { lagsIn } from "../commands/streams/lag.ts";
import { scriptRuntime } from "../operation.ts";
import type { MapReply } from "../resp/reply.ts";
import { elementSourceOf } from "./element-sources.ts";
import { digestOf, excerptOf, expiryOf, previewBytes, type Sight } from "./parts.ts";
import type { InspectedKey, InspectedValue } from "./shapes.ts";

const groupsMax = 100;
const consumersMax = 50;

type Content = Omit<InspectedValue, keyof InspectedKey | "version">;

/** Undefined for no such key. */
export function describeKey(sight: Sight, name: Uint8Array): InspectedKey | undefined {
  const { database } = sight;
  const type = database.typeAlone(name);
  return (
    type && { name: copyBytes(name), type, expiry: expiryOf(sight, database.deadlineOf(name)) }
  );
}

/** The same with up to `textBytesMax` of a string or a JSON document. */
export function describeValue(
  sight: Sight,
  key: Uint8Array,
  textBytesMax: number,
): InspectedValue | undefined {
  const described = describeKey(sight, key);
  if (described === undefined) {
    return undefined;
  }
  const { revision, spaceMark } = lookAt(sight.keySpace, sight.databaseIndex, key);
  const content = contentOf(sight, key, described.type, textBytesMax);
  return { ...described, version: { revision, spaceMark }, ...content };
}

function contentOf(sight: Sight, key: Uint8Array, type: string, textBytesMax: number): Content {
  const { database } = sight;
  switch (type) {
    case "string": {
      const size = database.stringLength(key) ?? 0;
      return textContent(database.stringPart(key, 0, Math.min(size, textBytesMax)), size);
    }
    case jsonType: {
      const text = database.collection(key, jsonType).get(emptyBytes) ?? emptyBytes;
      return textContent(text.subarray(0, textBytesMax), text.length);
    }
    case bloomType:
      return filterContent(sight, key);
    case "stream":
      return streamContent(sight, key);
    default:
      return { size: elementSourceOf(database, key, type)?.size ?? 0 };
  }
}

function textContent(beginning: Uint8Array, size: number): Content {
  return {
    size,
    text: { bytes: copyBytes(beginning), sizeBytes: size },
    digest: beginning.length === size ? digestOf(beginning) : undefined,
  };
}

function filterContent({ keySpace, nowMs, databaseIndex }: Sight, key: Uint8Array): Content {
  const execution = new Execution(keySpace, nowMs, 0, scriptRuntime);
  // An error while records are missing, after which the read is repeated.
  const { items = [] } = execution.run(databaseIndex, "bf.info", [key]) as Partial<MapReply>;
  const properties = Array.from(
    { length: items.length / 2 },
    (_, at) => [items[2 * at] as string, items[2 * at + 1] as number | null] as const,
  );
  return { size: Number(execution.run(databaseIndex, "bf.card", [key])), properties };
}

function streamContent({ database, nowMs }: Sight, key: Uint8Array): Content {
  const { entries, groups } = streamOf(database, key);
  const lagOf = lagsIn(entries);
  const all = groups.all();
  const described = all.slice(0, groupsMax).map((group) => {
    const lag = lagOf(group.position);
    const consumers = group.consumers().slice(0, consumersMax);
    return {
      name: excerptOf(group.name, previewBytes),
      lastId: formatStreamId(group.position.lastId),
      pendingCount: group.pendingCount(),
      lag: lag === undefined ? undefined : Number(lag),
      consumerCount: group.consumerCount,
      consumers: consumers.map(({ name, number, seenMs }) => ({
        name: excerptOf(name, previewBytes),
        pendingCount: group.pendingCount(number),
        idleMs: Math.max(0, nowMs - seenMs),
      })),
    };
  });
  return { size: entries.length, groups: described, groupCount: all.length };
}

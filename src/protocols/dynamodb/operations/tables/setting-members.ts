// Reads the settings of a table: billing, throughput, stream, encryption and class.

import {
  type BillingMode,
  type CapacitySettings,
  invalidParameter,
  type PartialThroughput,
  type StreamViewType,
  type TableClass,
  type Throughput,
} from "../../../../state/tables/index.ts";
import { validationError } from "../../errors.ts";
import {
  readBoolean,
  readInteger,
  readString,
  readStructure,
  type Structure,
  type Violations,
} from "../../validation/index.ts";

/** The names of a kind of throughput and of its two numbers, and the least that these may be. */
type ThroughputMembers = readonly [member: string, read: string, write: string, min: number];

export const throughputMembers = {
  provisioned: ["ProvisionedThroughput", "ReadCapacityUnits", "WriteCapacityUnits", 1],
  // -1 stands for no maximum.
  onDemand: ["OnDemandThroughput", "MaxReadRequestUnits", "MaxWriteRequestUnits", -1],
  warm: ["WarmThroughput", "ReadUnitsPerSecond", "WriteUnitsPerSecond", 1],
} as const satisfies Record<keyof CapacitySettings, ThroughputMembers>;

const viewTypes = ["OLD_IMAGE", "KEYS_ONLY", "NEW_AND_OLD_IMAGES", "NEW_IMAGE"] as const;
const tableClasses: readonly string[] = ["STANDARD", "STANDARD_INFREQUENT_ACCESS"];
const keyIdLengthMax = 2048;

/** As AWS's messages name a member. */
function pathOf(...members: string[]): string {
  return members
    .filter((member) => member !== "")
    .map((member) => member.charAt(0).toLowerCase() + member.slice(1))
    .join(".");
}

/** `path` is that of `input`, and `suffix` what the names of its members end in. */
export function readCapacity(
  input: Structure,
  path: string,
  violations: Violations,
  suffix = "",
): CapacitySettings {
  const read = (kind: keyof CapacitySettings): PartialThroughput | undefined => {
    const [member, readName, writeName, min] = throughputMembers[kind];
    const throughput = readStructure(input, member + suffix);
    const unitsOf = (name: string): number | undefined => {
      const units = throughput && readInteger(throughput, name);
      const unitsPath = pathOf(path, member + suffix, name);
      violations.range(units, unitsPath, min, Number.MAX_SAFE_INTEGER);
      return kind === "provisioned" ? violations.required(units, unitsPath) : units;
    };
    return throughput && { writeUnits: unitsOf(writeName), readUnits: unitsOf(readName) };
  };
  return {
    provisioned: read("provisioned") as Throughput | undefined,
    onDemand: read("onDemand"),
    warm: read("warm"),
  };
}

export function hasCapacity({ provisioned, onDemand, warm }: CapacitySettings): boolean {
  return (provisioned ?? onDemand ?? warm) !== undefined;
}

export function readBillingMode(
  input: Structure,
  violations: Violations,
  member = "BillingMode",
): BillingMode | undefined {
  const mode = readString(input, member);
  return violations.oneOf(mode, pathOf(member), ["PROVISIONED", "PAY_PER_REQUEST"]);
}

export interface StreamMembers {
  readonly isEnabled: boolean;
  readonly viewType: StreamViewType | undefined;
}

export function readStream(input: Structure, violations: Violations): StreamMembers | undefined {
  const stream = readStructure(input, "StreamSpecification");
  const path = "streamSpecification";
  return (
    stream && {
      isEnabled: violations.required(readBoolean(stream, "StreamEnabled"), `${path}.streamEnabled`),
      viewType: violations.oneOf(
        readString(stream, "StreamViewType"),
        `${path}.streamViewType`,
        viewTypes,
      ),
    }
  );
}

/** Undefined for a stream that is disabled. */
export function viewTypeOf(
  { isEnabled, viewType }: StreamMembers,
  action: "created" | "updated",
): StreamViewType | undefined {
  if (isEnabled !== (viewType !== undefined)) {
    throw invalidParameter(
      `Table is being ${action} with a stream ` +
        (isEnabled
          ? "enabled, UpdateViewType must be specified"
          : "disabled, UpdateViewType should not be specified"),
    );
  }
  return viewType;
}

export interface EncryptionMembers {
  readonly isEnabled: boolean;
  readonly type: "AES256" | "KMS" | undefined;
  readonly keyId: string | undefined;
}

export function readEncryption(
  input: Structure,
  violations: Violations,
  member = "SSESpecification",
): EncryptionMembers | undefined {
  const encryption = readStructure(input, member);
  if (encryption === undefined) {
    return undefined;
  }
  const keyId = readString(encryption, "KMSMasterKeyId");
  violations.length(keyId, pathOf(member, "KMSMasterKeyId"), 0, keyIdLengthMax);
  const type = readString(encryption, "SSEType");
  return {
    isEnabled: readBoolean(encryption, "Enabled") === true,
    type: violations.oneOf(type, pathOf(member, "SSEType"), ["AES256", "KMS"]),
    keyId,
  };
}

/** As `TableSettings.encryptionKey`. */
export function encryptionKeyOf({ isEnabled, type, keyId }: EncryptionMembers): string | undefined {
  if (!isEnabled && (type ?? keyId) !== undefined) {
    const member = type === undefined ? "KMSMasterKeyId" : "SSEType";
    throw invalidParameter(`${member} can not be specified if Enabled is false`);
  }
  if (type === "AES256") {
    throw invalidParameter("SSEType AES256 is not supported");
  }
  return isEnabled ? (keyId ?? "") : undefined;
}

export function tableClassOf(input: Structure): TableClass | undefined {
  const tableClass = readString(input, "TableClass");
  if (tableClass !== undefined && !tableClasses.includes(tableClass)) {
    throw validationError(
      "Invalid table-class parameter provided. Please try again with a valid table-class value: " +
        `[${tableClasses.join(", ")}].`,
    );
  }
  return tableClass as TableClass | undefined;
}

/** Members for what Quorate does not have. To ignore them would pretend that they took effect. */
export function refuseMembers(input: Structure, members: readonly string[]): void {
  const member = members.find((name) => (input[name] ?? undefined) !== undefined);
  if (member !== undefined) {
    throw validationError(`${member} is not supported by Quorate`);
  }
}

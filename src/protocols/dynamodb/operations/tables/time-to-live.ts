// UpdateTimeToLive and DescribeTimeToLive.

import { existingTable } from "../../../../state/tables/index.ts";
import type { Handler } from "../../context.ts";
import { readBoolean, readStructure, Violations } from "../../validation/index.ts";
import { changeCatalog } from "./change-catalog.ts";
import { readAttributeName, readTargetTable } from "./name-members.ts";

const path = "timeToLiveSpecification";

export const updateTimeToLive: Handler = async (input, context) => {
  const name = readTargetTable(input, context.region);
  const violations = new Violations();
  const specification = violations.required(readStructure(input, "TimeToLiveSpecification"), path);
  violations.throwIfAny();
  const attribute = readAttributeName(specification, path, violations);
  const isEnabled = violations.required(readBoolean(specification, "Enabled"), `${path}.enabled`);
  violations.throwIfAny();
  await changeCatalog(context, { kind: "updateTimeToLive", name, isEnabled, attribute });
  return { TimeToLiveSpecification: { Enabled: isEnabled, AttributeName: attribute } };
};

export const describeTimeToLive: Handler = (input, { executor, caller, region }) => {
  const name = readTargetTable(input, region);
  return executor.read(caller, [name], (data) => {
    const { timeToLive } = existingTable(data, name);
    return {
      TimeToLiveDescription: {
        TimeToLiveStatus: timeToLive === undefined ? "DISABLED" : "ENABLED",
        AttributeName: timeToLive?.attribute,
      },
    };
  });
};

// Checks what Redis and Memcached clients have stored, by the metrics of the members.

import { type MemberReading, titleOf } from "./cluster-facts.ts";
import type { Finding } from "./finding.ts";

const quotaShareMax = 0.8;
/** From this feature level on there is such data. */
const dataLevel = 1;
const backlogMax = 10_000;

export function checkData(
  before: readonly MemberReading[],
  after: readonly MemberReading[],
): Finding[] {
  return [
    ...checkFeatureLevel(after),
    ...after.flatMap((reading, at) => [
      ...checkQuota(reading),
      ...checkBacklog(before[at], reading),
    ]),
  ];
}

function checkFeatureLevel(readings: readonly MemberReading[]): Finding[] {
  const levels = readings
    .map(({ metrics }) => metrics?.sum("quorate_feature_level"))
    .filter((level) => level !== undefined);
  // If all members have the metric, none is of the first release: a request will raise the level.
  return levels.length === 0 ||
    levels.length === readings.length ||
    Math.max(...levels) >= dataLevel
    ? []
    : [
        {
          severity: "warning",
          what: "Redis and Memcached clients are refused: the feature level is 0",
          cause: "a member runs a version that does not know them, or has not answered since",
          mend: ["upgrade or start the other members: the level then rises by itself"],
        },
      ];
}

function checkQuota({ member, metrics }: MemberReading): Finding[] {
  const quota = metrics?.sum("quorate_data_quota_bytes") ?? 0;
  const size = metrics?.sum("quorate_data_size_in_use_bytes") ?? 0;
  // A cache that evicts is full as a rule.
  const evicts = metrics?.sum("quorate_data_evicts") === 1;
  return evicts || quota <= 0 || size < quotaShareMax * quota
    ? []
    : [
        {
          severity: "warning",
          what:
            `the data of Redis and Memcached clients takes ${Math.floor((100 * size) / quota)}% of ` +
            `its quota on ${titleOf(member)}`,
          cause: "at 100% commands that add data are refused (OOM); those that delete go on",
          mend: [
            "delete keys or let them expire: the space is free some seconds later",
            "raise --quota-data-bytes on all members, and maxmemory if it is set",
            "for a cache: redis-cli CONFIG SET maxmemory-policy allkeys-lru",
          ],
        },
      ];
}

/** What is left to remove, where it is much and grows. */
function checkBacklog(before: MemberReading | undefined, after: MemberReading): Finding[] {
  const [earlier = 0, now = 0] = [before, after].map((reading) =>
    reading?.metrics?.sum("quorate_data_expired_keys"),
  );
  return before?.metrics === undefined || now < backlogMax || now <= earlier
    ? []
    : [
        {
          severity: "warning",
          what: `${titleOf(after.member)} has ${now} expired keys to remove, and they become more`,
          cause:
            "keys expire faster than they are removed; clients do not see them, but they take space",
          mend: ["quoratectl top   (is the leader's processor or disk busy?)"],
        },
      ];
}

// Checks what Redis, Memcached and DynamoDB clients have stored, by the metrics of the members.

import { type MemberReading, titleOf } from "./cluster-facts.ts";
import type { Finding } from "./finding.ts";

const quotaShareMax = 0.8;
const backlogMax = 10_000;

export function checkData(
  before: readonly MemberReading[],
  after: readonly MemberReading[],
): Finding[] {
  return after.flatMap((reading, at) => [
    ...checkQuota(reading),
    ...checkTableQuota(reading),
    ...checkBacklog(before[at], reading),
  ]);
}

function checkQuota({ member, metrics }: MemberReading): Finding[] {
  const quota = metrics?.sum("quorate_data_quota_bytes") ?? 0;
  const size = metrics?.sum("quorate_data_size_in_use_bytes") ?? 0;
  // A cache that evicts is normally full.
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

function checkTableQuota({ member, metrics }: MemberReading): Finding[] {
  const quota = metrics?.sum("quorate_dynamodb_quota_bytes") ?? 0;
  const size = metrics?.sum("quorate_dynamodb_size_in_use_bytes") ?? 0;
  return quota <= 0 || size < quotaShareMax * quota
    ? []
    : [
        {
          severity: "warning",
          what:
            `the tables of DynamoDB clients take ${Math.floor((100 * size) / quota)}% of their ` +
            `quota on ${titleOf(member)}`,
          cause: "at 100% puts and updates are refused (LimitExceededException); deletes go on",
          mend: [
            "delete items, tables, indexes or backups of tables",
            "raise --quota-table-bytes on all members",
          ],
        },
      ];
}

/** Warns of a large and growing backlog of deletions. */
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

/** The findings that follow from comparing the fetches of a group's members with its committed offsets. */

import { CONSUMER_PROTOCOL } from "../../../../client/group/consumer_protocol.ts";
import type { PartitionLag } from "../../../../client/group/lag.ts";
import { keyOf } from "../../../../client/group/topic_partitions.ts";
import { firstOf } from "../../../../common/core/text/amounts.ts";
import { inWords } from "../../../../common/core/text/durations.ts";
import type { GroupActivity } from "../../../../common/protocol/own/group_activity.ts";
import { type GroupFacts, type GroupFinding, isSettled, LASTING_MS, MAX_NAMES } from "./facts.ts";

/** Clients wait about this long for `fetch.min.bytes` by default. */
const USUAL_WAIT_MS = 1_000;

const NO_COMMIT_CAUSES =
  "possible causes are slow or blocked processing, a long auto.commit.interval.ms, or a missing call with " +
  "enable.auto.commit=false or enable.auto.offset.store=false";

type Reader = GroupActivity["readers"][number];

/** An assigned partition with the connections on which its member's client fetches it. */
interface Reading extends PartitionLag {
  readonly fetches: readonly (Reader & { readonly offset: number })[];
}

export function readingsOf({ description, partitions, activity }: GroupFacts): Reading[] {
  if (activity === undefined || description.protocolType !== CONSUMER_PROTOCOL) return [];
  const clientIds = new Map(description.members.map(({ memberId, clientId }) => [memberId, clientId]));
  const byPartition = Map.groupBy(
    activity.readers.flatMap((reader) => reader.partitions.map((place) => ({ ...reader, ...place }))),
    keyOf,
  );
  return partitions.filter(({ memberId }) => memberId !== null).map((one) => ({
    ...one,
    fetches:
      byPartition.get(keyOf(one))?.filter(({ clientId }) => clientId === clientIds.get(one.memberId!)) ?? [],
  }));
}

/** Says why partitions have no committed offset, if the fetches show it. */
export function causeOfMissingOffsets(facts: GroupFacts): string | null {
  const missing = new Set(facts.uncommitted.map(keyOf));
  const readings = readingsOf(facts).filter((one) => missing.has(keyOf(one)) && one.fetches.length > 0);
  const fetches = readings.flatMap(({ fetches, endOffset }) => fetches.map((one) => ({ ...one, endOffset })));
  const hasOffsets = facts.partitions.some(({ committedOffset }) => committedOffset !== null);
  if (!hasOffsets && facts.activity?.events.some(({ kind }) => kind === "never-committed")) {
    return "its consumers have received records, but have never committed";
  }
  if (fetches.length === 0) return null;
  if (fetches.every((one) => one.firstRecordsAgeMs < 0 && one.offset === one.endOffset)) {
    return "its consumers began at the end when they last connected; unless they had read the existing records before, " +
      "they skip them, as they do with auto.offset.reset=latest";
  }
  // A connection's records may belong to the partitions that have offsets.
  if (hasOffsets || fetches.some(({ firstRecordsAgeMs }) => firstRecordsAgeMs < 0)) return null;
  const ageMs = Math.max(...fetches.map(({ firstRecordsAgeMs }) => firstRecordsAgeMs));
  const received = `its consumers received their first records ${inWords(ageMs)} ago`;
  // Automatic commits happen every five seconds by default.
  return ageMs < LASTING_MS
    ? `${received}, and have not committed yet`
    : `${received}, but have never committed; ${NO_COMMIT_CAUSES}`;
}

export function* fetchFindings(facts: GroupFacts): Generator<GroupFinding> {
  const { activity } = facts;
  if (activity === undefined) return;
  const lagging = readingsOf(facts).filter(({ lag }) => (lag ?? 0) > 0);
  const waiting = lagging.flatMap(({ fetches }) => fetches).find((one) =>
    one.minBytes > 1 && one.maxWaitMs > USUAL_WAIT_MS
  );
  if (waiting !== undefined) {
    const text =
      `client "${waiting.clientId}" has fetch.min.bytes=${waiting.minBytes}, so fewer bytes wait ` +
      `for up to fetch.max.wait.ms=${waiting.maxWaitMs}`;
    yield { kind: "delayed-fetches", text, mayBeNormal: true };
  }
  const { commitAgeMs, hasAllReaders, members } = activity;
  const isRecent = (ageMs: number) => ageMs >= 0 && ageMs < LASTING_MS;
  // Automatic commits repeat the same offsets.
  const mayBeAdvancing = !isSettled(facts) || isRecent(activity.progressAgeMs);
  if (lagging.length > 0 && activity.omittedClientIds.length > 0) {
    const ids = Array.from(new Set(activity.omittedClientIds), (id) => `"${id}"`);
    const text =
      `the fetches of client ${firstOf(ids, MAX_NAMES)} were not checked, because too many connections ` +
      "from one host share that id; give each consumer its own client.id";
    yield { kind: "unchecked-fetches", text, mayBeNormal: mayBeAdvancing };
  }
  if (mayBeAdvancing) return;

  const uncommitted = lagging.filter((one) => isUncommitted(one, commitAgeMs));
  if (uncommitted.length > 0 && !isRecent(commitAgeMs)) {
    const where = uncommitted.map((one) =>
      `${keyOf(one)} up to offset ${one.fetches[0]!.offset} (committed: ${one.committedOffset})`
    );
    const text = `its consumers have fetched ${
      firstOf(where, MAX_NAMES)
    }, but do not commit; ${NO_COMMIT_CAUSES}`;
    yield { kind: "uncommitted-records", text, mayBeNormal: false };
  }
  const joinAges = new Map(members.map(({ memberId, joinAgeMs }) => [memberId, joinAgeMs]));
  const unread = lagging.filter(({ fetches, memberId }) =>
    hasAllReaders && joinAges.get(memberId!)! >= LASTING_MS &&
    fetches.every(({ requestAgeMs, maxWaitMs }) => requestAgeMs >= maxWaitMs + LASTING_MS)
  );
  if (unread.length > 0) {
    const text =
      `the members that are assigned ${firstOf(unread.map(keyOf), MAX_NAMES)} do not fetch; they may have ` +
      "paused these partitions, be blocked, or not call poll()";
    yield { kind: "no-fetches", text, mayBeNormal: false };
  }
}

/** Whether records have long been waiting for a commit. One offset does not count, because it may be a marker. */
function isUncommitted({ fetches, committedOffset }: Reading, commitAgeMs: number): boolean {
  return committedOffset !== null && fetches.length > 0 && fetches.every((one) => {
    const hasCommittedSince = commitAgeMs >= 0 && commitAgeMs < one.firstRecordsAgeMs;
    const waitingMs = hasCommittedSince ? one.lastRecordsAgeMs : one.firstRecordsAgeMs;
    return one.offset > Number(committedOffset) + 1 && waitingMs >= LASTING_MS;
  });
}

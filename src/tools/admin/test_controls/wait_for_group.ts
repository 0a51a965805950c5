/** The operation that waits until a group has its members or has caught up. It uses only Kafka's protocol. */

import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { isConnectionError, isRetriable } from "../../../client/errors.ts";
import { CONSUMER_PROTOCOL } from "../../../client/group/consumer_protocol.ts";
import { GroupAdmin, type GroupDescription, subscribedTopics } from "../../../client/group/group_admin.ts";
import { boundsOf, lagOf, type PartitionLag } from "../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { flatten, keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { lagAt, totalLag } from "../../../common/core/lag.ts";
import { counted, firstOf } from "../../../common/core/text/amounts.ts";
import { matcherOf } from "../../../common/core/text/patterns.ts";
import { FETCHES, mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import { within } from "../../../common/platform/time/within.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { OperationError } from "../errors.ts";
import { groupId, topicName } from "../fields.ts";
import { findGroup } from "../groups/describe.ts";
import { nextTimestamp } from "../groups/next_timestamp.ts";
import { operation } from "../operation.ts";
import { type Infer, integer, list, nullable, optional, string, struct, withDefault } from "../schema.ts";
import { TEST_CONTROLS } from "./each_broker.ts";

const POLLING = { backoffMs: 10, maxBackoffMs: 100 };
export const MAX_WAIT_MS = 86_400_000;

interface Wanted {
  readonly group: string;
  readonly members?: number | undefined;
  readonly lag?: number | undefined;
  readonly topics?: readonly string[] | undefined;
}

const reachedState = struct({
  groupId: string(),
  state: string({ description: "`Dead` if the group does not exist." }),
  members: integer(),
  lag: nullable(integer({ description: "Null unless the input has `lag` or `topics`." })),
});

export const waitForGroup = operation({
  name: "waitForGroup",
  route: "GET /consumer-groups/{group}/wait",
  tag: TEST_CONTROLS,
  summary: "Waits until a group has a number of members, has caught up, or both",
  description:
    "Without `members`, `lag` and `topics`, it waits for a stable group with any members. At the timeout it fails with status 409, and says what it was still waiting for.",
  needs: [GroupPermission.DESCRIBE],
  input: {
    group: groupId,
    members: optional(integer({
      description:
        "Wait until the group is stable with exactly this many members, and all its partitions are assigned.",
      minimum: 0,
    })),
    lag: optional(integer({
      description: "Wait until the group's committed offsets are at most this far behind in total.",
      minimum: 0,
    })),
    topics: optional(list(topicName, {
      description:
        "Topics that the group must have consumed, even if no member subscribes to them now. With these, `lag` is 0 by default.",
      maxItems: 10_000,
    })),
    timeoutMs: withDefault(integer({ minimum: 1, maximum: MAX_WAIT_MS }), 30_000),
  },
  output: reachedState,
  waitsFor: "coordinator",
  awaitsCondition: true,
  async run(cluster, { timeoutMs, ...wanted }) {
    const control = cluster.forTestControls;
    let unmet = "the brokers did not respond";
    let isOver = false;
    const poll = async () => {
      const retries = new Retries(control.options, POLLING);
      do {
        const result = await check(control, wanted);
        if (typeof result !== "string") return result;
        unmet = result;
      } while (!isOver && await retries.next());
      return null;
    };
    const reached = await within(control.options.timers, timeoutMs, poll()).finally(() => isOver = true);
    if (reached !== null) return reached;
    throw new OperationError(
      "unmet",
      `timed out after ${timeoutMs} ms waiting for group "${wanted.group}": ${unmet}`,
    );
  },
});

/** Returns the group's state if it is as wanted, and otherwise a sentence that says what is missing. */
async function check(cluster: Cluster, wanted: Wanted): Promise<Infer<typeof reachedState> | string> {
  const { group, members, topics = [], lag = topics.length > 0 ? 0 : undefined } = wanted;
  try {
    const description = await findGroup(cluster, group);
    if (description === null) {
      const isReached = members === 0 && lag === undefined;
      return isReached ? { groupId: group, state: "Dead", members, lag: null } : "there is no such group";
    }
    const checksMembers = members !== undefined || lag === undefined;
    const unmet = checksMembers ? await unmetMembership(cluster, description, members) : null;
    if (unmet !== null) return unmet;
    const found = lag === undefined ? null : await lagWithin(cluster, description, { maxLag: lag, topics });
    if (typeof found === "string") return found;
    return { groupId: group, state: description.state, members: description.members.length, lag: found };
  } catch (error) {
    // Tests restart brokers while they wait.
    if (cluster.isClosed || !(isRetriable(error) || isConnectionError(error))) throw error;
    return messageOf(error);
  }
}

// The conditions for which `waitForGroup` waits. An unmet condition is reported as a sentence that names the cause.

const MAX_NAMES = 5;

const namesOf = (places: readonly TopicPartition[]) => firstOf(places.map(keyOf), MAX_NAMES);

/** Returns null if the group is stable with `wanted` members, or with any members if that is undefined. */
async function unmetMembership(
  cluster: Cluster,
  group: GroupDescription,
  wanted: number | undefined,
): Promise<string | null> {
  const { members, state } = group;
  if (wanted === undefined ? members.length === 0 : members.length !== wanted) {
    const clients = firstOf(members.map(({ clientId }) => clientId), MAX_NAMES);
    return `it has ${counted(members.length, "member")}${clients && ` (${clients})`}` +
      (wanted === undefined ? "" : `, not ${wanted}`);
  }
  if (members.length === 0) return null;
  if (state !== "Stable") return `its state is ${state}, not Stable`;
  // A group is also stable between the two rounds of a cooperative rebalance, and before its members see a new topic.
  const assigned = new Set(members.flatMap((one) => flatten(one.assigned ?? new Map())).map(keyOf));
  const subscribed = await partitionsOf(cluster, subscribedTopics(group));
  const unassigned = subscribed.filter((place) => !assigned.has(keyOf(place)));
  return unassigned.length === 0 ? null : `no member is assigned ${namesOf(unassigned)}`;
}

/** Returns the group's total lag if it is known, and at most `maxLag`. It covers `topics` as well as the group's own. */
async function lagWithin(
  cluster: Cluster,
  group: GroupDescription,
  { maxLag, topics }: { readonly maxLag: number; readonly topics: readonly string[] },
): Promise<number | string> {
  const { protocolType, state, members, subscriptions = [], patterns = [] } = group;
  if (protocolType === CONSUMER_PROTOCOL && state !== "Stable" && subscriptions.length < members.length) {
    return `its state is ${state}, in which the subscriptions of its members are unknown`;
  }
  const committed = await new GroupAdmin(cluster, group.groupId).committed(group.protocolType);
  const lags = await lagOf(cluster, group, committed);
  const places = await partitionsOf(cluster, [
    ...lags.map(({ topic }) => topic),
    ...subscribedTopics(group),
    ...await matchingTopics(cluster, patterns),
    ...topics,
  ]);
  const existing = new Set(places.map(({ topic }) => topic));
  const missing = topics.find((topic) => !existing.has(topic));
  if (missing !== undefined) return `topic "${missing}" does not exist, or this user may not describe it`;
  if (places.length === 0) return "it has neither committed offsets nor a subscription to an existing topic";
  const withOffsets = lags.filter(({ committedOffset }) => committedOffset !== null);
  const unknown = withOffsets.filter(({ lag }) => lag === null);
  if (unknown.length > 0) return `the leader of ${namesOf(unknown)} does not respond`;
  // Such an offset is usually from a deleted topic with the same name, and says nothing about the current records.
  const ahead = withOffsets.filter((one) => one.endOffset !== null && one.committedOffset! > one.endOffset);
  if (ahead.length > 0) return `its committed offset is beyond the end of ${namesOf(ahead)}`;

  // Only the client's auto.offset.reset says whether it will read a partition in which it has not committed.
  const hasOffset = new Set(withOffsets.map(keyOf));
  const uncommitted = await withRecords(cluster, places.filter((place) => !hasOffset.has(keyOf(place))));
  if (uncommitted.length > 0) {
    return `it has no committed offset for ${
      namesOf(uncommitted)
    }, so its lag is unknown; its consumers may not have ` +
      "committed yet, or may skip the existing records, as they do with auto.offset.reset=latest";
  }
  const behind = withOffsets.filter(({ lag }) => lag! > 0);
  let total = 0;
  // The coordinator counts the lag of a share group.
  const unreadOf = async (one: PartitionLag) =>
    group.protocolType === SHARE_PROTOCOL || await hasUnreadRecords(cluster, one) ? one.lag! : 0;
  // The first partition often decides, which saves a poll the fetches for the others.
  for (const some of [behind.slice(0, 1), behind.slice(1)]) {
    for (const unread of await mapConcurrently(some, unreadOf, FETCHES)) total += unread;
    if (total <= maxLag) continue;
    const { lag } = totalLag({ lags: behind.map((one) => one.lag) });
    return `its lag is ${lag} (${namesOf(behind)}), which is above ${maxLag}`;
  }
  return total;
}

/** The coordinator matches patterns only every few seconds, so the assignments may lack a new topic. */
async function matchingTopics(cluster: Cluster, patterns: readonly string[]): Promise<string[]> {
  if (patterns.length === 0) return [];
  const matchers = await Promise.all([...new Set(patterns)].map(async (pattern) => {
    const matcher = await matcherOf(pattern);
    if (typeof matcher === "function") return matcher;
    throw new OperationError("conflict", `cannot match the subscription "${pattern}": ${matcher.problem}`);
  }));
  return (await listTopics(cluster)).filter(({ name, isInternal }) =>
    !isInternal && matchers.some((matches) => matches(name))
  ).map(({ name }) => name);
}

/** Lists the partitions of those topics that exist. */
async function partitionsOf(cluster: Cluster, topics: readonly string[]): Promise<TopicPartition[]> {
  if (topics.length === 0) return [];
  const response = await cluster.refresh([...new Set(topics)]);
  return response.topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => ({ topic: name!, partition: partitionIndex }))
  );
}

/** Returns the partitions that have records, or may have. */
async function withRecords(cluster: Cluster, places: readonly TopicPartition[]): Promise<TopicPartition[]> {
  const boundsAt = await boundsOf(cluster, places);
  const hasRecords = await mapConcurrently(places, async (place) => {
    const bounds = boundsAt(place);
    const unread = bounds && { ...place, lag: lagAt(null, bounds.start, bounds.end), endOffset: bounds.end };
    return unread === undefined || await hasUnreadRecords(cluster, unread);
  }, FETCHES);
  return places.filter((_, index) => hasRecords[index]);
}

/** Transaction markers and aborted records take offsets, but a consumer never commits past them. */
async function hasUnreadRecords(
  cluster: Cluster,
  { topic, partition, lag, endOffset }: TopicPartition & Pick<PartitionLag, "lag" | "endOffset">,
): Promise<boolean> {
  const range = { offset: endOffset! - lag!, endOffset: endOffset! };
  return (await nextTimestamp(cluster, { topic, partition }, range)).timestamp !== Infinity;
}

/** The operations that describe consumer groups. */

import { clusterPermissions, topicsAllowing } from "../../../client/admin/access/permissions.ts";
import { missingJobSupport } from "../../../client/admin/jobs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, UnreachableError } from "../../../client/errors.ts";
import { activitiesOf } from "../../../client/group/activity.ts";
import {
  DEAD,
  describeGroups,
  GroupAdmin,
  type GroupDescription,
  type GroupListing,
  type GroupMember,
} from "../../../client/group/group_admin.ts";
import { boundsOf, lagOf, lagsOf, type PartitionLag } from "../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { lacksOffsets, timeLagMs, totalLag } from "../../../common/core/lag.ts";
import { OFFSETS_TOPIC } from "../../../common/core/topic_names.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { listConnections } from "../../../common/protocol/own/list_connections.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import { ClusterPermission, GroupPermission } from "../../../common/security/acl/permissions.ts";
import { mayMissTopics } from "../access/hidden.ts";
import { offlineCoordinators } from "../cluster/brokers.ts";
import { groupId, partitionIndex, place } from "../fields.ts";
import { operation } from "../operation.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  long,
  named,
  nullable,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { isSampled, recordFindings } from "../topics/record_findings.ts";
import { diagnose } from "./diagnosis/diagnose.ts";
import { groupFinding } from "./diagnosis/facts.ts";
import { refusalText } from "./diagnosis/members.ts";
import { uncommittedPartitions } from "./diagnosis/offsets.ts";
import { deadJobsText, firstDueJob } from "./jobs.ts";
import { nextTimestamp } from "./next_timestamp.ts";
import { listUserGroups } from "./redrive_position.ts";

const MAX_SAMPLED_TOPICS = 10;

/** The partitions of a topic that are assigned to a member. */
export const assignedPartitions = named(
  "AssignedPartitions",
  struct({ topic: string(), partitions: list(partitionIndex) }),
);

const member = named(
  "GroupMember",
  struct({
    memberId: string(),
    groupInstanceId: nullable(string({ description: "The instance id of a static member (KIP-345)." })),
    clientId: string(),
    host: string(),
    heartbeatAgeMs: optional(
      integer({ description: "The time since its last heartbeat, if the coordinator reports it." }),
    ),
    assigned: nullable(
      list(assignedPartitions, { description: "Null when the protocol of the group has no partitions." }),
    ),
    tasks: optional(
      struct(
        {
          processId: string({ description: "The same for all threads of one instance of the application." }),
          active: list(string(), { description: "`0_1` is partition 1 of subtopology 0." }),
          standby: list(string()),
        },
        { description: "Only in a streams group." },
      ),
    ),
  }),
);

const groupPartition = named(
  "GroupPartition",
  struct({
    topic: string(),
    partition: partitionIndex,
    committedOffset: nullable(
      long({ description: "Null when nothing is committed. In a share group, the start offset." }),
    ),
    endOffset: nullable(integer({ description: "Null when the leader does not respond." })),
    lag: nullable(
      integer({
        description: "The number of offsets that are still to be read; all of them without a commit.",
      }),
    ),
    lagMs: optional(nullable(integer({
      description:
        "With `times`: the age of the oldest record that is still to be read; null when it is unknown.",
    }))),
    metadata: string({ description: "The text that was committed with the offset." }),
    memberId: nullable(string({ description: "The member that reads it now; null in a share group." })),
  }),
);

const groupEvent = named(
  "GroupEvent",
  struct({
    kind: string({
      description:
        "`joined`, `resubscribed`, `left`, `removed`, `rebalancing`, `rebalanced`, `join-refused`, `commit-refused`, `never-committed`, `offsets-rewound` or `offsets-expired`.",
    }),
    ageMs: integer(),
    memberId: nullable(string()),
    clientId: nullable(string()),
    reason: string(),
    error: nullable(string({ description: "The error of a refusal." })),
    durationMs: nullable(integer({ description: "The duration of a finished rebalance." })),
  }),
);

const groupSummary = {
  groupId: string(),
  state: string(),
  type: string({
    description: "`classic`, `consumer` (KIP-848), `share` (KIP-932) or `streams` (KIP-1071).",
  }),
  protocolType: string(),
  coordinator: integer({ description: "The broker that coordinates it." }),
};

export const listGroups = operation({
  name: "listGroups",
  route: "GET /consumer-groups",
  tag: "Consumer groups",
  summary: "Lists the groups that the user may describe",
  description: "A user who may describe the cluster sees all groups.",
  needs: [],
  input: {
    state: optional(
      string({ description: "Only groups in this state, such as `Stable` or `Empty`.", maxLength: 100 }),
    ),
  },
  output: struct({
    groups: list(
      named(
        "GroupSummary",
        struct(groupSummary),
      ),
      { description: "Sorted by name." },
    ),
    unreachable: list(integer(), { description: "Brokers that did not respond; their groups are missing." }),
  }),
  async run(cluster, { state }) {
    const unreachable = new Set(
      (await offlineCoordinators(cluster, OFFSETS_TOPIC)).map(({ broker }) => broker),
    );
    const groups = await listUserGroups(cluster, {
      ...(state === undefined ? {} : { states: [state] }),
      onUnreachable: (brokerId) => unreachable.add(brokerId),
    });
    return { groups, unreachable: [...unreachable] };
  },
});

export const listGroupLags = operation({
  name: "listGroupLags",
  tag: "Consumer groups",
  summary: "Lists the groups with their offsets and lags, with a few requests for each broker",
  needs: [ClusterPermission.DESCRIBE],
  input: {
    states: optional(list(string({ maxLength: 100 }), { description: "Only groups in these states." })),
    limit: optional(integer({ description: "Only the first groups.", minimum: 1 })),
    members: withDefault(boolean({ description: "Also return the members." }), false),
  },
  output: struct({
    groups: list(struct({
      ...groupSummary,
      partitions: nullable(list(
        struct({
          ...place,
          committedOffset: nullable(long()),
          endOffset: nullable(integer()),
          lag: nullable(integer()),
        }),
        { description: "Null when the coordinator does not respond." },
      )),
      lacksOffsets: boolean({
        description: "True if the lag is unknown because committed offsets are missing.",
      }),
      description: optional(struct({ state: string(), protocol: string(), members: list(member) })),
    })),
    unreachable: list(
      struct({
        broker: integer(),
        reason: string(),
        isOffline: optional(boolean({ description: "True if the groups have no coordinator." })),
      }),
      {
        description: "Brokers that did not respond; their groups are missing.",
      },
    ),
  }),
  async run(cluster, { states = [], limit, members }) {
    const unreachable: { broker: number; reason: string }[] = [];
    const onUnreachable = (broker: number, error: unknown) =>
      unreachable.push({ broker, reason: messageOf(error) });
    const listed = (await listUserGroups(cluster, { states, onUnreachable })).slice(0, limit);
    const groups = await withLags(cluster, listed, { members });
    return { groups, unreachable: [...unreachable, ...await offlineCoordinators(cluster, OFFSETS_TOPIC)] };
  },
});

/** Adds the offsets and lags to listed groups, and with `members` their descriptions. */
export async function withLags(cluster: Cluster, listed: readonly GroupListing[], { members = false } = {}) {
  // An assigned partition has a lag even without a commit, so groups with members are always described.
  const described = await describeGroups(cluster, listed.filter(({ state }) => members || state !== "Empty"));
  const lags = await lagsOf(cluster, listed, described);
  const groups = listed.map((group, index) => ({ ...group, partitions: lags[index] ?? [] }));
  const uncommitted = await uncommittedPartitions(cluster, groups);
  return listed.map((group, index) => {
    const found = members ? described.get(group.groupId) : undefined;
    const description = found && { ...factsOf(found), members: found.members.map((one) => memberOf(one)) };
    return {
      ...group,
      partitions: lags[index] ?? null,
      lacksOffsets: lags[index] !== null && lacksOffsets(groups[index]!, uncommitted[index]!),
      ...description && { description },
    };
  });
}

/** Returns the fields of a description that are shown as they are. */
function factsOf(
  {
    members: _members,
    inputs: _inputs,
    internalTopics: _topics,
    subscriptions: _subscriptions,
    patterns: _patterns,
    ...facts
  }: GroupDescription,
) {
  return facts;
}

function memberOf(
  { assigned, ...one }: GroupMember,
  isVisible: (entry: { readonly topic: string }) => boolean = () => true,
): Infer<typeof member> {
  return {
    ...one,
    assigned: assigned &&
      [...assigned].map(([topic, partitions]) => ({ topic, partitions })).filter(isVisible),
  };
}

/** Describes a group without its offsets; null if it does not exist. */
export async function findGroup(cluster: Cluster, group: string): Promise<GroupDescription | null> {
  const description = await new GroupAdmin(cluster, group).describe();
  return description.state === DEAD ? null : description;
}

export const describeGroup = operation({
  name: "describeGroup",
  route: "GET /consumer-groups/{group}",
  tag: "Consumer groups",
  summary: "Describes a group: members, committed offsets and lag",
  description: "Topics that the user may not describe are left out.",
  needs: [GroupPermission.DESCRIBE],
  input: {
    group: groupId,
    times: withDefault(
      boolean({ description: "Also give each lag as a time, which needs READ on the topics." }),
      false,
    ),
    records: withDefault(
      boolean({
        description:
          `Also look for producers' mistakes in the newest records of up to ${MAX_SAMPLED_TOPICS} topics, those with the largest lag, and for the dead jobs of a share group.`,
      }),
      false,
    ),
  },
  output: struct({
    groupId: string(),
    state: string(),
    protocolType: string(),
    protocol: string({ description: "The assignor in use." }),
    coordinator: integer({ description: "The broker that coordinates it." }),
    lag: integer({
      description: "The sum over all partitions. In a share group, an upper bound of its unfinished jobs.",
    }),
    isLagComplete: boolean({
      description:
        "False if `lag` leaves out unavailable partitions, if committed offsets are missing, or if ACLs may hide topics from the user.",
    }),
    members: list(member),
    throttledMembers: list(string(), {
      description: "The ids of the members that a quota throttles. Needs DESCRIBE on the cluster.",
    }),
    problems: optional(list(string(), {
      description:
        "Only in a streams group: the reasons why its application cannot run, such as a missing topic.",
    })),
    findings: list(groupFinding, {
      description: "The known reasons why its consumers may receive no records.",
    }),
    unsampledTopics: optional(
      integer({ description: "With `records`: the number of topics that the limit has left out, if any." }),
    ),
    events: optional(
      list(groupEvent, {
        description: "The recent events, oldest first. Apache Kafka does not report them.",
      }),
    ),
    partitions: list(groupPartition),
    topology: nullable(
      string({ description: "The operators, topics and stores, if the group is a stream application." }),
    ),
  }),
  waitsFor: "coordinator",
  async run(cluster, { group, times, records }) {
    const description = await new GroupAdmin(cluster, group).describe();
    const reported = (await activitiesOf(cluster, [description])).get(group);
    if (description.state === DEAD) {
      const refusal = reported?.events.findLast(({ error }) => error !== null);
      const cause = refusal === undefined ? "" : `; ${refusalText(refusal)}`;
      throw new BrokerError(
        `cannot describe group "${group}"`,
        ErrorCode.GROUP_ID_NOT_FOUND,
        `there is no such group${cause}`,
      );
    }
    const committed = await new GroupAdmin(cluster, group).committed(description.protocolType);
    // A broker does not read the assignments of a classic group, so they may name topics that it hides otherwise.
    const assigned = description.members.flatMap((one) => [...one.assigned?.keys() ?? []]);
    const visible = await topicsAllowing(cluster, assigned, AclOperation.DESCRIBE);
    const hidden = new Set(assigned.filter((topic) => !visible.has(topic)));
    const isVisible = ({ topic }: { readonly topic: string }) => !hidden.has(topic);
    const partitions = (await lagOf(cluster, description, committed)).filter(isVisible);
    const lags = partitions.map(({ lag }) => lag);
    const throttled = lags.some(Boolean) ? await throttledMembers(cluster, description.members) : [];
    const lagsMs = times ? await lagTimes(cluster, description, partitions) : null;
    // The reason that a client gives for a rebalance may name its topics.
    const activity = reported && hidden.size > 0
      ? { ...reported, events: reported.events.filter(({ error }) => error !== null) }
      : reported;
    const [findings = []] = await diagnose(cluster, [{ description, partitions, activity }]);
    const sampled = partitions.filter(({ topic, endOffset }) =>
      records && endOffset !== 0 && isSampled(topic)
    );
    const topics = [
      ...new Set(sampled.sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0)).map(({ topic }) => topic)),
    ];
    const ofRecords = await recordFindings(cluster, topics.slice(0, MAX_SAMPLED_TOPICS));
    const dead = records && description.protocolType === SHARE_PROTOCOL
      ? await deadJobsText(cluster, group).catch(unlessUnavailable)
      : null;
    const { lag, isLagComplete } = totalLag({
      lags,
      lacksOffsets: findings.some(({ kind }) => kind === "no-offsets"),
    });
    const heartbeats = new Map(activity?.members.map((one) => [one.memberId, one.heartbeatAgeMs]));
    const members = description.members.map((one) => {
      const heartbeatAgeMs = heartbeats.get(one.memberId) ?? -1;
      return { ...memberOf(one, isVisible), ...heartbeatAgeMs >= 0 && { heartbeatAgeMs } };
    });
    return {
      ...factsOf(description),
      ...hidden.size > 0 && { topology: null },
      lag: lag ?? 0,
      isLagComplete: isLagComplete && !await mayMissTopics(cluster),
      members,
      findings: [
        ...findings.map(({ kind, text }) => ({ kind, text })),
        ...dead ? [{ kind: "dead-jobs", text: dead }] : [],
        ...ofRecords.map(({ topic, kind, text }) => ({ kind, text: `in topic "${topic}", ${text}` })),
      ],
      ...topics.length > MAX_SAMPLED_TOPICS && { unsampledTopics: topics.length - MAX_SAMPLED_TOPICS },
      ...activity &&
        {
          events: activity.events.map(({ lastFetch: _lastFetch, ...one }) => ({
            ...one,
            durationMs: one.durationMs < 0 ? null : one.durationMs,
          })),
        },
      throttledMembers: throttled.map(({ memberId }) => memberId),
      partitions: partitions.map((one, index) => ({ ...one, ...lagsMs && { lagMs: lagsMs[index] } })),
    };
  },
});

// Measures a group's lag as a time: the age of the oldest record that it has not read.

/** Each partition with a lag costs a fetch. */
const FETCHES_AT_ONCE = 100;

function unlessUnavailable(error: unknown): undefined {
  if (!(error instanceof BrokerError || error instanceof UnreachableError)) throw error;
}

/** Returns the lag of each partition in milliseconds; null where it is unknown or the user may not read the topic. */
async function lagTimes(
  cluster: Cluster,
  { groupId, protocolType, coordinator }: GroupDescription,
  partitions: readonly PartitionLag[],
): Promise<(number | null)[]> {
  const hasJobs = protocolType === SHARE_PROTOCOL && await missingJobSupport(cluster, coordinator) === null;
  // Asks for the permission first, because a broker logs each denial.
  const readable = await topicsAllowing(cluster, partitions.map(({ topic }) => topic), AclOperation.READ);
  const measured = partitions.filter((one) => one.lag && readable.has(one.topic));
  const boundsAt = await boundsOf(cluster, measured);
  const times = new Map<PartitionLag, number>();
  const measure = async (one: PartitionLag) => {
    const bounds = boundsAt(one);
    if (bounds === undefined) return;
    let offset = Math.max(bounds.start, Number(one.committedOffset ?? 0));
    if (hasJobs) {
      // A delayed job holds the start offset back, although the workers are not behind.
      const job = await firstDueJob(cluster, groupId, one).catch(unlessUnavailable);
      if (job === null) times.set(one, 0);
      if (!job) return;
      offset = job.offset;
    }
    const { timestamp } = await nextTimestamp(cluster, one, { offset, endOffset: bounds.end });
    const lagMs = timeLagMs(timestamp, cluster.options.clock.wallMs());
    if (lagMs !== null) times.set(one, Math.round(lagMs));
  };
  const runs = new LimitedRuns(FETCHES_AT_ONCE);
  await Promise.all(measured.map((one) => runs.run(() => measure(one))));
  return partitions.map((one) => one.lag === 0 ? 0 : times.get(one) ?? null);
}

// Finds the members of a group that a quota throttles. Only Sluice brokers report this.

/**
 * Returns the members whose client id and host have a connection that fetches and was throttled lately. Producers do
 * not count, since all clients of a library share its default id. Returns none if the user may not describe the
 * cluster.
 */
export async function throttledMembers(
  cluster: Cluster,
  members: readonly GroupMember[],
): Promise<GroupMember[]> {
  if (members.length === 0 || (await clusterPermissions(cluster))(AclOperation.DESCRIBE) !== true) return [];
  const listed = await Promise.all([...cluster.brokers.keys()].map(async (broker) => {
    try {
      return (await cluster.send(broker, listConnections, { onlyThrottled: true })).connections;
    } catch (error) {
      if (error instanceof NetworkError) return [];
      throw error;
    }
  }));
  const throttled = listed.flat().filter(({ isThrottled, lastApi }) =>
    isThrottled && lastApi?.endsWith("Fetch")
  );
  return members.filter(({ clientId, host }) =>
    throttled.some((one) => (one.clientId ?? "") === clientId && one.host === host)
  );
}

/** Odd requests about groups, their members and their offsets. */

import { GroupMember, subscriptionTo } from "../group_member.ts";
import type { OddCases, OddContext } from "./ask.ts";
import { INT64_MAX, INT64_MIN, LONG, UNKNOWN_ID, ZERO_ID } from "./names.ts";

/** A group of which the one who asks is the only member. */
async function entered({ client, fresh }: OddContext): Promise<GroupMember> {
  const member = new GroupMember(client, fresh);
  await member.enter();
  return member;
}

type WithMember = (member: GroupMember) => object;

/** A request of a member. */
const within = (body: WithMember) => async (context: OddContext) => {
  const member = await entered(context);
  const { groupId, memberId, generationId } = member;
  return { groupId, memberId, generationId, generationIdOrMemberEpoch: generationId, ...body(member) };
};

const committing = (changes: object, partition: object = {}) => (context: OddContext) => ({
  groupId: context.fresh,
  topics: [{
    name: "one",
    topicId: context.idOf("one"),
    partitions: [{ partitionIndex: 0, committedOffset: 3, committedMetadata: "", ...partition }],
  }],
  ...changes,
});
const position = { partitionIndex: 0, committedOffset: 3, committedMetadata: "" };
const offsetCommit = {
  "a group without members": committing({}),
  "a group without a name": committing({ groupId: "" }),
  "no topic": committing({ topics: [] }),
  "no partition": committing({ topics: [{ name: "one", topicId: UNKNOWN_ID, partitions: [] }] }),
  "a topic that is not there": committing({
    topics: [{ name: "absent", topicId: UNKNOWN_ID, partitions: [position] }],
  }),
  "a topic without a name": committing({ topics: [{ name: "", topicId: ZERO_ID, partitions: [position] }] }),
  "partitions that are not there": committing({}, { partitionIndex: 1 }),
  "a partition below zero": committing({}, { partitionIndex: -1 }),
  "a partition twice": ({ fresh, idOf }: OddContext) => ({
    groupId: fresh,
    topics: [{ name: "one", topicId: idOf("one"), partitions: [position, position] }],
  }),
  "an offset below zero": committing({}, { committedOffset: -1 }),
  "the largest offset": committing({}, { committedOffset: INT64_MAX }),
  "the smallest offset": committing({}, { committedOffset: INT64_MIN }),
  "the longest retention": committing({ retentionTimeMs: Number(INT64_MAX) }),
  "no metadata": committing({}, { committedMetadata: null }),
  "too much metadata": committing({}, { committedMetadata: "x".repeat(4_097) }),
  "a member that is not there": committing({ memberId: "x", generationIdOrMemberEpoch: 1 }),
  "a generation without a member": committing({ generationIdOrMemberEpoch: 1 }),
  "an instance without a member": committing({ groupInstanceId: "i" }),
  "from outside of a group with members": async (context: OddContext) => {
    await entered(context);
    return committing({})(context);
  },
  "a generation of before": async (context: OddContext) => {
    const { memberId } = await entered(context);
    return committing({ memberId, generationIdOrMemberEpoch: 0 })(context);
  },
  "a generation of the future": async (context: OddContext) => {
    const { memberId } = await entered(context);
    return committing({ memberId, generationIdOrMemberEpoch: 9 })(context);
  },
};

/** Both forms: one group up to version 7, a list of them since. */
const asking = (topics: readonly object[] | null, changes: object = {}) => ({ fresh }: OddContext) => ({
  groupId: fresh,
  topics,
  groups: [{ groupId: fresh, topics, ...changes }],
});
const offsetFetch = {
  "no group": { groups: [] },
  "a group without a name": { groupId: "", topics: [], groups: [{ groupId: "", topics: null }] },
  "a group that is not there": asking(null),
  "no topic": asking([]),
  "no partition": asking([{ name: "one", topicId: UNKNOWN_ID, partitionIndexes: [] }]),
  "a topic that is not there": asking([{ name: "absent", topicId: UNKNOWN_ID, partitionIndexes: [0] }]),
  "partitions that are not there": ({ idOf, fresh }: OddContext) => {
    const topics = [{ name: "one", topicId: idOf("one"), partitionIndexes: [7, -1, 7] }];
    return { groupId: fresh, topics, groups: [{ groupId: fresh, topics }] };
  },
  "an offset of 64 bits": async (context: OddContext) => {
    await new GroupMember(context.client, context.fresh).commit("one", { 0: INT64_MAX - 1n });
    return asking([{ name: "one", topicId: context.idOf("one"), partitionIndexes: [0] }])(context);
  },
  "a group twice": ({ fresh }: OddContext) => ({
    groupId: fresh,
    topics: [],
    groups: [{ groupId: fresh, topics: null }, { groupId: fresh, topics: null }],
  }),
  "a member that is not there": asking([], { memberId: "x", memberEpoch: 3 }),
  "an epoch without a member": asking([], { memberId: null, memberEpoch: 3 }),
};

const findCoordinator = {
  "no key": { key: "", coordinatorKeys: [] },
  "an empty key": { key: "", coordinatorKeys: [""] },
  "an empty transactional id": { key: "", coordinatorKeys: [""], keyType: 1 },
  "a key twice": { key: "a", coordinatorKeys: ["a", "a"] },
  "a kind that does not exist": { key: "a", coordinatorKeys: ["a", "b"], keyType: 7 },
  "a kind below zero": { key: "a", coordinatorKeys: ["a"], keyType: -1 },
  "a share group's bad key": { key: "a", coordinatorKeys: ["a"], keyType: 2 },
};

const protocols = [{ name: "range", metadata: subscriptionTo("one") }];
const joining = (changes: object) => ({ fresh }: OddContext) => ({
  groupId: fresh,
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  memberId: "",
  protocolType: "consumer",
  protocols,
  ...changes,
});
const joinGroup = {
  "a new member": joining({}),
  "a static member": joining({ groupInstanceId: "i" }),
  "a group without a name": joining({ groupId: "" }),
  "a session that is too short": joining({ sessionTimeoutMs: 5_999 }),
  "a session that is too long": joining({ sessionTimeoutMs: 1_800_001 }),
  "a member that is not there": joining({ memberId: "x" }),
  "a static member that is not there": joining({ memberId: "x", groupInstanceId: "i" }),
  "no protocol": joining({ protocols: [] }),
  "no kind of protocol": joining({ protocolType: "" }),
  "an instance without a name": joining({ groupInstanceId: "" }),
  "an instance with a bad name": joining({ groupInstanceId: "a b" }),
  "an instance with a long name": joining({ groupInstanceId: LONG }),
  "a rebalance timeout below zero": joining({ rebalanceTimeoutMs: -1, groupInstanceId: "i" }),
  "another kind of protocol": async (context: OddContext) => {
    await entered(context);
    return joining({ protocolType: "connect" })(context);
  },
  "other protocols": async (context: OddContext) => {
    await entered(context);
    return joining({ protocols: [{ name: "sticky", metadata: subscriptionTo("one") }] })(context);
  },
};

/** Requests of others than the members of a group. */
const outsiders = {
  "a group that is not there": ({ fresh }: OddContext) => ({
    groupId: fresh,
    memberId: "x",
    generationId: 1,
  }),
  "a group without a name": { groupId: "", memberId: "x", generationId: 1 },
  "a member that is not there": within(() => ({ memberId: "x" })),
};
const otherGenerations = {
  "a generation of before": within(() => ({ generationId: 0 })),
  "a generation of the future": within(() => ({ generationId: 9 })),
};

const syncGroup = {
  ...outsiders,
  ...otherGenerations,
  "another kind of protocol": within(() => ({ protocolType: "connect", protocolName: "range" })),
  "another protocol": within(() => ({ protocolType: "consumer", protocolName: "sticky" })),
  "no protocol": within(() => ({})),
  "once more": within(() => ({ protocolType: "consumer", protocolName: "range" })),
  "an instance that is not there": within(() => ({ groupInstanceId: "i" })),
};

const heartbeat = {
  ...outsiders,
  "no member": within(() => ({ memberId: "" })),
  ...otherGenerations,
  "an instance that is not there": within(() => ({ groupInstanceId: "i" })),
  "all well": within(() => ({})),
};

const leaveGroup = {
  "a group that is not there": ({ fresh }: OddContext) => ({
    groupId: fresh,
    memberId: "x",
    members: [{ memberId: "x" }],
  }),
  "a group without a name": { groupId: "", memberId: "x", members: [{ memberId: "x" }] },
  "no member": within(() => ({ memberId: "", members: [] })),
  "a member that is not there": within(() => ({ memberId: "x", members: [{ memberId: "x" }] })),
  "a member twice": within(({ memberId }) => ({ members: [{ memberId }, { memberId }] })),
  "an instance that is not there": within(({ memberId }) => ({
    members: [{ memberId, groupInstanceId: "i" }, { memberId: "", groupInstanceId: "j" }],
  })),
};

const describeGroups = {
  "no group": { groups: [] },
  "groups that are not there": { groups: ["absent", ""] },
  "a group twice": { groups: ["absent", "absent"] },
  "a group with a member": within(({ groupId }) => ({ groups: [groupId] })),
  "a group with offsets only": async (context: OddContext) => {
    await new GroupMember(context.client, context.fresh).commit("one", { 0: 1 });
    return { groups: [context.fresh] };
  },
};

const listGroups = {
  "a state that does not exist": { statesFilter: ["nope"] },
  "a kind that does not exist": { typesFilter: ["nope"] },
  "an empty state": { statesFilter: [""] },
  "groups that share": { typesFilter: ["share"] },
};

const deleteGroups = {
  "no group": { groupsNames: [] },
  "groups that are not there": { groupsNames: ["absent", ""] },
  "a group twice": { groupsNames: ["absent", "absent"] },
  "a group with a member": within(({ groupId }) => ({ groupsNames: [groupId] })),
  "a group with offsets only": async (context: OddContext) => {
    await new GroupMember(context.client, context.fresh).commit("one", { 0: 1 });
    return { groupsNames: [context.fresh, context.fresh] };
  },
};

const offsets = [{ name: "one", partitions: [{ partitionIndex: 0 }] }];
const offsetDelete = {
  "a group that is not there": { groupId: "absent", topics: offsets },
  "a group without a name": { groupId: "", topics: offsets },
  "no topic": within(() => ({ topics: [] })),
  "offsets of a topic that is read": within(() => ({
    topics: [{ name: "t", partitions: [{ partitionIndex: 0 }] }, ...offsets],
  })),
};

const initProducerId = {
  "no transactional id": { transactionalId: null, transactionTimeoutMs: 0 },
  "an empty transactional id": { transactionalId: "", transactionTimeoutMs: 1_000 },
  "a timeout of zero": ({ fresh }: OddContext) => ({ transactionalId: fresh, transactionTimeoutMs: 0 }),
  "a timeout below zero": ({ fresh }: OddContext) => ({ transactionalId: fresh, transactionTimeoutMs: -1 }),
  "a timeout that is too long": ({ fresh }: OddContext) => ({
    transactionalId: fresh,
    transactionTimeoutMs: 900_001,
  }),
  "an epoch without an id": { transactionalId: null, transactionTimeoutMs: 1_000, producerEpoch: 3 },
  "the largest id": ({ fresh }: OddContext) => ({
    transactionalId: fresh,
    transactionTimeoutMs: 1_000,
    producerId: Number(INT64_MAX),
    producerEpoch: 3,
  }),
  "an id without an epoch": { transactionalId: null, transactionTimeoutMs: 1_000, producerId: 3 },
};

export const groupCases: OddCases = {
  8: offsetCommit,
  9: offsetFetch,
  10: findCoordinator,
  11: joinGroup,
  12: heartbeat,
  13: leaveGroup,
  14: syncGroup,
  15: describeGroups,
  16: listGroups,
  22: initProducerId,
  42: deleteGroups,
  47: offsetDelete,
};

/** Odd requests of and about members of the consumer protocol (KIP-848). */

import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { GroupMember } from "../group_member.ts";
import type { OddCases, OddContext } from "./ask.ts";
import { LONG } from "./names.ts";

const MEMBER = "a-member";

/** The heartbeat with which a member joins. */
const joining = (changes: object = {}) => ({ fresh }: OddContext) => ({
  groupId: fresh,
  memberId: MEMBER,
  memberEpoch: 0,
  rebalanceTimeoutMs: 60_000,
  subscribedTopicNames: ["one"],
  topicPartitions: [],
  ...changes,
});

/** A member of its own group that has joined; gives its epoch. */
async function joined(context: OddContext, changes: object = {}): Promise<number> {
  const { memberEpoch } = await context.client.send(
    consumerGroupHeartbeat,
    context.version,
    joining(changes)(context) as never,
  );
  return memberEpoch;
}

/** What a member says after it has joined. */
const staying =
  (changes: object | ((epoch: number) => object), first: object = {}) => async (context: OddContext) => {
    const memberEpoch = await joined(context, first);
    const said = typeof changes === "function" ? changes(memberEpoch) : changes;
    return { groupId: context.fresh, memberId: MEMBER, memberEpoch, ...said };
  };

const partitionsOf = (topicId: string, partitions: readonly number[]) => [{ topicId, partitions }];

const heartbeat = {
  "a first one": joining(),
  "a group without a name": joining({ groupId: "" }),
  "a group named with blanks": joining({ groupId: "  " }),
  "a group with a long name": joining({ groupId: LONG }),
  "a member without a name": joining({ memberId: "" }),
  "an instance without a name": joining({ instanceId: "" }),
  "a rack without a name": joining({ rackId: "" }),
  "no rebalance timeout": joining({ rebalanceTimeoutMs: -1 }),
  "a rebalance timeout of zero": joining({ rebalanceTimeoutMs: 0 }),
  "a first one that has partitions": ({ idOf, ...context }: OddContext) =>
    joining({ topicPartitions: partitionsOf(idOf("one"), [0]) })({ idOf, ...context }),
  "a first one that does not say what it has": joining({ topicPartitions: null }),
  "no subscription": joining({ subscribedTopicNames: null }),
  "a subscription to nothing": joining({ subscribedTopicNames: [] }),
  "a topic that is not there": joining({ subscribedTopicNames: ["absent"] }),
  "a topic without a name": joining({ subscribedTopicNames: [""] }),
  "a topic twice": joining({ subscribedTopicNames: ["one", "one"] }),
  "an assignor that does not exist": joining({ serverAssignor: "sticky" }),
  "an assignor without a name": joining({ serverAssignor: "" }),
  "the other assignor": joining({ serverAssignor: "range" }),
  "an epoch below those that mean something": joining({ memberEpoch: -3 }),
  "a goodbye to a group that is not there": joining({ memberEpoch: -1 }),
  "a break of a member without an instance": joining({ memberEpoch: -2 }),
  "a break in a group that is not there": joining({ memberEpoch: -2, instanceId: "i" }),
  "an epoch of a group that is not there": joining({ memberEpoch: 1 }),
  "one that says nothing new": staying({}),
  "one that says nothing new of a member that is not there": staying({ memberId: "x" }),
  "an epoch of the future": staying((epoch) => ({ memberEpoch: epoch + 1 })),
  "a member that joins again": staying({
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ["one"],
    topicPartitions: [],
  }),
  "other topics": staying({ subscribedTopicNames: ["three"] }),
  "a goodbye": staying({ memberEpoch: -1 }),
  "a break": staying({ memberEpoch: -2, instanceId: "i" }, { instanceId: "i" }),
  "a break of another instance": staying({ memberEpoch: -2, instanceId: "j" }, { instanceId: "i" }),
  "an instance that somebody has": async (context: OddContext) => {
    await joined(context, { instanceId: "i" });
    return joining({ memberId: "another", instanceId: "i" })(context);
  },
  "an instance of another member": async (context: OddContext) => {
    const memberEpoch = await joined(context, { instanceId: "i" });
    return { groupId: context.fresh, memberId: "another", memberEpoch, instanceId: "i" };
  },
  "a goodbye to a classic group": async (context: OddContext) => {
    await new GroupMember(context.client, context.fresh).enter();
    return joining({ memberEpoch: -1 })(context);
  },
  "an epoch of a classic group": async (context: OddContext) => {
    await new GroupMember(context.client, context.fresh).enter();
    return joining({ memberEpoch: 1 })(context);
  },
};

const pattern = (subscribedTopicRegex: string) =>
  joining({ subscribedTopicNames: null, subscribedTopicRegex });
const patterns = {
  "a pattern without an end": pattern("("),
  "a pattern that looks ahead": pattern("a(?=b)"),
  "a pattern of nothing": pattern(""),
};

const describing = (...groupIds: string[]) => ({ groupIds, includeAuthorizedOperations: true });
const describe = {
  "no group": describing(),
  "a group without a name": describing(""),
  "a group that is not there": describing("absent"),
  "a group twice": describing("absent", "absent"),
  "a member alone": async (context: OddContext) => {
    await joined({ ...context, version: 0 }, { instanceId: "i", rackId: "r" });
    return describing(context.fresh);
  },
  "a group that is empty": async (context: OddContext) => {
    await joined({ ...context, version: 0 });
    const goodbye = { groupId: context.fresh, memberId: MEMBER, memberEpoch: -1 };
    await context.client.send(consumerGroupHeartbeat, 0, goodbye);
    return describing(context.fresh);
  },
  "a classic group": async (context: OddContext) => {
    await new GroupMember(context.client, context.fresh).enter();
    return describing(context.fresh);
  },
};

export const consumerCases: OddCases = { 68: { ...heartbeat, ...patterns }, 69: describe };

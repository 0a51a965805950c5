/** Members of every group type are removed by `sluice group remove-member` or by their timeout, and the log says so. */

import assert from "node:assert/strict";
import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { shareGroupHeartbeat } from "../../../src/common/protocol/messages/76_share_group_heartbeat.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { check, setConfigs } from "../../harness/requests.ts";
import { StreamThread, topologyOf } from "../../harness/streams_groups/thread.ts";
import { loggedBroker, LONG_SESSION } from "./logged_broker.ts";

const SHORT_SESSION_MS = 200;
const TYPES = ["classic", "consumer", "share", "streams"] as const;

const { shared, test, logged, run, sluice, describe } = loggedBroker({
  "group.min.session.timeout.ms": SHORT_SESSION_MS,
  "group.streams.initial.rebalance.delay.ms": 0,
  "share.coordinator.state.topic.num.partitions": 1,
  ...Object.fromEntries(
    TYPES.slice(1).flatMap((type) => [
      [`group.${type}.min.heartbeat.interval.ms`, 100],
      [`group.${type}.heartbeat.interval.ms`, 100],
      [`group.${type}.min.session.timeout.ms`, SHORT_SESSION_MS],
      [`group.${type}.max.session.timeout.ms`, LONG_SESSION.sessionTimeoutMs],
      [`group.${type}.session.timeout.ms`, LONG_SESSION.sessionTimeoutMs],
    ]),
  ),
});

Deno.test.beforeAll(async () => void await sluice("topic create t"));

/** Joins a group, and disconnects without leaving it. Returns the member id. */
async function joinAndDie(
  type: (typeof TYPES)[number],
  groupId: string,
  { expires = false } = {},
): Promise<string> {
  using classic = await GroupMember.connect(shared.address, groupId);
  if (type === "classic") {
    if (expires) await classic.join({ ...LONG_SESSION, sessionTimeoutMs: SHORT_SESSION_MS });
    else await classic.enter(LONG_SESSION);
    return classic.memberId;
  }
  const { wire } = classic;
  if (expires) {
    assert.equal(
      await setConfigs(wire, { group: groupId }, { [`${type}.session.timeout.ms`]: SHORT_SESSION_MS }),
      null,
    );
  }
  const memberId = "dead";
  const request = { groupId, memberId, memberEpoch: 0, subscribedTopicNames: ["t"] };
  const joins = {
    consumer: () =>
      wire.send(consumerGroupHeartbeat, 1, { ...request, rebalanceTimeoutMs: 60_000, topicPartitions: [] }),
    share: () => wire.send(shareGroupHeartbeat, 1, request),
    streams: () =>
      new StreamThread({ groupId, memberId, topology: topologyOf({ sourceTopics: ["t"] }) }).beat(wire),
  };
  check("join", (await joins[type]()).errorCode);
  return memberId;
}

for (const type of TYPES) {
  test(`group remove-member removes the dead member of a ${type} group, and the group becomes Empty`, async () => {
    const group = `removed-${type}`;
    const member = await joinAndDie(type, group);
    await logged({ group, member, type, message: "a member joined a group" });
    await logged({
      group,
      message: "a group finished its rebalance",
      reason: /new member/,
      durationMs: /^\d+$/,
    });
    for (const line of [`group delete ${group}`, `group reset ${group} --topic t --to end`]) {
      assert.match((await run(line)).stderr, /sluice group remove-member/);
    }
    await sluice(`group remove-member ${group} --all --dry-run`);
    assert.ok((await describe(group)).members[0].heartbeatAgeMs >= 0);
    await sluice(`group remove-member ${group} --all`);
    await logged({ group, member, reason: /^requested by client sluice-cli/ });
    assert.equal((await describe(group)).state, "Empty");
  });

  test(`the session timeout of a ${type} group's member is logged with the member id and the timeout config`, async () => {
    const group = `expired-${type}`;
    const member = await joinAndDie(type, group, { expires: true });
    await logged({
      level: "info",
      group,
      member,
      clientId: "wire-test",
      reason: /session\.timeout\.ms=200$/,
    });
  });
}

test("group remove-member accepts a group.instance.id, and removes no member if any given id is unknown", async () => {
  using member = await GroupMember.connect(shared.address, "static", { groupInstanceId: "web-1" });
  await member.enter(LONG_SESSION);
  assert.match((await run("group remove-member static web-1 web")).stderr, /"web".*expected one of web-1-/);
  assert.match((await run("group remove-member missing --all")).stderr, /there is no such group/);
  for (const words of ["static", "static web-1 --all"]) {
    assert.equal((await run(`group remove-member ${words}`)).code, 2);
  }
  assert.equal(await member.beat(), "NONE");
  await sluice("group remove-member static web-1");
  assert.equal(await member.beat(), "UNKNOWN_MEMBER_ID");
  await sluice("group delete static");
  await logged({ group: "static", message: "deleted a group" });
});

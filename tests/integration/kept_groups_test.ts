/**
 * Streams groups (KIP-1071) that Kafka left in its directory, and records of types that came after it: all of them stay
 * as they are, and nobody else gets the ids of the groups.
 */

import assert from "node:assert/strict";
import { ByteWriter } from "../../src/core/bytes/bytes.ts";
import { codecOf } from "../../src/protocol/codec.ts";
import { ErrorCode } from "../../src/protocol/error_codes.ts";
import { offsetCommit } from "../../src/protocol/messages/08_offset_commit.ts";
import { findCoordinator } from "../../src/protocol/messages/10_find_coordinator.ts";
import { joinGroup } from "../../src/protocol/messages/11_join_group.ts";
import { describeGroups } from "../../src/protocol/messages/15_describe_groups.ts";
import { listGroups } from "../../src/protocol/messages/16_list_groups.ts";
import { deleteGroups } from "../../src/protocol/messages/42_delete_groups.ts";
import {
  streamsGroupMetadataKey,
  streamsGroupMetadataValue,
} from "../../src/protocol/records/groups/streams_group.ts";
import type { Encodable, Message } from "../../src/protocol/schema.ts";
import { batch } from "../harness/batches.ts";
import { startBroker } from "../harness/broker.ts";
import { becomes } from "../harness/eventually.ts";
import { createTopic, readAll } from "../harness/requests.ts";
import { WireClient } from "../harness/wire.ts";

const OFFSETS = "__consumer_offsets";

/** A key or a value as Kafka stores it: an int16 that says which it is, and the rest. */
function stored<M extends Message>(prefix: number, message: M, body: Encodable<M>): Uint8Array {
  const writer = new ByteWriter(64);
  writer.writeInt16(prefix);
  codecOf(message, 0).encode(writer, body);
  return writer.toBytes();
}

const streamsGroup = (groupId: string) => ({
  key: stored(17, streamsGroupMetadataKey, { groupId }),
  value: stored(0, streamsGroupMetadataValue, { epoch: 3, metadataHash: 0n, validatedTopologyEpoch: 0 }),
});

/** The key of a record that has nothing but its group, or its group and its member. */
function keyOf(type: number, ...names: string[]): Uint8Array {
  const writer = new ByteWriter(64);
  writer.writeInt16(type);
  for (const name of names) writer.writeString(name);
  return writer.toBytes();
}

const anything = new Uint8Array([0, 0, 0, 0]);

const records = [
  streamsGroup("busy"),
  { key: keyOf(19, "busy", "m"), value: anything },
  streamsGroup("unused"),
  streamsGroup("app"),
  { key: keyOf(99, "later"), value: anything },
];

/** Appends a batch to the log of a broker that does not run. */
function appendTo(directory: string, bytes: Uint8Array, baseOffset: number): void {
  const header = new DataView(bytes.buffer, bytes.byteOffset);
  header.setBigInt64(0, BigInt(baseOffset));
  // The epoch of the leader.
  header.setInt32(12, 0);
  const segments = Array.from(Deno.readDirSync(directory), ({ name }) => name).filter((name) =>
    name.endsWith(".log")
  );
  Deno.writeFileSync(`${directory}/${segments.sort().at(-1)}`, bytes, { append: true });
}

async function join(client: WireClient, groupId: string): Promise<number> {
  const { errorCode } = await client.send(joinGroup, 9, {
    ...{ groupId, memberId: "", groupInstanceId: null, sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 10_000 },
    ...{ protocolType: "consumer", protocols: [{ name: "range", metadata: new Uint8Array() }], reason: null },
  });
  return errorCode;
}

async function commit(client: WireClient, groupId: string): Promise<number | undefined> {
  const { topics } = await client.send(offsetCommit, 9, {
    ...{ groupId, generationIdOrMemberEpoch: -1, memberId: "", groupInstanceId: null },
    topics: [{
      name: "t",
      partitions: [
        { partitionIndex: 0, committedOffset: 7, committedLeaderEpoch: -1, committedMetadata: "" },
      ],
    }],
  });
  return topics[0]?.partitions[0]?.errorCode;
}

async function listed(client: WireClient): Promise<string[]> {
  const { groups } = await client.send(listGroups, 5, { statesFilter: [], typesFilter: [] });
  return groups.map(({ groupId, groupType, groupState, protocolType }) =>
    [groupId, groupType, groupState, protocolType].join(" ")
  ).sort();
}

Deno.test("groups that are not served yet are kept, named and protected, over compaction and restarts", async () => {
  await using broker = await startBroker({
    configs: {
      ...{ "offsets.topic.num.partitions": 1, "offsets.retention.check.interval.ms": 100 },
      ...{ "log.roll.ms": 100, "log.cleaner.backoff.ms": 50, "log.cleaner.min.cleanable.ratio": 0 },
    },
  });
  {
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "t");
    await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ["any"] });
    await becomes(() => commit(client, "any"), ErrorCode.NONE);
    const stored = await readAll(client, { topic: OFFSETS });
    await broker.kill();
    appendTo(`${broker.dataDir}/${OFFSETS}-0`, batch(records), stored.at(-1)!.offset + 1);
    await broker.start();
  }
  const stays = async (client: WireClient) => {
    const keys = new Set((await readAll(client, { topic: OFFSETS })).map(({ key }) => String(key)));
    return records.filter(({ key }) => keys.has(String(key))).length;
  };
  for (let round = 0; round < 2; round++) {
    if (round > 0) await broker.restart();
    using client = await WireClient.connect(broker.address);
    await becomes(() => commit(client, "any"), ErrorCode.NONE);
    assert.deepEqual(await listed(client), [
      "any classic Empty ",
      "app streams Empty streams",
      "busy streams Stable streams",
      "unused streams Empty streams",
    ]);
    for (const group of ["busy", "app"]) {
      assert.equal(await join(client, group), ErrorCode.INCONSISTENT_GROUP_PROTOCOL, group);
    }
    assert.equal(await commit(client, "busy"), ErrorCode.UNKNOWN_MEMBER_ID);
    assert.equal(
      await commit(client, "app"),
      ErrorCode.NONE,
      "an administrator sets the offsets of a stopped application",
    );
    const described = await client.send(describeGroups, 6, { groups: ["app"] });
    assert.equal(described.groups[0]!.errorMessage, "Group app is not a classic group.");
    const { results } = await client.send(deleteGroups, 3, { groupsNames: ["busy"] });
    assert.deepEqual(results.map(({ errorCode }) => errorCode), [
      ErrorCode.NON_EMPTY_GROUP,
    ]);
    // Commits of others make the log worth compacting.
    for (let again = 0; again < 20; again++) assert.equal(await commit(client, "any"), ErrorCode.NONE);
    await becomes(async () => (await readAll(client, { topic: OFFSETS })).length < 20, true);
    assert.equal(await stays(client), records.length);
  }
  const said = broker.stderr.split("\n").filter((line) =>
    line.includes("unsupported record types; they are kept but ignored")
  );
  assert.equal(said.length, 2, "one line for each start");
  const { streamsGroups, recordTypes } = JSON.parse(said[0]!);
  assert.deepEqual([streamsGroups, recordTypes], ["app, busy, unused", "99"]);

  using client = await WireClient.connect(broker.address);
  const { results } = await client.send(deleteGroups, 3, { groupsNames: ["unused", "app"] });
  assert.deepEqual(results.map(({ errorCode }) => errorCode), [ErrorCode.NONE, ErrorCode.NONE]);
  assert.equal(await join(client, "unused"), ErrorCode.MEMBER_ID_REQUIRED);
  assert.equal((await listed(client)).length, 3, "any, unused and busy");
});

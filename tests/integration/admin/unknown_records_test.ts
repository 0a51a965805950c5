/** Records in `__consumer_offsets` of types that came after Kafka 4.4 stay as they are. */

import assert from "node:assert/strict";
import { ByteWriter } from "../../../src/common/core/bytes/bytes.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { batch } from "../../harness/batches.ts";
import { startBroker } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, readAll } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

const OFFSETS = "__consumer_offsets";

/** The key of a record that has nothing but its group, or its group and its member. */
function keyOf(type: number, ...names: string[]): Uint8Array {
  const writer = new ByteWriter(64);
  writer.writeInt16(type);
  for (const name of names) writer.writeString(name);
  return writer.toBytes();
}

const anything = new Uint8Array([0, 0, 0, 0]);

const records = [{ key: keyOf(99, "later"), value: anything }];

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

async function commit(client: WireClient, groupId: string): Promise<number | undefined> {
  const { topics } = await client.send(offsetCommit, 9, {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: "",
    groupInstanceId: null,
    topics: [{
      name: "t",
      partitions: [
        { partitionIndex: 0, committedOffset: 7, committedLeaderEpoch: -1, committedMetadata: "" },
      ],
    }],
  });
  return topics[0]?.partitions[0]?.errorCode;
}

Deno.test("__consumer_offsets records of an unknown type survive compaction and restarts, and are logged once per start", async () => {
  await using broker = await startBroker({
    configs: {
      "offsets.topic.num.partitions": 1,
      "offsets.retention.check.interval.ms": 100,
      "log.roll.ms": 100,
      "log.cleaner.backoff.ms": 50,
      "log.cleaner.min.cleanable.ratio": 0,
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
    // Commits of others make the log worth compacting.
    for (let again = 0; again < 20; again++) assert.equal(await commit(client, "any"), ErrorCode.NONE);
    await becomes(async () => (await readAll(client, { topic: OFFSETS })).length < 20, true);
    assert.equal(await stays(client), records.length);
  }
  const said = broker.stderr.split("\n").filter((line) =>
    line.includes("unsupported record types; they are kept but ignored")
  );
  assert.equal(said.length, 2, "one line for each start");
  assert.equal(JSON.parse(said[0]!).recordTypes, "99");
});

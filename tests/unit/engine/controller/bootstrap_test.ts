/** The records of Kafka 4.4's `kafka-storage format`, which are in the checkpoint at offset 0, reach the log. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { brokerConfigs } from "../../../../src/common/metadata/image.ts";
import {
  decodeMetadataRecord,
  type MetadataRecordDraft,
} from "../../../../src/common/metadata/record_codec.ts";
import { hasScramCredential } from "../../../../src/common/metadata/users.ts";
import { batches } from "../../../../src/common/records/batch.ts";
import { recordsOf } from "../../../../src/common/records/record.ts";
import { openMetaProperties } from "../../../../src/engine/quorum/files/meta_properties.ts";
import { MetadataQuorum } from "../../../../src/engine/quorum/metadata_quorum.ts";
import { listSnapshots } from "../../../../src/engine/quorum/snapshots/snapshot_files.ts";
import { DIRECTORY, NODE, World } from "./world.ts";

const LOG = `${DIRECTORY}/__cluster_metadata-0`;
const CHECKPOINT = `${LOG}/00000000000000000000-0000000000.checkpoint`;
/** Written by Kafka 4.4, with six feature levels and the user admin. */
const FORMATTED = Uint8Array.fromBase64([
  "AAAAAAAAAAAAAABHAAAAAAJBIzrsACAAAAAAAAABovZNPxgAAAGi9k0/GP//////////////////AAAAASoAAAAIAAAAAxYAAAAAAaL2TT7PAAAAAAAAAAAA",
  "AQAAAWUAAAAAArROdvAAAAAAAAYAAAGi9k0/mgAAAaL2TT+a//////////////////8AAAAHOgAAAAEuAQwAEW1ldGFkYXRhLnZlcnNpb24AIQAAWgAAAgFO",
  "AQwAIWVsaWdpYmxlLmxlYWRlci5yZXBsaWNhcy52ZXJzaW9uAAEAADQAAAQBKAEMAA5ncm91cC52ZXJzaW9uAAEAADQAAAYBKAEMAA5zaGFyZS52ZXJzaW9u",
  "AAIAADgAAAgBLAEMABBzdHJlYW1zLnZlcnNpb24AAQAAQAAACgE0AQwAFHRyYW5zYWN0aW9uLnZlcnNpb24AAgAA5AEAAAwB1gEBCwAGYWRtaW4BGmhpM25z",
  "MDJ2aWdpbG5rMmFhYXJ1OHRkZjYhCIya+GrC89MIt5bq0BQdwb+3DLWhKca7BRS0wE/aw90hr64xN7TQdUZQethfYD/J7IhmCfWlCDZqo4Sz4sI9ULAAABAA",
  "AAAAAAAAAAAACAAAAD8AAAAAAu4dLhoAIAAAAAAAAAGi9k0/qAAAAaL2TT+o//////////////////8AAAABGgAAAAgAAAAEBgAAAAA=",
].join(""));

async function formattedWorld(): Promise<World> {
  const world = await World.start();
  await world.controller.shutdown();
  world.disk.remove(DIRECTORY);
  world.disk.makeDirectory(LOG);
  await world.disk.writeFileAtomic(CHECKPOINT, FORMATTED);
  return world;
}

/** Appends records as the leader, but without a controller, which would write the bootstrap records first. */
async function appendAsEarlierRelease(
  world: World,
  records: MetadataRecordDraft[],
  settings = {},
): Promise<void> {
  const { platform } = world;
  const quorum = await MetadataQuorum.open({
    platform,
    logger: silentLogger,
    config: BrokerConfig.of(settings),
    meta: await openMetaProperties(platform, DIRECTORY, { nodeId: NODE, clusterId: undefined }),
    directory: DIRECTORY,
    canBeVoter: true,
    endpoints: [{ name: "CONTROLLER", host: "127.0.0.1", port: 9093 }],
    transport: { send: () => Promise.reject(new Error("this node has no peers")) },
  });
  quorum.start();
  await world.until(() => quorum.leadership.isActive);
  await quorum.append(() => records);
  await quorum.shutdown(0);
}

/** The types and names of the records in the segments, which are what other nodes fetch. */
function logged({ disk }: World): string[] {
  return disk.list(LOG).map(({ name }) => name).filter((name) => /\.log(\.deleted)?$/.test(name)).sort()
    .flatMap((name) =>
      [...batches(disk.readFile(`${LOG}/${name}`))].filter((batch) => !batch.isControl)
        .flatMap((batch) => Array.from(recordsOf(batch), ({ value }) => decodeMetadataRecord(value)))
    )
    .map(({ type, data }) => "name" in data ? `${type} ${data.name}` : type);
}

const VERSION = "FeatureLevelRecord metadata.version";
const USER = "UserScramCredentialRecord admin";
const NO_OP: MetadataRecordDraft = { type: "NoOpRecord", data: {} };

Deno.test("the first leader copies the records of the format step into the log, once", async () => {
  const world = await formattedWorld();
  await world.open();
  await world.restart();
  await world.controller.shutdown();
  assert.equal(logged(world)[0], VERSION);
  assert.deepEqual(logged(world).filter((one) => one === VERSION || one === USER), [VERSION, USER]);
  assert.equal(brokerConfigs(world.controller.image).get("min.insync.replicas"), "1");
});

for (const snapshots of [0, 1, 2]) {
  Deno.test(`a cluster whose log lacks the records of the format step is repaired once, after ${snapshots} snapshots`, async () => {
    const world = await formattedWorld();
    await appendAsEarlierRelease(world, [NO_OP]);
    while (listSnapshots(world.disk, LOG).filter(({ offset }) => offset > 0).length < snapshots) {
      await appendAsEarlierRelease(world, [NO_OP], { "metadata.log.max.record.bytes.between.snapshots": 1 });
    }
    await world.open();
    await world.until(() => listSnapshots(world.disk, LOG).length === 1 && !world.disk.exists(CHECKPOINT));
    // Kafka cannot replay the records that precede the feature levels, so a snapshot replaces them.
    assert.ok(world.controller.quorum.logStartOffset > 0);
    assert.deepEqual(logged(world).filter((one) => one === VERSION || one === USER), [VERSION, USER]);
    assert.equal(brokerConfigs(world.controller.image).get("min.insync.replicas"), "1");
    const [snapshot] = listSnapshots(world.disk, LOG);
    await world.restart();
    await world.controller.shutdown();
    assert.deepEqual(listSnapshots(world.disk, LOG), [snapshot]);
    assert.ok(hasScramCredential(world.controller.image, "admin"));
  });
}

Deno.test("the repair revives no deleted user, and keeps a changed feature level", async () => {
  const world = await formattedWorld();
  await appendAsEarlierRelease(world, [
    NO_OP,
    { type: "RemoveUserScramCredentialRecord", data: { name: "admin", mechanism: 1 } },
    { type: "FeatureLevelRecord", data: { name: "share.version", featureLevel: 1 } },
  ]);
  await world.open();
  await world.controller.shutdown();
  assert.ok(logged(world).includes(VERSION));
  assert.equal(hasScramCredential(world.controller.image, "admin"), false);
  assert.equal(world.controller.image.features.get("share.version"), 1);
});

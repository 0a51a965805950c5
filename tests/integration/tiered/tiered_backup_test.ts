/** What goes to the store beside segments: enough to rebuild a cluster, and no secrets. */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import type { LeaderEpoch, Offset } from "../../../src/common/core/ids.ts";
import { configsOf, type MetadataImage } from "../../../src/common/metadata/image.ts";
import { decodeSnapshot } from "../../../src/engine/quorum/snapshots/snapshot_files.ts";
import { imageOfSnapshot } from "../../../src/engine/quorum/snapshots/snapshot_image.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { createTopic, setConfigs } from "../../harness/requests.ts";
import { startNode } from "../../harness/node.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const SOON = { "remote.storage.backup.interval.ms": 20, "offsets.topic.num.partitions": 3 };

/** The metadata that the store has now. */
function storedImage(folder: string): MetadataImage {
  const newest = storedFiles(`${folder}/backup`, ".checkpoint").filter((one) => one.includes("/metadata/"))
    .at(-1);
  const content = decodeSnapshot(Deno.readFileSync(newest!));
  return imageOfSnapshot("any", { offset: 1 as Offset, epoch: 1 as LeaderEpoch }, content);
}

Deno.test("backup: the metadata backup in object storage is kept current, omits passwords, and keeps only a few old versions", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(folder), ...SOON });
  using client = await WireClient.connect(node.address);
  for (const topic of ["a", "b", "c", "d"]) {
    await createTopic(client, topic, { configs: { "retention.ms": "12345" } });
    await eventually(() => assert.equal(storedImage(folder).topics.byName.get(topic)?.partitions.length, 1));
  }
  const configs = { "listener.name.other.ssl.keystore.password": "hidden", "log.retention.ms": 777 };
  assert.equal(await setConfigs(client, { broker: node.node.id }, configs), null);
  const ofBroker = () => configsOf(storedImage(folder), ConfigResourceType.BROKER, String(node.node.id));
  await eventually(() => assert.deepEqual([...ofBroker()], [["log.retention.ms", "777"]]));
  assert.equal(configsOf(storedImage(folder), ConfigResourceType.TOPIC, "a").get("retention.ms"), "12345");
  await until(() => storedFiles(`${folder}/backup`, ".checkpoint").length === 2, "the removal of old ones");
});

Deno.test("backup: group offsets are uploaded when they change, and a failed upload is logged without failing offset commits", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(folder), ...SOON });
  using client = await WireClient.connect(node.address);
  await createTopic(client, "orders");
  const positions = () =>
    storedFiles(`${folder}/backup`, ".checkpoint").filter((one) => one.includes("/positions/"));
  using member = await GroupMember.connect(node.address, "billing");
  assert.deepEqual(await member.commit("orders", { 0: 7 }), ["NONE"]);
  await until(() => positions().length === 1, "a copy");
  Deno.renameSync(folder, `${folder}-away`);
  Deno.writeTextFileSync(folder, "a file where the folder was");
  assert.deepEqual(await member.commit("orders", { 0: 8 }), ["NONE"]);
  await eventually(() => assert.match(node.log.join("\n"), /failed to back up metadata and group offsets/));
  Deno.removeSync(folder);
  Deno.renameSync(`${folder}-away`, folder);
  await until(() => positions().length === 2, "the next copy");
  assert.match(positions()[1]!, /-0{19}2\.checkpoint$/);
});

/** A store has one history and one writer: restored copies, rebuilt clusters, and nodes with another store. */

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isTerm } from "../../../src/common/core/store_terms.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import { batch } from "../../harness/batches.ts";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { offsetOf, produceTo, setConfigs } from "../../harness/requests.ts";
import {
  createTiered,
  deleteBelow,
  fill,
  filled,
  readTiered,
  storedFiles,
  tieredNode,
} from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [LATEST, EARLIEST, EARLIEST_LOCAL] = [-1, -2, -4];
const place = { topic: "orders" };

/** Starts a node with this store and this directory, and connects to it. */
async function run(folder: string, directory: string, settings: Parameters<typeof startNode>[0] = {}) {
  const node = await startNode({
    ...tieredNode(folder),
    "remote.storage.backup.interval.ms": 20,
    "offsets.topic.num.partitions": 1,
    "log.dirs": directory,
    ...settings,
  });
  const client = await WireClient.connect(node.address);
  const at = (timestamp: number, offset: number) =>
    eventually(async () => assert.equal(await offsetOf(client, place, timestamp), offset));
  return {
    node,
    client,
    at,
    /** Appends segments whose values begin with `word`, and waits until the disk has only the last one. */
    async write(word: string, segments: number) {
      const from = await offsetOf(client, place, LATEST);
      for (let offset = from; offset < from + 10 * segments; offset += 10) {
        const values = Array.from({ length: 10 }, (_, index) => `${word}${offset + index}`.padEnd(80, "."));
        await produceTo(client, place, batch(values));
      }
      await at(EARLIEST_LOCAL, from + 10 * (segments - 1));
    },
    async [Symbol.asyncDispose]() {
      client[Symbol.dispose]();
      await node[Symbol.asyncDispose]();
    },
  };
}

function written(word: string, from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, index) => `${from + index} ${word}${from + index}`);
}

function copyOf(directory: string): string {
  const copy = temporaryDirectory();
  cpSync(directory, copy, { recursive: true });
  return copy;
}

async function recover(folder: string): Promise<string> {
  const directory = temporaryDirectory();
  const { code, stderr } = await runCommand(["cluster", "recover", directory, "--from", `file://${folder}`]);
  assert.equal(code, 0, stderr);
  return directory;
}

function untilLogged({ log }: TestNode, text: string): Promise<void> {
  return until(() => log.some((line) => line.includes(text)), `"${text}" in the log`);
}

/** A stopped node with 30 records, of which the store has 20, and a backup of its topic. */
async function stoppedNode() {
  const [folder, directory] = [temporaryDirectory(), temporaryDirectory()];
  await using first = await run(folder, directory);
  await createTiered(first.client, place.topic);
  await first.write("", 3);
  await untilBackedUp(folder, "orders");
  return { folder, directory };
}

function untilBackedUp(folder: string, text: string): Promise<void> {
  const hasText = (file: string) => Deno.readTextFileSync(file).includes(text);
  return eventually(() => assert.ok(storedFiles(`${folder}/backup`, ".checkpoint").some(hasText)));
}

Deno.test("history: a node and a copy of it that share remote storage each serve their own records after their logs diverge", async () => {
  const { folder, directory } = await stoppedNode();
  const copy = copyOf(directory);
  {
    await using original = await run(folder, directory);
    await original.write("old", 6);
  }
  {
    await using restored = await run(folder, copy);
    await restored.write("new", 4);
    assert.deepEqual(await readTiered(restored.client, place, 0), [
      ...filled(0, 30),
      ...written("new", 30, 70),
    ]);
    await untilLogged(restored.node, "taking over remote storage");
    // The other history needs these records.
    assert.equal((await deleteBelow(restored.client, place.topic, 45)).errorCode, 0);
    await restored.at(EARLIEST, 45);
  }
  {
    await using rebuilt = await run(copyOf(folder), await recover(folder));
    await rebuilt.at(EARLIEST, 45);
    assert.deepEqual(await readTiered(rebuilt.client, place, 45), written("new", 45, 60));
  }
  await using original = await run(folder, directory);
  await original.at(EARLIEST, 0);
  await original.write("old", 2);
  assert.deepEqual(await readTiered(original.client, place, 0), [
    ...filled(0, 30),
    ...written("old", 30, 110),
  ]);
});

Deno.test("history: deleting records on a copy of a stopped node leaves the original node's remote records readable", async () => {
  const { folder, directory } = await stoppedNode();
  {
    await using trial = await run(folder, copyOf(directory));
    await trial.write("trial", 3);
    await deleteBelow(trial.client, place.topic, 50);
    await eventually(() => assert.equal(storedFiles(folder, ".log").length, 2));
  }
  await using original = await run(folder, directory);
  await original.at(EARLIEST, 0);
  assert.deepEqual(await readTiered(original.client, place, 0), filled(0, 30));
});

Deno.test("history: a node restored from a live disk snapshot ignores segments that the original node uploaded after the snapshot", async () => {
  const [folder, directory] = [temporaryDirectory(), temporaryDirectory()];
  let snapshot = "";
  const follow = { "remote.storage.read.only": true };
  const readerDirectory = temporaryDirectory();
  {
    await using original = await run(folder, directory);
    await createTiered(original.client, place.topic);
    await original.write("", 3);
    await untilBackedUp(folder, "orders");
    // The node stands still meanwhile, but a file may be removed that it has given up.
    await eventually(() => void (snapshot = copyOf(directory)));
    await original.write("old", 6);
    await using reader = await run(folder, readerDirectory, follow);
    await reader.at(LATEST, 80);
  }
  await using reader = await run(folder, readerDirectory, follow);
  await using restored = await run(folder, snapshot);
  await restored.write("new", 4);
  const all = [...filled(0, 30), ...written("new", 30, 70)];
  assert.deepEqual(await readTiered(restored.client, place, 0), all);
  await untilLogged(restored.node, "remote storage had records that are not in the leader's log");
  await reader.at(LATEST, 60);
  assert.deepEqual(await readTiered(reader.client, place, 0), all.slice(0, 60));
  const { code, stdout } = await runCommand(["log", "verify", `file://${folder}`]);
  assert.equal(code, 0, stdout);
});

Deno.test("history: a cluster rebuilt from a running cluster's remote storage serves the tiered records but modifies no object", async () => {
  const { folder, directory } = await stoppedNode();
  await using live = await run(folder, directory);
  await live.write("live", 2);
  const before = storedFiles(folder, ".log");
  await using trial = await run(folder, await recover(folder));
  await trial.at(EARLIEST, 0);
  assert.deepEqual(await readTiered(trial.client, place, 0), [...filled(0, 30), ...written("live", 30, 40)]);
  await fill(trial.client, place, 3, 40);
  await untilLogged(trial.node, "another cluster with the same id writes there");
  const { stdout } = await runCommand(["doctor", "-b", bootstrapOf(trial.node.address)]);
  assert.match(stdout, /wrong +remote storage: .*this cluster only reads/);
  await trial.client.send(deleteTopics, 6, {
    topics: [{ name: place.topic, topicId: ZERO_UUID }],
    timeoutMs: 10_000,
  });
  await until(() => !trial.node.image().topics.byName.has(place.topic), "the deletion");
  assert.deepEqual(storedFiles(folder, ".log"), before);
  await live.write("live", 2);
  assert.deepEqual(await readTiered(live.client, place, 0), [...filled(0, 30), ...written("live", 30, 70)]);
});

Deno.test("history: a rebuilt cluster deletes the old cluster's objects only after remote.storage.takeover.hold.ms", async () => {
  const { folder } = await stoppedNode();
  await using rebuilt = await run(folder, await recover(folder));
  await rebuilt.at(EARLIEST, 0);
  await rebuilt.write("new", 3);
  await deleteBelow(rebuilt.client, place.topic, 30);
  const bases = () => storedFiles(folder, ".log").map((file) => parseInt(file.split("/").at(-1)!));
  await eventually(() => assert.deepEqual(bases(), [0, 10, 30]));
  assert.equal(
    await setConfigs(rebuilt.client, { broker: "" }, { "remote.storage.takeover.hold.ms": 0 }),
    null,
  );
  await eventually(() => assert.deepEqual(bases(), [30]));
  await untilLogged(rebuilt.node, "the records before offset 30 were deleted");
});

Deno.test("history: a joining node, even with a lower id, refuses remote storage other than the cluster's and writes nothing to it", async () => {
  const [folder, other] = [temporaryDirectory(), temporaryDirectory()];
  await using first = await run(folder, temporaryDirectory(), { "node.id": 5 });
  await createTiered(first.client, place.topic);
  await first.write("", 2);
  await until(() => first.node.image().configs.has("4:-1"), "the controller's note of the store");
  await using second = await run(other, temporaryDirectory(), {
    "node.id": 2,
    "cluster.join": bootstrapOf(first.node.address),
  });
  await untilLogged(second.node, "this is not the storage that node 5 uses");
  assert.deepEqual([...Deno.readDirSync(other)], []);
});

Deno.test("history: a partition whose only replica is lost keeps its tiered records, and new records get later offsets", async () => {
  // The checkpoints may be lost too, may be old, or may know where the log ended.
  for (const [known, end] of [[null, 20], [10, 20], [30, 30]] as const) {
    const { folder, directory } = await stoppedNode();
    Deno.removeSync(`${directory}/orders-0`, { recursive: true });
    for (const name of ["log-start-offset", "recovery-point-offset", "replication-offset"]) {
      const text = known === null ? "0\n0\n" : `0\n1\norders 0 ${name === "log-start-offset" ? 0 : known}\n`;
      Deno.writeTextFileSync(`${directory}/${name}-checkpoint`, text);
    }
    await using node = await run(folder, directory);
    await node.at(LATEST, end);
    await node.write("new", 2);
    const all = [...filled(0, 20), ...written("new", end, end + 20)];
    assert.deepEqual(await readTiered(node.client, place, 0), all);
  }
});

Deno.test("history: tiered records stay readable when only the metadata log is rolled back to an earlier copy", async () => {
  const { folder, directory } = await stoppedNode();
  const metadata = `${directory}/__cluster_metadata-0`;
  const earlier = copyOf(metadata);
  {
    await using node = await run(folder, directory);
    await node.write("", 3);
    const terms = () => Deno.readTextFileSync(`${directory}/.sluice_remote_terms`).split("\n").filter(isTerm);
    await eventually(() => assert.equal(terms().length, 2));
  }
  Deno.removeSync(metadata, { recursive: true });
  cpSync(earlier, metadata, { recursive: true });
  await assert.rejects(run(folder, directory), /has lost the committed offsets/);
  Deno.removeSync(`${directory}/.sluice_committed`);
  await using node = await run(folder, directory);
  await node.at(EARLIEST, 0);
  await eventually(async () => assert.deepEqual(await readTiered(node.client, place, 0), filled(0, 60)));
});

Deno.test("history: remote objects, a data directory and backups written by the first release are fully readable", async () => {
  const unpacked = temporaryDirectory();
  const archive = fileURLToPath(new URL("../../golden/sluice_first_store.tar.gz", import.meta.url));
  assert.ok((await new Deno.Command("tar", { args: ["-xzf", archive, "-C", unpacked] }).output()).success);
  const folder = `${unpacked}/store`;
  const objects = storedFiles(folder, ".log");
  {
    await using reader = await run(folder, temporaryDirectory(), { "remote.storage.read.only": true });
    await reader.at(EARLIEST, 15);
    assert.deepEqual(await readTiered(reader.client, place, 15), filled(15, 60));
    await using rebuilt = await run(copyOf(folder), await recover(folder));
    await rebuilt.at(EARLIEST, 15);
    assert.deepEqual(await readTiered(rebuilt.client, place, 15), filled(15, 60));
    using billing = await GroupMember.connect(rebuilt.node.address, "billing");
    assert.deepEqual(await billing.committed(place.topic, 0), [17]);
  }
  for (const end of [90, 110]) {
    await using node = await run(folder, `${unpacked}/data`);
    await node.at(EARLIEST, 15);
    assert.equal(await setConfigs(node.client, place, { "local.retention.bytes": 1 }), null);
    await node.write("", 2);
    assert.deepEqual(await readTiered(node.client, place, 15), filled(15, end));
    assert.deepEqual(node.node.log.filter((line) => line.startsWith("warn") && line.includes("stor")), []);
  }
  assert.deepEqual(storedFiles(folder, ".log").slice(0, objects.length), objects);
  assert.equal(storedFiles(folder, ".log").length, objects.length + 4);
});

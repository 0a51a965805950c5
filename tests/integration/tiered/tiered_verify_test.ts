/** `sluice log verify` of remote storage. */

import assert from "node:assert/strict";
import { runCommand } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { S3_SERVER } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { bucketConfigs, startS3Server } from "../../harness/s3_server.ts";
import { startNode } from "../../harness/node.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { createTiered, fill, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

/** A folder with four segments of ten records and a copy of the metadata. */
async function storedSegments(folder?: string, settings = {}): Promise<string> {
  const ownFolder = temporaryDirectory();
  await using node = await startNode({
    ...tieredNode(ownFolder),
    "remote.storage.backup.interval.ms": 20,
    ...settings,
  });
  using client = await WireClient.connect(node.address);
  await createTiered(client, "orders");
  await fill(client, { topic: "orders" }, 5);
  const files = folder ?? ownFolder;
  await until(() => storedFiles(files, ".rsm-manifest").length === 4, "the closed segments");
  await until(() => storedFiles(files, ".checkpoint").length > 0, "the metadata");
  return files;
}

Deno.test("verify: accepts intact remote storage, and reports corrupt, missing and orphaned objects", async () => {
  const folder = await storedSegments();
  const verify = (...flags: string[]) => runCommand(["log", "verify", `file://${folder}`, ...flags]);
  const sound = await verify("--deep");
  assert.match(sound.stdout, /: sound \(1 partition, 4 segments, 4 batches, 40 records, /);
  assert.equal(sound.code, 0);
  const { stderr } = await runCommand(["log", "verify", folder]);
  assert.match(stderr, /is not a data directory: .*; for remote storage, use file:\/\/\/DIRECTORY/);

  const [first, second, third] = storedFiles(folder, ".log");
  const bytes = Deno.readFileSync(first!);
  bytes[100]! ^= 1;
  Deno.writeFileSync(first!, bytes);
  Deno.removeSync(second!.replace(/log$/, "rsm-manifest"));
  Deno.writeFileSync(third!, new Uint8Array(10));
  Deno.removeSync(storedFiles(folder, ".indexes").at(-1)!);
  const [metadata] = storedFiles(`${folder}/backup`, ".checkpoint").filter((one) =>
    one.includes("/metadata/")
  );
  Deno.truncateSync(metadata!, 200);
  const { code, stdout } = await verify("-o", "json");
  assert.equal(code, 1);
  const findings = stdout.trim().split("\n").map((line) => JSON.parse(line));
  const of = (type: string) =>
    findings.filter((one) => one.type === type).map(({ path, message }) =>
      `${path.split("/").at(-1)}: ${message}`
    );
  const expected = [
    /^0: offsets 10 to 19 are missing$/,
    /^0{20}-.*\.log: crc mismatch/,
    /^0{18}20-.*\.log: .*got only 10 of \d+ bytes at position 0$/,
    /^0{18}30-.*\.indexes: is missing, but its manifest exists$/,
    /\.checkpoint: /,
  ];
  const corruptions = of("damage");
  for (const one of expected) {
    assert.ok(corruptions.some((text) => one.test(text)), `${one} in ${corruptions.join("\n")}`);
  }
  assert.deepEqual(of("note").map((text) => text.replace(/^.*\./, "")), [
    "indexes: has no manifest: it is being uploaded, or the leader will repair or delete it within hours",
    "log: has no manifest: it is being uploaded, or the leader will repair or delete it within hours",
  ]);
  const { partitions, segments, notes } = findings.at(-1)!;
  assert.deepEqual([partitions, segments, notes], [1, 2, 2]);
  const misused = await runCommand(["log", "verify", folder, "--set", "remote.storage.region=x"]);
  assert.match(misused.stderr, /--config and --set apply only to remote storage/);
});

Deno.test("verify: refuses a directory without segments, and unsupported locations", async () => {
  const empty = await runCommand(["log", "verify", "file:///tmp/sluice-nothing-here"]);
  assert.match(empty.stderr, /is not the remote storage of a cluster/);
  assert.equal(empty.code, 2);
  const other = await runCommand(["log", "verify", "ftp://archive"]);
  assert.match(
    other.stderr,
    /remote\.storage\.url: .*expected s3:\/\/BUCKET\/PREFIX or file:\/\/\/DIRECTORY/,
  );
  assert.equal(other.code, 2);
});

requires(S3_SERVER).test({
  name: "verify: reports the intact segments in an S3 bucket as sound, and exits with 0",
  async fn() {
    await using server = await startS3Server();
    const bucket = bucketConfigs(server);
    await storedSegments(server.folder, bucket);
    const access = Object.entries(bucket).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
    const { code, stdout, stderr } = await runCommand([
      "log",
      "verify",
      bucket["remote.storage.url"]!,
      ...access,
    ]);
    assert.match(stdout, /^s3:\/\/archive\/kafka: sound \(1 partition, 4 segments, /, stderr);
    assert.equal(code, 0);
  },
});

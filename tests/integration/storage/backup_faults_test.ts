/** One fault of a backup or of its cluster costs only its part. */

import assert from "node:assert/strict";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { createPoint } from "../../../src/features/backup/create.ts";
import {
  filesIn,
  flipLastBit,
  numbers,
  offline,
  recordsOf,
  repositoryAt,
  restoredBroker,
  type Target,
} from "../../harness/backups.ts";
import { startBroker, startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";

async function statusesOf(url: string): Promise<string[]> {
  const { stdout } = await offline.run(`list ${url} -o json`);
  return JSON.parse(stdout).map(({ status }: { status: string }) => status);
}

Deno.test("a corrupt point hides no other, is never passed over by a restore, and does not stop the next run", async () => {
  await using broker = await startBroker();
  const { succeed, output } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  const { time } = JSON.parse(await output(`backup create ${url} -o json`));
  await succeed("produce t", "b\n");
  await succeed(`backup create ${url}`);
  flipLastBit(filesIn(`${url}/points`)[1]!);

  assert.deepEqual(await statusesOf(url), ["complete", "corrupt"]);
  assert.equal((await offline.run(`list ${url}`)).code, 1);
  const refused = await commands(broker).run(`backup restore ${url} --topic t --as u`);
  assert.match(refused.stderr, new RegExp(`is corrupt.*--at ${time}`, "s"));
  await succeed(`backup restore ${url} --topic t --as u --at ${time}`);
  assert.equal(await output("consume u --from start --exit"), "a\n");

  assert.match((await succeed(`backup create ${url} --keep 1h`)).stderr, /is corrupt/);
  await succeed(`backup restore ${url} --topic t --as v`);
  assert.equal(await output("consume v --from start --exit"), "a\nb\n");
  for (const path of filesIn(`${url}/points`)) Deno.writeTextFileSync(path, "");
  await succeed(`backup create ${url}`);
  assert.deepEqual(await statusesOf(url), ["corrupt", "corrupt", "corrupt", "complete"]);
});

Deno.test("the run after verify copies a corrupt object again, and pruning ends the damage", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  for (let run = 0; run < 3; run++) {
    await succeed("produce t -k :", numbers(run, run + 1));
    await succeed(`backup create ${url}`);
  }
  const path = filesIn(`${url}/records`)[1]!;
  flipLastBit(path);
  assert.match((await offline.run(`verify ${url}`)).stderr, /t-0: .* is corrupt.* affects the points/);
  assert.deepEqual(await statusesOf(url), ["complete", "corrupt", "corrupt"]);

  // The object is put back.
  flipLastBit(path);
  await offline.succeed(`verify ${url}`);
  assert.deepEqual(await statusesOf(url), ["complete", "complete", "complete"]);

  flipLastBit(path);
  await offline.run(`verify ${url}`);
  assert.match((await succeed(`backup create ${url}`)).stderr, /t-0 was copied anew/);
  assert.equal((await succeed(`backup create ${url}`)).stderr, "");
  await using restored = await restoredBroker(url);
  assert.deepEqual(await recordsOf(restored, "t"), await recordsOf(broker, "t"));
  await offline.succeed(`prune ${url} --keep 1ms`);
  assert.deepEqual(filesIn(`${url}/corrupt`), []);
  await offline.succeed(`verify ${url}`);
});

Deno.test("a partition without a leader stops no other, and a partial point has no commit without its results", async () => {
  await using cluster = await startCluster({ configs: { "rebalance.mode": "off" } });
  const { succeed, run, output } = commands(cluster);
  const url = temporaryDirectory();
  await succeed("topic create scratch --replication-factor 1");
  const write = async (value: string) => {
    for (const topic of ["orders", "scratch"]) await succeed(`produce ${topic}`, `${value}\n`);
    await succeed("produce bills --transaction", `${value}\n`);
    await succeed("consume orders -g billing --from start --exit");
  };
  await write("a");
  await succeed(`backup create ${url}`);
  await write("b");
  const { leaderId } = JSON.parse(await output("topic describe scratch -o json"))[0].partitions[0];
  await cluster.stop(leaderId);
  for (let count = 0; count < 2; count++) {
    const { code, stderr } = await run(`backup create ${url} --timeout 4s --keep 1ms`);
    assert.equal(code, 1);
    assert.match(stderr, /the point lacks the new records of scratch-0: .*LEADER/);
  }
  assert.deepEqual(await statusesOf(url), ["partial"]);
  await offline.succeed(`verify ${url}`);
  await succeed(`backup restore ${url} --topic bills --as copy`);
  assert.equal(await output("consume copy --from start --exit"), "a\nb\n");

  const committedIn = async (target: Target) =>
    JSON.parse(await commands(target).output("group export billing")).offset;
  const contentsOf = async (target: Target) =>
    await Promise.all(
      ["orders", "scratch", "bills"].map((topic) =>
        commands(target).output(`consume ${topic} --from start --exit`)
      ),
    );
  {
    const planned = await offline.succeed(`restore ${url} --data-dir ${temporaryDirectory()} --dry-run`);
    assert.match(planned.stderr, /lacks the newest records of scratch-0/);
    await using restored = await restoredBroker(url);
    assert.deepEqual(await contentsOf(restored), ["a\nb\n", "a\n", "a\n"]);
    assert.equal(await committedIn(restored), 1);
  }
  await cluster.start(leaderId);
  await succeed(`backup create ${url} --keep 1ms`);
  assert.deepEqual(await statusesOf(url), ["complete"]);
  await using restored = await restoredBroker(url);
  assert.deepEqual(await contentsOf(restored), ["a\nb\n", "a\nb\n", "a\nb\n"]);
  assert.equal(await committedIn(restored), 2);
});

/** Starts a cluster with a topic `scratch` of one replica, and returns how to stop its broker. */
async function withScratch() {
  const cluster = await startCluster({ configs: { "rebalance.mode": "off" } });
  const { succeed, output } = commands(cluster);
  await succeed("topic create scratch --replication-factor 1");
  await succeed("produce scratch", "a\n");
  const { leaderId } = JSON.parse(await output("topic describe scratch -o json"))[0].partitions[0];
  return { started: cluster, stopScratch: () => cluster.stop(leaderId) };
}

Deno.test("a partial point keeps the trimmed records that its older committed offsets have yet to read", async () => {
  const { started, stopScratch } = await withScratch();
  await using cluster = started;
  const { succeed, run } = commands(cluster);
  const url = temporaryDirectory();
  const topics = ["continued", "overtaken"];
  for (const topic of topics) await succeed(`produce ${topic}`, "a\n");
  await succeed(`backup create ${url}`);
  for (const topic of topics) await succeed(`produce ${topic}`, "b\n");
  await succeed("topic trim continued --before 1");
  await succeed("topic trim overtaken --before 2");
  await stopScratch();
  for (let count = 0; count < 2; count++) await run(`backup create ${url} --timeout 4s --keep 1ms`);
  assert.deepEqual(await statusesOf(url), ["partial"]);
  await using restored = await restoredBroker(url);
  assert.deepEqual(
    await Promise.all(
      topics.map((topic) => commands(restored).output(`consume ${topic} --from start --exit`)),
    ),
    ["a\nb\n", "a\n"],
  );
  // A topic of its own comes with the newest offsets, so it needs no trimmed record.
  for (const [topic, values] of [["continued", "b\n"], ["overtaken", ""]]) {
    await commands(restored).succeed(`backup restore ${url} --topic ${topic} --as ${topic}-2`);
    assert.equal(await commands(restored).output(`consume ${topic}-2 --from start --exit`), values);
  }
});

Deno.test("a run stores no partial point after a point that has left out a topic", async () => {
  const { started, stopScratch } = await withScratch();
  await using cluster = started;
  const { succeed, run } = commands(cluster);
  const url = temporaryDirectory();
  await succeed(`backup create ${url}`);
  await succeed(`backup create ${url} --exclude scratch`);
  await stopScratch();
  const { code, stderr } = await run(`backup create ${url} --timeout 4s`);
  assert.equal(code, 1);
  assert.match(stderr, /scratch-0.*the last point leaves out topic "scratch"/s);
  assert.deepEqual(await statusesOf(url), ["complete", "complete"]);
});

Deno.test("backups are due from the first point on, and in a restored cluster", async () => {
  const hoursLeftIn = async (target: Target) => {
    const dueMs = Number(await commands(target).output("config get backup.due.time.ms --all-brokers"));
    return Math.round((dueMs - Date.now()) / 3_600_000);
  };
  await using broker = await startBroker();
  const { succeed, run } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  await succeed(`backup create ${url}`);
  await becomes(() => hoursLeftIn(broker), 26);
  await using restored = await restoredBroker(url);
  assert.equal(await hoursLeftIn(restored), 26);
  assert.match((await commands(restored).run("doctor")).stdout, /backups.*the last complete one is from/);

  // The cluster has never had a complete backup.
  await succeed("config set --all-brokers backup.last.time.ms=0 backup.due.time.ms=0");
  const missRecords = async () => {
    await succeed("produce t", "b\n");
    await succeed("topic trim t --before end");
    assert.equal((await run(`backup create ${url}`)).code, 1);
  };
  await missRecords();
  await becomes(() => hoursLeftIn(broker), 26);
  await succeed("config set --all-brokers backup.due.time.ms=1");
  await missRecords();
  assert.match((await run("doctor")).stdout, /they have stopped: none has been complete/);
});

Deno.test("a point has the results of its commits, however slowly the run learns the end offsets", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce orders -k :", numbers(0, 100));
  let number = 0;
  const step = async () => {
    number++;
    for (const topic of ["results", `result-${number}`]) await succeed(`produce ${topic}`, `${number}\n`);
    await succeed(`group reset billing --topic orders --to ${number}`);
  };
  await step();
  using cluster = clientOf([broker.address]);
  const send = cluster.send.bind(cluster);
  cluster.send = async (brokerId, api, ...rest) => {
    if (api.key === listOffsets.key) await step();
    return await send(brokerId, api, ...rest);
  };
  await createPoint(cluster, repositoryAt(url), { patterns: [], excluded: [] });

  await using restored = await restoredBroker(url);
  const { output } = commands(restored);
  const { offset } = JSON.parse(await output("group export billing"));
  assert.ok(offset > 1);
  for (const topic of ["results", `result-${offset}`]) {
    assert.ok(
      (await output(`consume ${topic} --from start --exit`)).split("\n").includes(String(offset)),
      topic,
    );
  }
});

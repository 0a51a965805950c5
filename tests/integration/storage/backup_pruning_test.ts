/** `sluice backup prune` and `--keep`. */

import assert from "node:assert/strict";
import { Cluster } from "../../../src/client/cluster.ts";
import { createPoint } from "../../../src/features/backup/create.ts";
import { StoreError } from "../../../src/engine/tier/store/object_store.ts";
import type { Point } from "../../../src/features/backup/point.ts";
import { prune } from "../../../src/features/backup/pruning.ts";
import { restoredLog } from "../../../src/features/backup/saved_batches.ts";
import { verify } from "../../../src/features/backup/verify.ts";
import { valuesIn } from "../../harness/batches.ts";
import { filesIn, flipLastBit, numbers, offline, recordsOf, repositoryAt } from "../../harness/backups.ts";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { testPlatform } from "../../harness/platform.ts";
import { requires } from "../../harness/requires.ts";
import { TINY_DISKS, withTinyDisk } from "../../harness/tiny_disk.ts";

const ALL = { patterns: [], excluded: [] };

const timeOf = (path: string) => new Date(Number(/points\/(\d+)/.exec(path)![1])).toISOString();

const topicsOfPoints = async (url: string) =>
  JSON.parse((await offline.run(`list ${url} -o json`)).stdout).map(({ topics }: { topics: string[] }) =>
    topics.join()
  );

Deno.test("prune frees a full disk without a cluster, and its dry run removes nothing", async () => {
  const url = temporaryDirectory();
  {
    await using broker = await startBroker();
    for (const topic of ["gone", "kept"]) await commands(broker).succeed(`produce ${topic}`, "a\n");
    await commands(broker).succeed(`backup create ${url}`);
    await commands(broker).succeed("topic delete gone --yes");
    for (let run = 0; run < 2; run++) await commands(broker).succeed(`backup create ${url}`);
  }
  assert.match(await offline.output(`prune ${url} --keep 1h`), /^Removed 0 restore points and 0 B/);
  const files = filesIn(url);
  assert.match(
    await offline.output(`prune ${url} --keep 1ms --dry-run`),
    /^Would remove 2 restore points and [1-9]/,
  );
  assert.deepEqual(filesIn(url), files);

  // The run that has filled the disk was killed.
  Deno.writeTextFileSync(`${url}/runs/0123456789ab-${Date.now()}`, "");
  const full = repositoryAt(url, (method) => {
    if (method === "put") throw new StoreError("no space left on device");
  });
  assert.equal((await prune(full, { beforeMs: Infinity })).points, 2);
  assert.equal(filesIn(`${url}/records`).length, 1);
  await offline.succeed(`verify ${url}`);
  assert.match((await offline.run(`prune ${temporaryDirectory()} --keep 1d`)).stderr, /has no restore point/);
});

requires(TINY_DISKS).test("a run with --keep frees a full disk, if any point has expired", async () => {
  await using broker = await startBroker();
  const { succeed, run } = commands(broker);
  await withTinyDisk(1024 * 1024, async (url) => {
    const fill = (letter: string) => succeed("produce t --compression none", `${letter.repeat(600_000)}\n`);
    await fill("a");
    await succeed(`backup create ${url}`);
    await succeed("topic trim t --before end");
    await succeed(`backup create ${url}`);
    await fill("b");
    assert.match((await run(`backup create ${url} --keep 1h`)).stderr, /no space left/i);
    assert.match((await succeed(`backup create ${url} --keep 1ms`)).stderr, /removed 1 old point/);
    await succeed(`backup restore ${url} --topic t --as copy`);
    assert.deepEqual(await recordsOf(broker, "copy"), await recordsOf(broker, "t"));
  });
});

Deno.test("pruning keeps the last point of a topic that later runs leave out, until the topic is deleted", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  for (const topic of ["a", "b"]) await succeed(`produce ${topic}`, "1\n");
  await succeed(`backup create ${url}`);
  await succeed("produce b", "2\n");
  await succeed(`backup create ${url}`);
  for (let run = 0; run < 2; run++) await succeed(`backup create ${url} --topic a --keep 1ms`);
  assert.match(await offline.output(`prune ${url} --keep 1ms`), /stays, because it is the last one with b\n/);
  assert.deepEqual(await topicsOfPoints(url), ["a,b", "a"]);
  await succeed(`backup restore ${url} --topic b --as copy`);
  assert.deepEqual(await recordsOf(broker, "copy"), await recordsOf(broker, "b"));

  await succeed("topic delete b --yes");
  await succeed(`backup create ${url} --topic a --keep 1ms`);
  assert.deepEqual(await topicsOfPoints(url), ["a"]);
});

Deno.test("pruning keeps the last point of a topic while that topic is being restored", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "1\n");
  await succeed(`backup create ${url}`);
  await succeed("topic delete t --yes");
  await succeed("topic create t -c restore.running=true");
  await succeed(`backup create ${url} --keep 1ms`);
  assert.deepEqual(await topicsOfPoints(url), ["t", ""]);
});

Deno.test("pruning keeps the last intact point, and removes an expired point that is corrupt", async () => {
  await using broker = await startBroker();
  const url = temporaryDirectory();
  for (let run = 0; run < 4; run++) {
    await commands(broker).succeed("produce t -k :", numbers(run, run + 1));
    await commands(broker).succeed(`backup create ${url}`);
  }
  const points = filesIn(`${url}/points`);
  for (const at of [0, 3]) flipLastBit(points[at]!);
  Deno.removeSync(filesIn(`${url}/records`)[2]!);
  await offline.succeed(`prune ${url} --keep 1ms`);
  assert.deepEqual(filesIn(`${url}/points`), points.slice(1));
  await commands(broker).succeed(`backup restore ${url} --topic t --as u --at ${timeOf(points[1]!)}`);
  assert.equal(await commands(broker).output("consume u --from start --exit"), "v\nv\n");
});

Deno.test("pruning neither cancels a long run nor waits for it, but cancels one that has been silent for an hour", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  using cluster = clientOf([broker.address]);
  const url = temporaryDirectory();
  await succeed("produce gone", "a\n");
  await succeed(`backup create ${url}`);
  await succeed("topic delete gone --yes");
  await succeed("produce t", "a\n");
  await succeed(`backup create ${url}`);

  /** Runs a backup that began long ago. Another one, which shares no object with it, prunes before its end. */
  const overlapped = async (aged: readonly string[]) => {
    await succeed("produce t", "b\n");
    const slow = repositoryAt(url, async (method, key) => {
      if (method !== "put" || !key.startsWith("points/")) return;
      for (const path of aged.flatMap((folder) => filesIn(`${url}/${folder}`))) Deno.utimeSync(path, 1, 1);
      await succeed("topic trim t --before end");
      await commands(broker).run(`backup create ${url} --keep 1ms`);
    });
    await createPoint(cluster, slow, ALL);
  };
  await overlapped(["runs"]);
  assert.deepEqual(await topicsOfPoints(url), ["t", "t", "t"]);
  assert.equal(filesIn(`${url}/records`).length, 2);
  await offline.succeed(`verify ${url}`);
  await assert.rejects(overlapped(["runs", "records"]), /has cancelled this one/);
  await offline.succeed(`verify ${url}`);
});

const holdsSecret = (url: string) =>
  filesIn(url).some((path) => new TextDecoder().decode(Deno.readFileSync(path)).includes("SECRET"));

for (const isSeparate of [false, true]) {
  const how = isSeparate ? "prune" : "create --keep";
  Deno.test(`a value that compaction has erased leaves the backup with ${how}, and nothing else is copied again`, async () => {
    await using broker = await startBroker({
      configs: { "log.cleaner.backoff.ms": 100, "log.initial.task.delay.ms": 0 },
    });
    const { succeed, output } = commands(broker);
    const url = temporaryDirectory();
    const backUp = async () => {
      const { addedBytes } = JSON.parse(
        await output(`backup create ${url} -o json${isSeparate ? "" : " --keep 1ms"}`),
      );
      if (isSeparate) await offline.succeed(`prune ${url} --keep 1ms`);
      return addedBytes;
    };
    await succeed("topic create people -c cleanup.policy=compact -c min.compaction.lag.ms=1h");
    for (const line of ["ann:SECRET\n", "ann:gone\nbob:stays\n"]) {
      await succeed("produce people -k : --compression none", line);
      await backUp();
    }
    assert.equal(await backUp(), 0);
    assert.ok(holdsSecret(url));
    await succeed("config set --topic people min.compaction.lag.ms=0 max.compaction.lag.ms=1 segment.ms=1");
    await eventually(async () =>
      assert.doesNotMatch(await output("consume people --from start --exit"), /SECRET/)
    );
    await backUp();
    assert.ok(!holdsSecret(url));
    assert.equal(await backUp(), 0);
    await succeed(`backup restore ${url} --topic people --as copy`);
    assert.deepEqual(await recordsOf(broker, "copy"), await recordsOf(broker, "people"));
  });
}

Deno.test("trimmed records leave the backup with the last point that has them, even if their object has others", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  for (const value of ["SECRET", "stays"]) await succeed("produce t --compression none", `${value}\n`);
  await succeed(`backup create ${url}`);
  await succeed("topic trim t --before 1");
  await succeed("produce t", "new\n");
  await succeed(`backup create ${url} --keep 1h`);
  assert.ok(holdsSecret(url));
  const whole = filesIn(`${url}/records`)[0]!;
  const bytes = Deno.readFileSync(whole);
  await offline.succeed(`prune ${url} --keep 1ms`);
  assert.ok(!holdsSecret(url));

  // Pruning was killed before it removed the original object.
  Deno.writeFileSync(whole, bytes);
  await offline.succeed(`verify ${url}`);
  assert.equal((await succeed(`backup create ${url} --keep 1ms`)).stderr, "");
  assert.ok(!holdsSecret(url));
  await succeed(`backup restore ${url} --topic t --as copy`);
  assert.deepEqual(await recordsOf(broker, "copy"), await recordsOf(broker, "t"));
});

/** Makes two points that share an object, whose first batch only the first point has. */
async function withTrimmedObject(): Promise<string> {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  for (const value of ["trimmed", "stays"]) await succeed("produce t", `${value}\n`);
  await succeed(`backup create ${url}`);
  await succeed("topic trim t --before 1");
  await succeed(`backup create ${url}`);
  return url;
}

Deno.test("verify finds nothing wrong if pruning shortens an object that it has listed", async () => {
  const url = await withTrimmedObject();
  let pruning: Promise<unknown> | undefined;
  const repository = repositoryAt(url, (method, key) => {
    if (method !== "get" || !key.startsWith("records/")) return;
    return pruning ??= offline.succeed(`prune ${url} --keep 1ms`);
  });
  const { points, problems } = await verify(repository, () => {});
  assert.deepEqual([points, [...problems]], [1, []]);
});

Deno.test("a restore reads an object that pruning has shortened, unless its point needs what is gone", async () => {
  const url = await withTrimmedObject();
  const repository = repositoryAt(url);
  const points = await Promise.all((await repository.points()).map((name) => repository.readPoint(name)));
  const source = { repository, chains: await repository.chains(), platform: testPlatform(), onRead() {} };
  await offline.succeed(`prune ${url} --keep 1ms`);
  const valuesOf = ({ topics }: Point) =>
    Array.fromAsync(restoredLog(source, topics[0]!, 0), (bytes) => valuesIn(bytes));
  assert.deepEqual((await valuesOf(points[1]!)).flat(), ["stays"]);
  await assert.rejects(valuesOf(points[0]!), { isMissing: true });
});

Deno.test("a run without --keep deletes nothing, and pruning removes its marker with its point", async () => {
  await using broker = await startBroker();
  using cluster = clientOf([broker.address]);
  const url = temporaryDirectory();
  const denying = repositoryAt(url, (method) => {
    if (method === "remove") throw new StoreError("access denied");
  });
  await commands(broker).succeed("produce gone", "a\n");
  await createPoint(cluster, denying, ALL);
  await commands(broker).succeed("topic delete gone --yes");
  await createPoint(cluster, denying, ALL);
  await offline.succeed(`prune ${url} --keep 0s`);
  assert.deepEqual(["points", "runs", "records"].map((folder) => filesIn(`${url}/${folder}`).length), [
    1,
    1,
    0,
  ]);

  const warnings: string[] = [];
  const failing = createPoint(cluster, denying, {
    ...ALL,
    patterns: ["typo"],
    warn: (text) => void warnings.push(text),
  });
  await assert.rejects(failing, /no topic matches/);
  assert.match(warnings.join(), /access denied/);
});

Deno.test("a run on a large backup lists all objects only every six hours, or after a report of verify", async () => {
  await using broker = await startBroker();
  const { succeed } = commands(broker);
  const url = temporaryDirectory();
  await succeed("produce t", "a\n");
  await succeed(`backup create ${url}`);
  const [piece] = filesIn(`${url}/records`);
  for (let at = 1; at <= 1_000; at++) {
    Deno.writeTextFileSync(
      piece!.replace(/0-0-1-[^/]*$/, `0-${at}-${at + 1}-0123456789ab0-first-00000000.log`),
      "",
    );
  }

  let skewMs = 0;
  using client = clientOf([broker.address]);
  const { clock } = client.options;
  const wallMs = () => clock.wallMs() + skewMs;
  using stack = new DisposableStack();
  const skewed = { wallMs, monotonicMs: () => clock.monotonicMs() };
  const cluster = stack.adopt(
    new Cluster({ ...client.options, clock: { ...clock, ...skewed } }),
    (one) => one.close(),
  );
  const scheduledRun = async (keepMs = 3_600_000) => {
    const requests: string[] = [];
    const repository = repositoryAt(
      url,
      (method, key, options) => requests.push(`${method} ${key}${options ? " after" : ""}`),
    );
    const { isPruningDue, broken } = await createPoint(cluster, repository, { ...ALL, keepMs });
    const listsAll = requests.includes("list records/") || requests.includes("list points/");
    return { isPruningDue, listsAll, broken };
  };
  const ordinary = { isPruningDue: false, listsAll: false, broken: [] };
  assert.deepEqual(await scheduledRun(), { isPruningDue: true, listsAll: true, broken: [] });
  assert.deepEqual(await scheduledRun(), ordinary);

  Deno.removeSync(piece!);
  await offline.run(`verify ${url}`);
  assert.deepEqual((await scheduledRun()).broken, ["t-0"]);
  assert.deepEqual(await scheduledRun(), ordinary);
  skewMs = 6 * 3_600_000;
  assert.deepEqual(await scheduledRun(), { isPruningDue: true, listsAll: true, broken: [] });
  assert.deepEqual(await scheduledRun(), ordinary);
  assert.ok((await scheduledRun(60_000)).isPruningDue);
});

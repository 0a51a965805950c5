/** Deleted topics come back whole and in place, whichever node is down or loses its power meanwhile. */

import assert from "node:assert/strict";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import { deleteTopic, trimTopic } from "../../src/tools/admin/topics/delete.ts";
import { listDeletedTopics, purgeDeletedTopic } from "../../src/tools/admin/topics/deleted.ts";
import { undeleteTopic } from "../../src/tools/admin/topics/undelete.ts";
import { sized, TEST_SEED } from "../harness/sample.ts";
import type { Directory } from "../simulator/disk/directory.ts";
import { Prng } from "../simulator/prng.ts";
import { BOTH, type Served, SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";

const SETTINGS = { "offsets.topic.num.partitions": 1, "log.retention.check.interval.ms": 1000 };

/** What a topic must have whenever it exists. */
interface Model {
  name: string;
  readonly id: string;
  readonly records: Served;
  committed: number | null;
}

async function started(nodes: number): Promise<StagedCluster> {
  const staged = new StagedCluster(Array.from({ length: nodes }, () => BOTH), SETTINGS);
  await staged.start();
  return staged;
}

const idsOf = ({ cluster }: StagedCluster) => cluster.nodes.map(({ plan }) => plan.id);
const untilWhole = (staged: StagedCluster) =>
  staged.reach(() =>
    staged.cluster.isWhole && staged.cluster.nodes.every((one) => staged.cluster.isRegistered(one))
  );

async function create(staged: StagedCluster, name: string, configs = {}): Promise<Model> {
  await staged.createTopic(name, idsOf(staged), { ...SMALL_SEGMENTS, ...configs });
  return { name, id: (await staged.leaderOf(name)).topicId, records: new Map(), committed: null };
}

async function write(staged: StagedCluster, model: Model, count: number): Promise<void> {
  for (let at = 0; at < count; at++) {
    const value = `${model.id}/${staged.world.scheduler.nowUs}`;
    model.records.set(
      await staged.write(model.name, [{ key: "k", value }, { key: "k", value }]),
      `k=${value}`,
    );
    model.records.set(Math.max(...model.records.keys()) + 1, `k=${value}`);
  }
}

async function trim(staged: StagedCluster, model: Model, offset: number): Promise<void> {
  const input = { topic: model.name, offsets: [{ partition: 0, offset }] };
  await staged.withClient((cluster) => trimTopic.run(cluster, input));
  for (const one of model.records.keys()) if (one < offset) model.records.delete(one);
}

async function commit(staged: StagedCluster, model: Model, offset: number): Promise<void> {
  const [result] = await staged.withClient((cluster) =>
    new GroupAdmin(cluster, "g").commit([{ topic: model.name, partition: 0, offset }])
  );
  assert.equal(result!.errorCode, 0);
  model.committed = offset;
}

const remove = (staged: StagedCluster, { name }: Model) =>
  staged.withClient((cluster) => deleteTopic.run(cluster, { topic: name }));

const deletedIds = async (staged: StagedCluster) =>
  (await staged.withClient((cluster) => listDeletedTopics.run(cluster, {}))).topics.map(({ topicId }) =>
    topicId
  );

async function undelete(staged: StagedCluster, model: Model, as = model.name): Promise<void> {
  await staged.withClient((cluster) =>
    undeleteTopic.run(cluster, { topic: model.name, topicId: model.id, as })
  );
  model.name = as;
}

async function check(staged: StagedCluster, model: Model): Promise<void> {
  assert.deepEqual(await staged.read(model.name), model.records);
  const leader = await staged.leaderOf(model.name);
  assert.equal(leader.topicId, model.id);
  const committed = await staged.withClient((cluster) => new GroupAdmin(cluster, "g").committed());
  assert.equal(committed.find(({ topic }) => topic === model.name)?.offset ?? null, model.committed);
}

/** The paths of the files on all disks that contain `text`. */
function filesWith({ cluster }: StagedCluster, text: string): string[] {
  return cluster.nodes.flatMap(({ machine }) =>
    [...machine.medium.root.files("")].filter(([, file]) =>
      new TextDecoder("latin1").decode(file.view()).includes(text)
    )
      .map(([path]) => path)
  );
}

const leftovers = ({ cluster }: StagedCluster) =>
  cluster.nodes.flatMap(({ machine }) => [...machine.medium.root.files("")].map(([path]) => path))
    .filter((path) => /-delete\/|-stray\/|_deleted-/.test(path));

for (const nodes of [1, 3]) {
  Deno.test(`${nodes} node(s): a power cut at any point of an undelete loses and revives nothing`, async () => {
    const step = sized({ gate: nodes === 1 ? 3 : 11, long: 1 });
    for (let point = TEST_SEED % step, isPastEnd = false; !isPastEnd; point += step) {
      const staged = await started(nodes);
      const model = await create(staged, "t");
      await write(staged, model, 12);
      await commit(staged, model, 17);
      await trim(staged, model, 13);
      await remove(staged, model);
      // Every other run brings the topic back beside a namesake, after retention has split its first segment.
      const other = point % 2 === 0 ? null : await create(staged, "t");
      if (other !== null) await write(staged, other, 2);
      const as = other === null ? "t" : "old";
      const victim = staged.node(1);
      let left = point;
      victim.machine.faults.onOperation = (action) => {
        if (action === "read" || left-- !== 0) return;
        victim.crash("power");
        staged.world.scheduler.after(1e6, "start", null, () => victim.start());
      };
      if (other !== null) await staged.wait(700);
      const isDone = await undelete(staged, model, as).then(() => true, () => false);
      await staged.wait(300);
      isPastEnd = left >= 0;
      victim.machine.faults.onOperation = () => {};
      await untilWhole(staged);
      if (!isDone) {
        // Only a finished undelete leaves no note.
        await undelete(staged, model, as).catch((error) => assert.match(error.message, /no broker keeps/));
        model.name = as;
      }
      await staged.preferLeaders();
      for (const one of other === null ? [model] : [model, other]) {
        await write(staged, one, 1);
        await check(staged, one);
      }
    }
  });

  Deno.test(`${nodes} node(s): topics are deleted, recreated and undeleted while nodes come and go`, async () => {
    for (let seed = TEST_SEED; seed < TEST_SEED + sized({ gate: 6, long: 200 }); seed++) {
      await runSeed(await started(nodes), new Prng(seed)).catch((error) => {
        throw new Error(`seed ${seed}`, { cause: error });
      });
    }
  });
}

async function runSeed(staged: StagedCluster, prng: Prng): Promise<void> {
  const live = new Set<Model>();
  const deleted = new Set<Model>();
  const freeNames = () => ["a", "b", "c", "d"].filter((name) => ![...live].some((one) => one.name === name));
  /** Runs a step while a node that does not coordinate the group may be down. */
  const withOneDown = async (step: () => Promise<void>) => {
    const others = idsOf(staged).filter((id) => id !== coordinatorId);
    if (others.length === 0 || prng.chance(0.5)) return await step();
    const victim = prng.pick(others);
    await staged.stop(victim);
    await step();
    await staged.start(victim);
  };
  const first = await create(staged, "a");
  live.add(first);
  await commit(staged, first, 0);
  const coordinatorId = (await staged.leaderOf("__consumer_offsets")).state.replicas[0]!;
  for (let round = 0; round < 25; round++) {
    await staged.preferLeaders();
    await staged.wait(prng.pick([50, 50, 1500]));
    const model = live.size === 0 ? undefined : prng.pick([...live]);
    const choice = prng.below(8);
    if (choice === 0 && freeNames().length > 1) live.add(await create(staged, freeNames()[0]!));
    else if (choice <= 2 && deleted.size > 0 && freeNames().length > 0) {
      const back = prng.pick([...deleted]);
      const as = freeNames().includes(back.name) && prng.chance(0.7) ? back.name : prng.pick(freeNames());
      await undelete(staged, back, as);
      deleted.delete(back);
      live.add(back);
      await check(staged, back);
    } else if (choice === 3) {
      const node = prng.pick(staged.cluster.nodes);
      node.crash(prng.pick(["power", "process"]));
      await staged.wait(prng.pick([10, 3000]));
      await staged.start();
    } else if (choice <= 5 && model !== undefined) {
      await withOneDown(async () => {
        await write(staged, model, 1 + prng.below(8));
        const offsets = [...model.records.keys()];
        await commit(staged, model, prng.pick(offsets));
        if (prng.chance(0.5)) await trim(staged, model, prng.pick(offsets));
        await remove(staged, model);
        if (prng.chance(0.5)) {
          await undelete(staged, model, prng.pick([model.name, ...freeNames()]));
          await write(staged, model, 1);
        } else {
          live.delete(model);
          deleted.add(model);
        }
      });
    } else if (model !== undefined) await write(staged, model, 3);
  }
  await staged.preferLeaders();
  assert.deepEqual(new Set(await deletedIds(staged)), new Set([...deleted].map(({ id }) => id)));
  for (const model of live) await check(staged, model);
}

Deno.test("a deletion during the syncs of a split leaves the data directory online", async () => {
  await runSeed(await started(1), new Prng(20260143));
});

Deno.test("a replica that is down during an undelete, or has lost its copy, rejoins as a follower", async () => {
  const staged = await started(3);
  const model = await create(staged, "t");
  await write(staged, model, 5);
  await remove(staged, model);
  await staged.stop(1);
  await undelete(staged, model);
  await write(staged, model, 5);
  await staged.start(1);
  await staged.preferLeaders();
  await check(staged, model);

  await remove(staged, model);
  await staged.wait(100);
  await staged.stop(1);
  const data = staged.node(1).machine.medium.root.get("data") as Directory;
  for (const [name] of data.entries()) if (name.endsWith("-delete")) data.set(name, null, "disk");
  await staged.start(1);
  await untilWhole(staged);
  await undelete(staged, model);
  await staged.preferLeaders();
  await check(staged, model);
  await staged.wait(1000);
  assert.deepEqual(leftovers(staged), []);
});

Deno.test("a replica that a power cut has shortened after the deletion follows, and raises no alarm", async () => {
  const staged = await started(3);
  const model = await create(staged, "t", { "segment.index.bytes": "1048576" });
  await write(staged, model, 6);
  await remove(staged, model);
  await staged.wait(100);
  staged.node(1).crash("power");
  for (const [path, file] of staged.node(1).machine.medium.root.files("")) {
    if (/-delete\/\d+\.log$/.test(path)) file.truncate(0);
  }
  await staged.start();
  await staged.preferLeaders();
  const warnings = staged.collectWarnings();
  await undelete(staged, model);
  assert.notEqual((await staged.leaderOf("t")).localId, 1);
  await staged.preferLeaders();
  await check(staged, model);
  assert.deepEqual(warnings, []);
});

Deno.test("a broker that has missed an undelete and the next deletion offers nothing of the first one", async () => {
  const staged = await started(3);
  const model = await create(staged, "t");
  await write(staged, model, 3);
  await remove(staged, model);
  await staged.stop(3);
  await undelete(staged, model);
  await trim(staged, model, 4);
  await remove(staged, model);
  await assert.rejects(
    staged.withClient((cluster) => purgeDeletedTopic.run(cluster, { topic: "t" })),
    /still on broker 3/,
  );
  await staged.start(3);
  await untilWhole(staged);
  assert.deepEqual(await deletedIds(staged), []);
  await staged.wait(1000);
  assert.deepEqual(leftovers(staged), []);
});

Deno.test("each leader of an undeleted partition aborts what was open at the deletion, and nothing later", async () => {
  const staged = await started(3);
  const model = await create(staged, "t");
  await write(staged, model, 1);
  const before = await staged.begin("t", [{ key: "k", value: "open at the deletion" }]);
  await remove(staged, model);
  await assert.rejects(undelete(staged, model), /a transaction was open in partition 0/);
  await staged.withClient((cluster) => undeleteTopic.run(cluster, { topic: "t", force: true }));
  // The same producer commits its next transaction.
  await before.transaction("commit");
  const later = await staged.begin("t", [{ key: "k", value: "open at the election" }]);
  await staged.stop((await staged.leaderOf("t")).localId);
  await later.transaction("commit");
  model.records.set(later.offset, "k=open at the election");
  assert.deepEqual(await staged.read("t"), model.records);
});

Deno.test("the offsets that a forced undelete has left out survive another deletion, and come back later", async () => {
  const staged = await started(3);
  const model = await create(staged, "t");
  await write(staged, model, 3);
  await commit(staged, model, 4);
  const { localId: coordinator } = await staged.leaderOf("__consumer_offsets");
  await remove(staged, model);
  await staged.stop(coordinator);
  await assert.rejects(undelete(staged, model), /start it, and repeat the undelete/);
  await staged.withClient((cluster) => undeleteTopic.run(cluster, { topic: "t", force: true }));
  await staged.start(coordinator);
  await staged.preferLeaders();
  await staged.wait(1000);
  await remove(staged, model);
  await undelete(staged, model);
  await check(staged, model);
  await staged.wait(1000);
  assert.deepEqual(leftovers(staged), []);
});

Deno.test("an undelete does not scan the records", async () => {
  const staged = await started(1);
  const reads = [];
  for (const [name, batches] of [["small", 20], ["large", 80]] as const) {
    const model = await create(staged, name, { "segment.index.bytes": "1048576" });
    for (let count = 0; count < batches; count++) await staged.write(name, [{ value: "x".repeat(500_000) }]);
    await remove(staged, model);
    let count = 0;
    staged.node(1).machine.faults.onOperation = (action) => void (count += Number(action === "read"));
    await undelete(staged, model);
    reads.push(count);
    assert.equal((await staged.leaderOf(name)).highWatermark, batches);
  }
  // A scan would read each of the 60 further batches.
  assert.ok(reads[1]! - reads[0]! < 10, `${reads}`);
});

Deno.test("trims and retention go on in a kept topic, also after a restart, and the rest comes back", async () => {
  const staged = await started(3);
  const warnings = staged.collectWarnings();
  const model = await create(staged, "t", { "retention.ms": "120000" });
  await write(staged, model, 3);
  const trimmed = model.records.get(0)!.slice(2);
  const expiring = model.records.get(4)!.slice(2);
  await staged.wait(50_000);
  await write(staged, model, 3);
  await trim(staged, model, 2);
  await remove(staged, model);
  await staged.wait(2000);
  assert.deepEqual(filesWith(staged, trimmed), []);
  assert.ok(filesWith(staged, expiring).length >= 3);
  for (const id of idsOf(staged)) {
    await staged.stop(id);
    await staged.start(id);
  }
  await staged.wait(90_000);
  assert.deepEqual(filesWith(staged, expiring), []);
  for (const offset of [2, 3, 4, 5]) model.records.delete(offset);
  await undelete(staged, model);
  await check(staged, model);
  assert.deepEqual(warnings, []);
});

/**
 * Backups are taken while transactions, compaction, kills and leader changes go on. Each point is restored into a new
 * cluster, and must be a state that the writers' histories allow.
 *
 * Transaction N of a writer appends N to each partition of "events", stores N under key N mod 5 of the compacted topic
 * "state" and deletes the next key, and commits N as the metadata of an offset of the writer's group.
 *
 * Step N of an application writes N to its own topic, with or without a transaction, and then commits N outside of it.
 *
 * The models of backup_models.ts change configs, delete, recreate and undelete a topic, and run jobs.
 *
 * Meanwhile the backup is pruned, and its objects are lost or corrupted. Each point is restored from the objects that
 * were left just before its removal, with the damaged ones put back. A last run must repair the damage by itself.
 */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { createPoint } from "../../src/features/backup/create.ts";
import type { Point } from "../../src/features/backup/point.ts";
import { prune } from "../../src/features/backup/pruning.ts";
import { Repository } from "../../src/features/backup/repository.ts";
import { pointSnapshot } from "../../src/features/backup/point_snapshot.ts";
import { writeDirectory } from "../../src/features/restore/data_directory.ts";
import { verify } from "../../src/features/backup/verify.ts";
import { createMissingTopics } from "../../src/client/admin/topics.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { CoordinatorClient } from "../../src/client/group/coordinator_client.ts";
import { commitOffsets } from "../../src/client/group/group_offsets.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { TransactionalProducer } from "../../src/client/transactions/transactional_producer.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import { nodeId } from "../../src/common/core/ids.ts";
import { listOffsets } from "../../src/common/protocol/messages/02_list_offsets.ts";
import { KeyRing } from "../../src/engine/tier/encoding/key_ring.ts";
import type { Platform } from "../../src/common/platform/platform.ts";
import { CorruptObjectError, type ObjectStore } from "../../src/engine/tier/store/object_store.ts";
import { MemoryStore } from "../harness/memory_store.ts";
import { seeds } from "../harness/sample.ts";
import { Prng } from "../simulator/prng.ts";
import {
  committedIn,
  committedNumber,
  ConfigModel,
  ignoreFailure,
  type Load,
  type Model,
  NamesakeModel,
  QueueModel,
  sendNumber,
} from "./backup_models.ts";
import { BOTH, SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";

const WRITERS = ["a", "b", "c"];
const APPLICATIONS = ["plain", "transactional"];
const PARTITIONS = [0, 1, 2];
const KEYS = 5;
const LOAD_MS = 9_000;
const KEEP_MS = 1_000;
const ALL = { patterns: [], excluded: [] };
const SETTINGS = {
  "offsets.topic.num.partitions": 2,
  "transaction.state.log.num.partitions": 2,
  "share.coordinator.state.topic.num.partitions": 2,
};

/** The transactions of a writer whose commit it has requested, and those of them that were confirmed. */
interface History {
  readonly requested: Set<number>;
  readonly confirmed: number[];
}

interface Taken {
  readonly point: Point;
  /** The last confirmed transaction of each writer when the run began; empty for a partial point. */
  readonly confirmed: ReadonlyMap<string, number>;
}

type Objects = ReadonlyMap<string, Uint8Array>;

function repositoryOf(store: ObjectStore, loop: Platform): Repository {
  const seal = { keys: new KeyRing(new Map()), loop, randomBytes: () => assert.fail() };
  return new Repository("memory", store, { seal, keyPairId: null });
}

/** A backup whose requests take time, so that runs and pruning interleave. */
class Backup {
  readonly store = new MemoryStore();
  readonly repository: Repository;
  /** By run, the objects from the last moment at which its point was intact. */
  readonly lastStates = new Map<string, Objects>();
  /** The original contents of the damaged objects with batches. */
  readonly originals = new Map<string, Uint8Array>();
  prunedPoints = 0;

  constructor(platform: Platform, prng: Prng) {
    const slow = new Proxy<ObjectStore>(this.store, {
      get: (store, method: "remove") => async (...keys: string[]) => {
        await platform.timers.sleep(prng.chance(0.03) ? 100 : 1);
        if (method === "remove") this.remember(keys);
        return await store[method](...keys);
      },
    });
    this.repository = repositoryOf(slow, platform);
  }

  /** Records the state for the points among `keys`, unless they are gone or corrupt already. */
  remember(keys: Iterable<string>): void {
    for (const key of keys) {
      const [, run] = /^points\/\d+-(\w+)-/.exec(key) ?? [];
      if (run === undefined || this.lastStates.has(run)) continue;
      this.lastStates.set(run, new Map([...this.store.objects, ...this.originals]));
    }
  }

  damage(prng: Prng): void {
    const { objects } = this.store;
    const folder = prng.chance(0.3) ? "points/" : "records/";
    const keys = [...objects.keys()].filter((key) => key.startsWith(folder) && !this.originals.has(key));
    if (keys.length === 0) return;
    const key = prng.pick(keys);
    const bytes = objects.get(key)!;
    if (folder === "points/") this.remember([key]);
    else this.originals.set(key, bytes);
    if (folder === "records/" && prng.chance(0.5)) objects.delete(key);
    else objects.set(key, bytes.with(-1, bytes.at(-1)! + 1));
  }

  async prune(nowMs: number): Promise<void> {
    const { points, problems } = await prune(this.repository, { beforeMs: nowMs - KEEP_MS });
    assert.deepEqual(problems, []);
    this.prunedPoints += points;
  }
}

async function write({ cluster, prng, isRunning }: Load, writer: string, history: History): Promise<void> {
  const committer = { groupId: writer, memberId: "", generationId: -1, groupInstanceId: null };
  const keyOf = (number: number) => encodeUtf8(`${writer}${number % KEYS}`);
  let number = 0;
  const writeAll = async () => {
    const options = { transactionalId: writer, timeoutMs: 60_000, protocol: prng.pick([1, 2] as const) };
    const producer = await TransactionalProducer.init(cluster, options);
    while (isRunning()) {
      const value = encodeUtf8(String(++number));
      producer.begin();
      for (const partition of PARTITIONS) {
        await producer.send("events", { key: encodeUtf8(writer), value, partition });
      }
      await producer.send("state", { key: keyOf(number), value, partition: 0 });
      await producer.send("state", { key: keyOf(number + 1), value: null, partition: 0 });
      await producer.sendOffsets(committer, [{
        topic: "events",
        partition: 0,
        offset: 0,
        metadata: String(number),
      }]);
      if (prng.chance(0.1)) {
        await producer.abort();
        continue;
      }
      history.requested.add(number);
      await producer.commit();
      history.confirmed.push(number);
      await cluster.options.timers.sleep(prng.pick([0, 0, 5, 60]));
    }
    await producer.close();
  };
  while (isRunning()) {
    await writeAll().catch(ignoreFailure);
    await cluster.options.timers.sleep(100);
  }
}

async function runApplication({ cluster, isRunning }: Load, name: string): Promise<void> {
  const committer = { groupId: name, memberId: "", generationId: -1, groupInstanceId: null };
  let number = 0;
  const runSteps = async () => {
    using stack = new DisposableStack();
    const coordinator = stack.adopt(new CoordinatorClient(cluster, name), (one) => one.close());
    const producer = name === "plain"
      ? new Producer(cluster, { lingerMs: 0 })
      : await TransactionalProducer.init(cluster, { transactionalId: name, timeoutMs: 60_000 });
    while (isRunning()) {
      number++;
      if (producer instanceof Producer) await sendNumber(producer, name, number);
      else {
        producer.begin();
        await producer.send(name, { key: encodeUtf8(name), value: encodeUtf8(String(number)), partition: 0 });
        await producer.commit();
      }
      const offset = { topic: "events", partition: 0, offset: 0, metadata: String(number) };
      await commitOffsets(coordinator, committer, [offset]);
      await cluster.options.timers.sleep(5);
    }
    await producer.close();
  };
  while (isRunning()) {
    await runSteps().catch(ignoreFailure);
    await cluster.options.timers.sleep(100);
  }
}

/** Makes some requests for offsets arrive late, so that the brokers report their ends at different times. */
function withSlowLinks(load: Load): Load {
  const { cluster, prng } = load;
  const send = cluster.send.bind(cluster);
  cluster.send = async (brokerId, api, ...rest) => {
    if (api.key === listOffsets.key && prng.chance(0.1)) await cluster.options.timers.sleep(40);
    return await send(brokerId, api, ...rest);
  };
  return load;
}

function lastConfirmed(histories: ReadonlyMap<string, History>): Map<string, number> {
  return new Map([...histories].map(([writer, { confirmed }]) => [writer, confirmed.at(-1) ?? 0]));
}

async function backUp(
  load: Load,
  backup: Backup,
  histories: ReadonlyMap<string, History>,
): Promise<Taken[]> {
  const taken: Taken[] = [];
  while (load.isRunning()) {
    await load.cluster.options.timers.sleep(load.prng.pick([100, 500, 2_500]));
    const confirmed = lastConfirmed(histories);
    const keepMs = load.prng.pick([KEEP_MS, undefined]);
    await createPoint(load.cluster, backup.repository, { ...ALL, keepMs }).then(async (created) => {
      const { point, missed, failures, isPruningDue } = created;
      assert.deepEqual(missed, []);
      taken.push({ point, confirmed: failures.length === 0 ? confirmed : new Map() });
      if (isPruningDue) await backup.prune(point.timeMs).catch(ignoreCorruptPoints);
    }, ignoreFailure);
  }
  return taken;
}

/** Pruning refuses to work if no point is intact. */
function ignoreCorruptPoints(error: unknown): void {
  if (!(error instanceof CorruptObjectError && error.message.startsWith("read points/"))) throw error;
}

async function maintain({ cluster: { options: { clock, timers } }, prng, isRunning }: Load, backup: Backup) {
  while (isRunning()) {
    await timers.sleep(prng.below(1_000));
    if ((await backup.repository.points()).length === 0) continue;
    if (prng.chance(0.4)) backup.damage(prng);
    if (prng.chance(0.3)) await verify(backup.repository, () => {});
    await backup.prune(clock.wallMs()).catch(ignoreCorruptPoints);
  }
}

async function killNodes({ cluster: { options: { timers } }, prng, isRunning }: Load, staged: StagedCluster) {
  while (isRunning()) {
    await timers.sleep(1_000 + prng.below(2_000));
    const node = staged.node(1 + prng.below(3));
    if (!staged.cluster.isWhole) continue;
    node.crash("process");
    await timers.sleep(prng.pick([100, 3_000]));
    node.start();
  }
}

/** Returns the number that the application has committed. */
async function checkApplication(cluster: Cluster, name: string): Promise<number> {
  await cluster.topic(name);
  const committed = await committedNumber(cluster, name);
  const results = (await committedIn(cluster, name, 0)).map(({ value }) => value);
  assert.ok(
    committed === 0 || results.includes(committed),
    `${name} has committed ${committed} without its result`,
  );
  return committed;
}

async function checkRestored(
  cluster: Cluster,
  { confirmed }: Taken,
  histories: ReadonlyMap<string, History>,
) {
  await Promise.all(["events", "state"].map((topic) => cluster.topic(topic)));
  const events = await Promise.all(PARTITIONS.map((partition) => committedIn(cluster, "events", partition)));
  const rows = new Map((await committedIn(cluster, "state", 0)).map(({ key, value }) => [key, value]));
  for (const [writer, history] of histories) {
    const [numbers, ...others] = events.map((records) =>
      records.filter(({ key }) => key === writer).map(({ value }) => value!)
    );
    for (const other of others) assert.deepEqual(other, numbers, `the transactions of ${writer} are whole`);
    const last = numbers!.at(-1) ?? 0;
    // A commit is confirmed before its markers are written, and a transaction is visible only with them.
    const visible = history.confirmed.findLast((one) => one < (confirmed.get(writer) ?? 0)) ?? 0;
    assert.ok(last >= visible, `${writer} ends at ${last}, but ${visible} was committed before the backup`);
    assert.deepEqual(
      numbers!.filter((one) => !history.requested.has(one)),
      [],
      "no aborted transaction is restored",
    );
    assert.deepEqual(
      history.confirmed.filter((one) => one <= last && !numbers!.includes(one)),
      [],
      "none is skipped",
    );

    const model = new Map<string, number | null>();
    for (const number of numbers!) {
      model.set(`${writer}${number % KEYS}`, number).set(`${writer}${(number + 1) % KEYS}`, null);
    }
    for (const [key, value] of model) {
      assert.equal(rows.get(key) ?? null, value, `the row ${key} after ${last}`);
    }

    assert.equal(
      await committedNumber(cluster, writer),
      last,
      `the offsets of ${writer} belong to its records`,
    );
  }
}

function newModels(): Record<string, Model> {
  return {
    clusterConfig: new ConfigModel(
      { type: ConfigResourceType.BROKER, name: "" },
      "log.cleaner.io.buffer.size",
      524_288,
    ),
    topicConfig: new ConfigModel(
      { type: ConfigResourceType.TOPIC, name: "events" },
      "max.message.bytes",
      1_048_588,
    ),
    groupConfig: new ConfigModel(
      { type: ConfigResourceType.GROUP, name: "a" },
      "consumer.session.timeout.ms",
      45_000,
    ),
    namesake: new NamesakeModel(),
    queue: new QueueModel("jobs"),
  };
}

for (const seed of seeds({ gate: 2, long: 40 })) {
  Deno.test(`each point of a backup under load restores whole transactions, offsets, jobs and configs, seed ${seed}`, async () => {
    const prng = new Prng(seed);
    const staged = new StagedCluster([BOTH, BOTH, BOTH], { ...SETTINGS, "min.insync.replicas": 2 });
    await staged.start();
    const { platform } = staged.world.addMachine("10.0.2.1").boot();
    const backup = new Backup(platform, prng);
    const histories = new Map(
      WRITERS.map((one): [string, History] => [one, { requested: new Set(), confirmed: [] }]),
    );
    const models = newModels();
    const compacted = {
      ...SMALL_SEGMENTS,
      "cleanup.policy": "compact",
      "min.cleanable.dirty.ratio": "0.01",
      "delete.retention.ms": "400",
    };
    await staged.withClient((cluster) =>
      createMissingTopics(cluster, [
        { name: "events", partitions: PARTITIONS.length, replicationFactor: 3, configs: [] },
        { name: "state", partitions: 1, replicationFactor: 3, configs: Object.entries(compacted) },
        ...[...APPLICATIONS, "jobs"].map((name) => ({
          name,
          partitions: 1,
          replicationFactor: 3,
          configs: [],
        })),
      ])
    );
    const endMs = platform.clock.monotonicMs() + LOAD_MS;
    const taken = await staged.withClient(async (first) => {
      const isRunning = () => platform.clock.monotonicMs() < endMs;
      using clients = new DisposableStack();
      const load = () => ({
        cluster: clients.adopt(new Cluster(first.options), (one) => one.close()),
        prng,
        isRunning,
      });
      const [some, more] = await Promise.all([
        backUp(withSlowLinks(load()), backup, histories),
        backUp(withSlowLinks(load()), backup, histories),
        ...APPLICATIONS.map((name) => runApplication(load(), name)),
        ...Object.values(models).map((model) => model.run(load())),
        killNodes(load(), staged),
        maintain(load(), backup),
        ...[...histories].map(([writer, history]) => write(load(), writer, history)),
      ]);
      return [...some, ...more];
    });
    assert.ok(taken.length >= 2 && [...histories.values()].every(({ confirmed }) => confirmed.length > 5));

    backup.remember(backup.store.objects.keys());
    await staged.reach(() => staged.cluster.isWhole);
    const { point: last, failures } = await staged.withClient(async (cluster) => {
      backup.damage(prng);
      await verify(backup.repository, () => {});
      const created = await createPoint(cluster, backup.repository, ALL);
      await backup.prune(Infinity);
      assert.deepEqual((await verify(backup.repository, () => {})).problems, new Map());
      return created;
    });
    assert.ok(failures.length === 0 && backup.prunedPoints > 0);
    backup.lastStates.set(last.run, backup.store.objects);
    taken.push({ point: last, confirmed: lastConfirmed(histories) });

    const compared = new Set<string>();
    for (const one of taken) {
      const restored = new StagedCluster([BOTH], SETTINGS);
      const { machine } = restored.node(1);
      const { platform } = machine.boot();
      platform.disk.makeDirectory("/data");
      const store = new MemoryStore();
      for (const [key, bytes] of backup.lastStates.get(one.point.run)!) store.objects.set(key, bytes);
      const reader = repositoryOf(store, platform);
      const source = { repository: reader, chains: await reader.chains(), platform, onRead: () => {} };
      await restored.until(
        writeDirectory(pointSnapshot(source, one.point, assert.fail), platform, {
          directory: "/data",
          nodeId: nodeId(1),
        }),
      );
      machine.crash("power");
      await restored.start();
      await restored.withClient((cluster) => checkRestored(cluster, one, histories));
      for (const name of APPLICATIONS) {
        if (await restored.withClient((cluster) => checkApplication(cluster, name)) > 0) compared.add(name);
      }
      for (const [name, model] of Object.entries(models)) {
        if (await restored.withClient((cluster) => model.check(cluster, one.point))) compared.add(name);
      }
    }
    assert.deepEqual(
      [...APPLICATIONS, ...Object.keys(models)].filter((name) => !compared.has(name)),
      [],
      "some point has a state of each application and model",
    );
  });
}

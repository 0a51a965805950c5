/**
 * Work that goes on while backups are taken, each with a model of what a restored cluster may then have. A model notes
 * when each change was requested and when it was confirmed. A point must have the changes that were confirmed before its
 * run began, and none that were requested after it had its end offsets.
 */

import assert from "node:assert/strict";
import { alterConfigs, describeConfigs } from "../../src/client/admin/configs.ts";
import { createMissingTopics, deleteTopics, listTopics } from "../../src/client/admin/topics.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import { RangeReader } from "../../src/client/consumer/range_reader.ts";
import { mustSucceed } from "../../src/client/errors.ts";
import { CoordinatorClient } from "../../src/client/group/coordinator_client.ts";
import { commitOffsets, fetchOffsets } from "../../src/client/group/group_offsets.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { ShareWorker } from "../../src/client/share/worker.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { InvariantError } from "../../src/common/core/assert.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { StoreError } from "../../src/engine/tier/store/object_store.ts";
import { type Point, stalePartitionsOf } from "../../src/features/backup/point.ts";
import { undeleteTopic } from "../../src/tools/admin/topics/undelete.ts";
import type { Prng } from "../simulator/prng.ts";

/** Brokers learn of a change of the metadata a moment after the controller has confirmed it. */
const METADATA_LAG_MS = 100;

export interface Load {
  readonly cluster: Cluster;
  readonly prng: Prng;
  readonly isRunning: () => boolean;
}

export interface Model {
  run(load: Load): Promise<void>;
  /** Checks the cluster that was restored from `point`. Returns whether the point had something to compare. */
  check(cluster: Cluster, point: Point): Promise<boolean>;
}

/** The times of a change, in Unix milliseconds. */
interface Change {
  readonly requestedMs: number;
  confirmedMs: number;
}

const nowOf = ({ options }: Cluster) => options.clock.wallMs();
const requested = (cluster: Cluster): Change => ({ requestedMs: nowOf(cluster), confirmedMs: Infinity });
const mayHave = (point: Point, change: Change | undefined) =>
  (change?.requestedMs ?? Infinity) <= point.timeMs;
const mustHaveMetadata = (point: Point, { confirmedMs }: Change) =>
  confirmedMs + METADATA_LAG_MS < point.startedMs;
/** A partial point may have older records and offsets. */
const mustHave = (point: Point, { confirmedMs }: Change) =>
  confirmedMs < point.startedMs && stalePartitionsOf(point.topics).length === 0;

/** A kill makes requests fail, and the load then starts over. */
export function ignoreFailure(error: unknown): void {
  if (error instanceof InvariantError || error instanceof TypeError || error instanceof StoreError) {
    throw error;
  }
  assert.doesNotMatch(String(error), /has cancelled this one/);
}

/** Repeats a change until it is confirmed. */
async function carryOut(cluster: Cluster, change: Change, attempt: () => Promise<void>): Promise<void> {
  while (!await attempt().then(() => true, ignoreFailure)) await cluster.options.timers.sleep(100);
  change.confirmedMs = nowOf(cluster);
}

/** Writes a number, and waits until it is stored. */
export async function sendNumber(producer: Producer, topic: string, number: number): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const record = { key: encodeUtf8(topic), value: encodeUtf8(String(number)), partition: 0 };
  await producer.send(topic, record, ({ error }) => error ? reject(error) : resolve());
  await promise;
}

export async function committedIn(cluster: Cluster, topic: string, partition: number) {
  const records: { key: string; value: number | null }[] = [];
  for await (
    const piece of new RangeReader(cluster, { topic, partition }, { from: 0, isolation: "read_committed" })
  ) {
    for (const { key, value } of piece.records()) {
      records.push({ key: textOf(key!)!, value: value && Number(textOf(value)) });
    }
  }
  return records;
}

/** The number in the metadata of a group's only offset; 0 if it has none. */
export async function committedNumber(cluster: Cluster, group: string): Promise<number> {
  const coordinator = new CoordinatorClient(cluster, group);
  const offsets = await fetchOffsets(cluster, coordinator, group, null).finally(() => coordinator.close());
  return Number(offsets[0]?.metadata ?? 0);
}

async function numbersIn(cluster: Cluster, topic: string): Promise<number[]> {
  await cluster.topic(topic);
  return (await committedIn(cluster, topic, 0)).map(({ value }) => value!);
}

/** Change N sets one config to its base value plus N. */
export class ConfigModel implements Model {
  readonly #resource: Parameters<typeof alterConfigs>[1];
  readonly #name: string;
  readonly #base: number;
  readonly #changes: Change[] = [];

  /** `base` must be the default of the config. */
  constructor(resource: Parameters<typeof alterConfigs>[1], name: string, base: number) {
    this.#resource = resource;
    this.#name = name;
    this.#base = base;
  }

  async run({ cluster, prng, isRunning }: Load): Promise<void> {
    while (isRunning()) {
      const change = requested(cluster);
      const changes = [{ name: this.#name, value: String(this.#base + this.#changes.push(change)) }];
      await carryOut(
        cluster,
        change,
        async () => mustSucceed("alter", await alterConfigs(cluster, this.#resource, changes)),
      );
      await cluster.options.timers.sleep(prng.below(1_000));
    }
  }

  async check(cluster: Cluster, point: Point): Promise<boolean> {
    const entry = (await describeConfigs(cluster, this.#resource)).find(({ name }) => name === this.#name);
    const number = Number(entry?.value ?? this.#base) - this.#base;
    const least = this.#changes.findLastIndex((one) => mustHaveMetadata(point, one)) + 1;
    const most = this.#changes.findLastIndex((one) => mayHave(point, one)) + 1;
    assert.ok(
      least <= number && number <= most,
      `${this.#name} has change ${number}, not ${least} to ${most}`,
    );
    return least > 0;
  }
}

/** One of the topics that have had the same name. */
interface Incarnation {
  readonly id: string;
  readonly maxMessageBytes: string;
  /** The numbers that were written to it, and those that its group has committed. */
  readonly written: Map<number, Change>;
  readonly committed: Map<number, Change>;
}

/**
 * A topic is deleted, and then undeleted or created again with other configs. An application writes ascending numbers to it, and then
 * commits each as the metadata of its offset.
 */
export class NamesakeModel implements Model {
  readonly #name = "namesake";
  /** What the name has stood for, oldest first; null while there was no such topic. */
  readonly #history: (Change & { topic: Incarnation | null })[] = [{
    requestedMs: 0,
    confirmedMs: 0,
    topic: null,
  }];
  #number = 0;

  async run(load: Load): Promise<void> {
    const { cluster, prng, isRunning } = load;
    while (isRunning()) {
      const topic = this.#history.at(-1)!.topic;
      const earlier = this.#history.flatMap(({ topic }) => topic ?? []);
      if (topic === null && earlier.length > 0 && prng.chance(0.6)) {
        const chosen = prng.pick(earlier);
        await this.#become(cluster, () => this.#undelete(cluster, chosen));
      } else if (topic === null) await this.#become(cluster, () => this.#create(cluster));
      else if (prng.chance(0.25)) await this.#become(cluster, () => this.#delete(cluster, topic));
      else await this.#writeAndCommit(cluster, topic).catch(ignoreFailure);
      await cluster.options.timers.sleep(prng.below(500));
    }
  }

  /** Repeats a step that changes what the name stands for. */
  async #become(cluster: Cluster, step: () => Promise<Incarnation | null>): Promise<void> {
    const state: Change & { topic: Incarnation | null } = { ...requested(cluster), topic: null };
    await carryOut(cluster, state, async () => void (state.topic = await step()));
    this.#history.push(state);
  }

  async #create(cluster: Cluster): Promise<Incarnation> {
    const maxMessageBytes = String(100_000 + this.#history.length);
    const configs = [["max.message.bytes", maxMessageBytes]] as const;
    await createMissingTopics(cluster, [{ name: this.#name, partitions: 1, replicationFactor: 3, configs }]);
    const id = (await listTopics(cluster, [this.#name]))[0]!.topicId;
    if (this.#history.some(({ topic }) => topic?.id === id)) {
      throw new Error("this broker's metadata is stale");
    }
    return { id, maxMessageBytes, written: new Map(), committed: new Map() };
  }

  async #delete(cluster: Cluster, { id }: Incarnation): Promise<null> {
    const [outcome] = await deleteTopics(cluster, [this.#name], [id]);
    if (outcome!.errorCode !== ErrorCode.UNKNOWN_TOPIC_ID) mustSucceed("delete", outcome!);
    return null;
  }

  async #undelete(cluster: Cluster, topic: Incarnation): Promise<Incarnation> {
    const input = { topic: this.#name, topicId: topic.id };
    await undeleteTopic.run(cluster, input).catch(async (error) => {
      // The response to the last step of an earlier attempt was lost.
      if (error.kind === "missing" && (await listTopics(cluster, [this.#name]))[0]!.topicId === topic.id) {
        return;
      }
      if (!/offsets of some groups are on a broker that is down/.test(error.message)) throw error;
      for (const change of topic.committed.values()) change.confirmedMs = Infinity;
      await undeleteTopic.run(cluster, { ...input, force: true });
    });
    return topic;
  }

  async #writeAndCommit(cluster: Cluster, { id, written, committed }: Incarnation): Promise<void> {
    const number = ++this.#number;
    const note = async (changes: Map<number, Change>, task: () => Promise<void>) => {
      const change = requested(cluster);
      changes.set(number, change);
      await task();
      change.confirmedMs = nowOf(cluster);
    };
    const producer = new Producer(cluster, { lingerMs: 0 });
    await note(written, () => sendNumber(producer, this.#name, number).finally(() => producer.close()));
    const committer = { groupId: this.#name, memberId: "", generationId: -1, groupInstanceId: null };
    const offset = { topic: this.#name, topicId: id, partition: 0, offset: 1, metadata: String(number) };
    const coordinator = new CoordinatorClient(cluster, this.#name);
    await note(committed, async () => {
      const [result] = await commitOffsets(coordinator, committer, [offset]).finally(() =>
        coordinator.close()
      );
      mustSucceed("commit", result!);
    });
  }

  async check(cluster: Cluster, point: Point): Promise<boolean> {
    const id = (await listTopics(cluster)).find(({ name }) => name === this.#name)?.topicId;
    const possible = this.#history.slice(this.#history.findLastIndex((one) => mustHaveMetadata(point, one)));
    const state = possible.find((one) => mayHave(point, one) && one.topic?.id === id);
    assert.ok(state !== undefined, `the name stood for ${id ?? "no topic"} during the run`);
    const last = await committedNumber(cluster, this.#name);
    if (state.topic === null) {
      assert.equal(last, 0, "the offsets of a deleted topic are not restored");
      return false;
    }
    const { maxMessageBytes, written, committed } = state.topic;
    const configs = await describeConfigs(cluster, { type: ConfigResourceType.TOPIC, name: this.#name });
    assert.equal(configs.find(({ name }) => name === "max.message.bytes")?.value, maxMessageBytes);
    const numbers = await numbersIn(cluster, this.#name);
    assert.deepEqual(
      numbers.filter((one) => !mayHave(point, written.get(one))),
      [],
      "the records are this topic's",
    );
    const due = (changes: Map<number, Change>) =>
      [...changes.keys()].filter((one) => mustHave(point, changes.get(one)!));
    assert.deepEqual(due(written).filter((one) => !numbers.includes(one)), [], "no record is missing");
    assert.ok(
      last === 0 || mayHave(point, committed.get(last)) && numbers.includes(last),
      `commit ${last} has its record`,
    );
    // The coordinator drops the offsets as soon as the deletion begins, and gets them back at the end of an undelete.
    const isKept = mustHaveMetadata(point, state) &&
      !possible.slice(possible.indexOf(state) + 1).some((one) => mayHave(point, one));
    if (isKept) assert.ok(last >= (due(committed).at(-1) ?? 0), `the group is at ${last}`);
    return last > 0 && this.#history.indexOf(state) > 1;
  }
}

/** A worker runs jobs, of which some are slow, so that later ones are finished first. */
export class QueueModel implements Model {
  readonly #topic: string;
  /** By job, when its handler first accepted it, and when a broker first confirmed that. */
  readonly #accepted = new Map<number, Change>();

  constructor(topic: string) {
    this.#topic = topic;
  }

  async run({ cluster, prng, isRunning }: Load): Promise<void> {
    const { timers } = cluster.options;
    const worker = new ShareWorker(cluster, {
      topic: this.#topic,
      parallel: 8,
      stopsWhenEmpty: false,
      handle: async ({ value }, lock) => {
        await timers.sleep(prng.chance(0.1) ? 2_000 : 1);
        const accepted = this.#accepted.getOrInsert(Number(textOf(value!)), requested(cluster));
        lock.onResult = (isStored) => {
          if (isStored) accepted.confirmedMs = Math.min(accepted.confirmedMs, nowOf(cluster));
        };
        return { type: "accept" };
      },
    });
    const send = async () => {
      const producer = new Producer(cluster, { lingerMs: 0 });
      for (let number = 1; isRunning(); number++) {
        await sendNumber(producer, this.#topic, number).catch(ignoreFailure);
        await timers.sleep(50);
      }
      await producer.close();
    };
    await Promise.all([worker.run(), send().finally(() => worker.stop())]);
  }

  async check(cluster: Cluster, point: Point): Promise<boolean> {
    const jobs = await numbersIn(cluster, this.#topic);
    const ran = new Set<number>();
    await new ShareWorker(cluster, {
      topic: this.#topic,
      parallel: 100,
      stopsWhenEmpty: true,
      handle: ({ value }) => (ran.add(Number(textOf(value!))), Promise.resolve({ type: "accept" })),
    }).run();
    const finished = jobs.filter((job) =>
      this.#accepted.has(job) && mustHave(point, this.#accepted.get(job)!)
    );
    assert.deepEqual(finished.filter((job) => ran.has(job)), [], "no finished job runs again");
    const unfinished = jobs.filter((job) => !mayHave(point, this.#accepted.get(job)));
    assert.deepEqual(unfinished.filter((job) => !ran.has(job)), [], "each unfinished job runs");
    return unfinished.some((job) => job < Math.max(...finished));
  }
}

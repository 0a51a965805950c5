/**
 * One seeded migration: transactions, compaction and trims at the source, faults in both clusters, and a kill at one step
 * of the promotion. Whatever a consumer of the target sees must be a prefix of the source, and a promotion without
 * `force` must leave nothing behind. The source also throttles, returns empty fetches and corrupts batches.
 */

import assert from "node:assert/strict";
import { promoteMirror } from "../../../src/tools/admin/mirrors/promote.ts";
import { verifyMirror } from "../../../src/tools/admin/mirrors/verify.ts";
import { trimPartitions } from "../../../src/client/admin/topics.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { keyOf } from "../../../src/client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../src/client/leaders.ts";
import { findOffsets, LATEST } from "../../../src/client/offsets.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { storeRecords } from "../../../src/client/producer/store_records.ts";
import { TransactionalProducer } from "../../../src/client/transactions/transactional_producer.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import { Prng } from "../prng.ts";
import type { Host } from "../scheduler.ts";
import { MIRROR, MirrorLab, type ReadRecord, recordOf, TRANSACTIONS } from "./mirror_lab.ts";

const PLAIN = [{ topic: "plain", partition: 0 }, { topic: "plain", partition: 1 }] as const;
const COMPACTED = { topic: "compacted", partition: 0 };
const TRIMMED = { topic: "trimmed", partition: 0 };
const PARTITIONS = [...PLAIN, COMPACTED, TRIMMED];
const SMALL_SEGMENTS = { "segment.index.bytes": "96", "index.interval.bytes": "0" };
const FAULTS = 6;
const KILL_POINTS = ["before seal", "after seal", "before promote", "after promote"] as const;

/** Resolves with the violation that the seed shows, or null. */
export async function runMirrorSeed(host: Host, seed: number): Promise<string | null> {
  const prng = new Prng(seed);
  const hasOwnController = seed % 3 === 0;
  const lab = new MirrorLab(host, {
    seed,
    sourceNodes: prng.pick([1, 3]),
    targetNodes: hasOwnController ? 3 : prng.pick([1, 3]),
    hasOwnController,
  });
  const migration = new Migration(lab, prng);
  return await lab.run(() => migration.run(KILL_POINTS[seed % KILL_POINTS.length]!)).then(
    () => null,
    messageOf,
  );
}

class Migration {
  readonly #lab: MirrorLab;
  readonly #prng: Prng;
  /** The values that the source has acknowledged, by partition and offset. */
  readonly #written = new Map(PARTITIONS.map((place) => [keyOf(place), new Map<number, string | null>()]));
  /** What consumers of the target have seen at various times. */
  readonly #seen: { readonly place: TopicPartition; readonly records: ReadRecord[] }[] = [];
  #count = 0;
  #isWriting = true;

  constructor(lab: MirrorLab, prng: Prng) {
    this.#lab = lab;
    this.#prng = prng;
  }

  async run(killPoint: string): Promise<void> {
    const lab = this.#lab;
    const { source, target } = lab;
    await source.createTopic("plain", 2, SMALL_SEGMENTS);
    await source.createTopic("trimmed", 1, SMALL_SEGMENTS);
    await source.createTopic("compacted", 1, {
      ...SMALL_SEGMENTS,
      "cleanup.policy": "compact",
      "min.cleanable.dirty.ratio": "0.01",
    });
    await source.produce("plain", ["first"]);
    // This producer may get its id before the mirror exists, and then has the same id as the source's first producer.
    const local = new Producer(target.client);
    await target.createTopic("local");
    if (this.#prng.chance(0.5)) await storeRecords(local, "local", [recordOf("early")]);
    const writers = [this.#produce(), this.#transact(), this.#trim()];
    await lab.sleep(this.#prng.below(6_000));
    this.#disturbFetches();
    await lab.createMirror();
    const reader = this.#repeat(1_000, () => this.#look(this.#prng.pick(PARTITIONS)));
    for (let count = 0; count < FAULTS; count++) await this.#fault();
    this.#isWriting = false;
    await Promise.all([...writers, reader]);
    lab.sourceFaults.isCorrupt = () => false;
    const missed = await lab.eventually(async () => {
      const { lag, topics, problems } = await lab.status();
      assert(lag === 0 && topics.length === 3, `the mirror has not caught up: ${problems.join("; ")}`);
      return topics.find(({ name }) => name === "trimmed")!.partitions[0]!.missed;
    });
    const { partitions } = await verifyMirror.run(target.client, { mirror: MIRROR });
    assert.deepEqual(partitions.filter(({ result }) => result !== "equal"), []);
    await this.#refusedPromotion();
    if (this.#hasOwnController) await lab.isolateCoordinator();
    // The promotion begins while the last record and the last commit are still missing.
    lab.setCut(true);
    const [last] = await source.produce("plain", ["last"]);
    await source.commit("billing", "plain", last! + 1);
    await source.createTopic("late");
    await source.produce("late", ["only"]);
    await source.commit("latecomer", "late", 1);
    await Promise.all([this.#promote(killPoint), lab.sleep(3_000).then(() => lab.setCut(false))]);
    assert.deepEqual(await target.committed("billing"), [last! + 1], "the group continues where it stopped");
    assert.deepEqual(await target.values("late"), ["0:only"], "a topic of the last moment is copied");
    assert.deepEqual(await target.committed("latecomer"), [1], "a group of the last moment is copied");
    await this.#checkRecords(missed);
    await this.#checkWrites(local);
    await target.commit("billing", "plain", last! + 2);
    await lab.sleep(this.#hasOwnController ? 40_000 : 3_000);
    assert.deepEqual(
      await target.committed("billing"),
      [last! + 2],
      "no broker rewinds a group after the promotion",
    );
  }

  get #hasOwnController(): boolean {
    return this.#lab.target.cluster.nodes.some(({ plan }) => !plan.roles.includes("broker"));
  }

  #disturbFetches(): void {
    const { sourceFaults } = this.#lab;
    sourceFaults.onFetch = () =>
      this.#prng.chance(0.2) ? this.#prng.pick(["throttle", "empty"] as const) : null;
    sourceFaults.isCorrupt = () => this.#prng.chance(0.01);
  }

  /** Keeps one record from the mirror for long. The promotion must refuse, and the record must arrive afterwards. */
  async #refusedPromotion(): Promise<void> {
    const { source, target, sourceFaults } = this.#lab;
    const { onFetch, isCorrupt } = sourceFaults;
    const fault = this.#prng.pick(["throttle", "empty", "corrupt"] as const);
    if (fault === "corrupt") sourceFaults.isCorrupt = () => true;
    else sourceFaults.onFetch = () => fault;
    await source.produce("compacted", ["withheld"]);
    await this.#lab.sleep(16_000);
    await assert.rejects(
      promoteMirror.run(target.client, { mirror: MIRROR, waitMs: 1_000 }),
      /compacted-0/,
      `a promotion despite the fault "${fault}"`,
    );
    Object.assign(sourceFaults, { onFetch, isCorrupt });
  }

  /** Repeats an action until the writes end. Faults may make it fail. */
  async #repeat(maxPauseMs: number, action: () => Promise<unknown>): Promise<void> {
    while (this.#isWriting) {
      await action().catch(() => {});
      await this.#lab.sleep(this.#prng.below(maxPauseMs));
    }
  }

  async #send(producer: Pick<Producer, "send">, label: string): Promise<void> {
    const place = this.#prng.pick(PARTITIONS);
    const values = Array.from(
      { length: 1 + this.#prng.below(4) },
      () => place === COMPACTED && this.#prng.chance(0.1) ? null : `${label} ${this.#count++}`,
    );
    const records = values.map((value) => recordOf(value, { ...place, key: `k${this.#prng.below(8)}` }));
    const offsets = await storeRecords(producer as Producer, place.topic, records);
    for (const [index, offset] of offsets.entries()) {
      this.#written.get(keyOf(place))!.set(offset, values[index] ?? null);
    }
  }

  async #produce(): Promise<void> {
    const producer = new Producer(this.#lab.source.client, { compression: this.#prng.pick(["none", "lz4"]) });
    await this.#repeat(300, () => this.#send(producer, "plain"));
  }

  async #transact(): Promise<void> {
    const init = () => TransactionalProducer.init(this.#lab.source.client, TRANSACTIONS);
    await this.#repeat(200, async () => {
      const producer = await init();
      const isAborted = this.#prng.chance(0.4);
      producer.begin();
      for (let count = 0; count < 3; count++) await this.#send(producer, isAborted ? "aborted" : "committed");
      await this.#lab.sleep(this.#prng.below(1_000));
      await (isAborted ? producer.abort() : producer.commit());
    });
    await this.#lab.eventually(init);
  }

  /** Deletes all but the last few offsets, often in the middle of a batch. */
  #trim(): Promise<void> {
    const { client } = this.#lab.source;
    return this.#repeat(4_000, async () => {
      const [end] = await findOffsets(client, [TRIMMED], { timestamp: LATEST });
      await trimPartitions(client, [{ ...TRIMMED, offset: Math.max(0, end! - this.#prng.below(4)) }]);
    });
  }

  async #look(place: TopicPartition): Promise<ReadRecord[]> {
    const records = await this.#lab.target.read(place);
    this.#seen.push({ place, records });
    return records;
  }

  async #fault(): Promise<void> {
    const lab = this.#lab;
    await lab.sleep(this.#prng.below(this.#prng.pick([100, 5_000])));
    const side = this.#prng.pick([lab.source, lab.target]);
    const node = this.#prng.pick(side.cluster.nodes);
    const durationMs = this.#prng.below(6_000);
    const kind = this.#prng.pick(["process", "stop", "power", "freeze", "cut"] as const);
    if (kind === "freeze" || kind === "cut") {
      if (kind === "freeze") node.machine.life!.pauseUntil(lab.world.scheduler.nowUs + 1_000 * durationMs);
      lab.setCut(kind === "cut");
      await lab.sleep(durationMs);
      lab.setCut(false);
    } else {
      // A source of one node would lose records in a power cut, and the mirror would rightly stop.
      const isOnlyCopy = kind === "power" && side === lab.source && side.cluster.nodes.length === 1;
      await lab.restart(node, isOnlyCopy ? "process" : kind, durationMs);
    }
    await lab.eventually(() => assert.deepEqual(side.cluster.lagging, []));
  }

  /** Kills the command and a node of the target at one step, and repeats the command. */
  async #promote(killPoint: string): Promise<void> {
    const lab = this.#lab;
    const { client, cluster } = lab.target;
    const killed = new Cluster(client.options);
    killed.sendToController = async (api, request) => {
      const { action, validateOnly } = request as { action?: string; validateOnly?: boolean };
      if (!validateOnly && killPoint === `before ${action}`) throw new Error("killed");
      const response = await client.sendToController(api, request);
      if (!validateOnly && killPoint === `after ${action}`) throw new Error("killed");
      return response;
    };
    await assert.rejects(promoteMirror.run(killed, { mirror: MIRROR }), /killed/);
    await Promise.all([
      // An isolated broker could not start again, and the other two are needed for min.insync.replicas.
      lab.restart(
        this.#hasOwnController ? cluster.nodes.at(-1)! : this.#prng.pick(cluster.nodes),
        "process",
        this.#prng.below(4_000),
      ),
      lab.eventually(() => promoteMirror.run(client, { mirror: MIRROR })),
    ]);
    assert.equal((await lab.status()).state, "promoted");
  }

  async #checkRecords(missed: readonly { firstOffset: number; lastOffset: number }[]): Promise<void> {
    const { source } = this.#lab;
    for (const place of PLAIN) {
      const expected = await source.read(place);
      assert.deepEqual(await this.#look(place), expected, `${keyOf(place)} has the source's records`);
      for (const { records } of this.#seen.filter((seen) => seen.place === place)) {
        assert.deepEqual(records, expected.slice(0, records.length), `${keyOf(place)} was always a prefix`);
      }
    }
    const tableOf = (records: readonly ReadRecord[]) =>
      new Map(records.map((record) => [record.key, record]));
    assert.deepEqual(
      tableOf(await this.#look(COMPACTED)),
      tableOf(await source.read(COMPACTED)),
      "each key has its last value",
    );
    const trimmed = await this.#look(TRIMMED);
    for (const [offset, value] of this.#written.get(keyOf(TRIMMED))!) {
      if (!value!.startsWith("plain") || offset < (trimmed[0]?.offset ?? Infinity)) continue;
      const isReported = missed.some(({ firstOffset, lastOffset }) =>
        firstOffset <= offset && offset <= lastOffset
      );
      assert(
        isReported || trimmed.some((one) => one.offset === offset),
        `offset ${offset} is copied or reported`,
      );
    }
    for (const { place, records } of this.#seen) {
      const written = this.#written.get(keyOf(place))!;
      for (const { offset, value } of records) {
        assert(!value?.startsWith("aborted"), `${keyOf(place)} hides the aborted offset ${offset}`);
        assert(
          !written.has(offset) || written.get(offset) === value,
          `${keyOf(place)} keeps offset ${offset}`,
        );
      }
    }
  }

  async #checkWrites(local: Producer): Promise<void> {
    const { target } = this.#lab;
    await storeRecords(local, "plain", [recordOf("idempotent")]);
    const producer = await TransactionalProducer.init(target.client, TRANSACTIONS);
    producer.begin();
    await producer.send("plain", recordOf("transactional"));
    await producer.commit();
    await this.#lab.eventually(async () => {
      const values = (await target.read(PLAIN[0])).slice(-3).map(({ value }) => value);
      assert.deepEqual(values, ["last", "idempotent", "transactional"], "local producers lose no record");
    });
  }
}

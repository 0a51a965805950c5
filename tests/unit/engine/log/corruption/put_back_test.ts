/** Once lost records are back, a log knows of transactions and producers what a log knows that never lost them. */

import assert from "node:assert/strict";
import { Prng } from "../../../../simulator/prng.ts";
import type { OffsetRange } from "../../../../../src/engine/log/offset_range.ts";
import { placeholderFor } from "../../../../../src/engine/log/corruption/placeholder.ts";
import type { RepairBatches } from "../../../../../src/engine/log/corruption/log_repair.ts";
import { offsetPath } from "../../../../../src/engine/log/files/file_names.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { abortedTransactions } from "../../../../../src/engine/log/producers/aborted_transactions.ts";
import { txnMarkerBatch } from "../../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchOf, ManualTime, openTinyLog, readAll } from "../../../../harness/log_world.ts";
import { seeds } from "../../../../harness/sample.ts";

const SEEDS = seeds({ gate: 40, long: 120 });
const BATCHES = 60;
const timestamp = new ManualTime().nowMs;

/** A replica of a history in which each batch has one offset. */
class Replica {
  disk = new CrashDisk();
  log!: PartitionLog;

  static async of(batches: readonly Uint8Array[], segmentBytes: number): Promise<Replica> {
    const replica = new Replica();
    await replica.open({ config: { segmentBytes } });
    for (const bytes of batches) appended(replica.log.appendAsFollower(bytes.slice()));
    await replica.log.flushWithNames();
    await replica.disk.syncDirectory("/");
    await replica.log.flusher.idle();
    return replica;
  }

  async open(options: Parameters<typeof openTinyLog>[1]): Promise<void> {
    this.log = (await openTinyLog(this.disk, { isRepairable: true, ...options })).log;
  }

  async restart(meanwhile = () => {}): Promise<void> {
    assert(await this.log.close());
    meanwhile();
    await this.open({ lastEnd: "closed", recoveryPoint: this.log.logEndOffset });
  }

  /** Repairs the log from `history`, which lacks the offsets of `lost`. */
  async repair(history: readonly Uint8Array[], lost: readonly OffsetRange[] = []): Promise<void> {
    await this.log.repair.fillGaps(({ from }) =>
      Promise.resolve<RepairBatches>(
        isIn(lost, from)
          ? { kind: "lost", to: from + 1 }
          : { kind: "found", to: from + 1, batches: history[from]!, origin: "the test" },
      )
    );
    await this.log.finishRepair();
    await this.log.inventory.save();
    assert.equal(this.log.repair.corruption, null);
  }

  /** Does what a broker does when another replica has lost records again. */
  async want(range: OffsetRange): Promise<void> {
    this.log.repair.onRestored(range);
    await this.log.inventory.save();
  }

  /** Repairs the log, but is killed or loses its power before a disk operation. False if the repair ended first. */
  async dieInRepair(history: readonly Uint8Array[], operations: number, random: Prng): Promise<boolean> {
    const { disk, log: { recoveryPoint } } = this;
    const died = Promise.withResolvers<boolean>();
    const isAllWritten = random.below(2) === 0;
    disk.onOperation = (operation) => {
      if (operation === "read" || operation === "open" || operations-- > 0) return;
      this.disk = isAllWritten ? disk.afterKill() : disk.crash(() => random.below(100) / 100);
      died.resolve(true);
    };
    const repair = this.repair(history).then(() => false, (error) => disk.crashed || Promise.reject(error));
    const isDead = await Promise.race([died.promise, repair]);
    disk.onOperation = () => {};
    if (isDead) await this.open({ recoveryPoint, lastEnd: isAllWritten ? "killed" : "unknown" });
    return isDead;
  }
}

function isIn(ranges: readonly OffsetRange[], offset: number): boolean {
  return ranges.some(({ from, to }) => from <= offset && offset < to);
}

/** Interleaved transactions of four producers, which stop at different times. Some transactions have no records. */
async function historyOf(random: Prng): Promise<Uint8Array[]> {
  const { log } = await openTinyLog(new CrashDisk());
  const producers = [1, 2, 3, 4].map((producerId) => ({ producerId, producerEpoch: 0, baseSequence: 0 }));
  const bumpsEpochs = random.below(2) === 0;
  while (log.logEndOffset < BATCHES) {
    if (producers.length > 1 && random.below(20) === 0) producers.pop();
    const producer = producers[random.below(producers.length)]!;
    const isMarker = random.below(3) === 0;
    if (isMarker && bumpsEpochs) [producer.producerEpoch, producer.baseSequence] = [log.logEndOffset + 1, 0];
    const bytes = isMarker
      ? txnMarkerBatch({ ...producer, coordinatorEpoch: 0, committed: random.below(2) === 0, timestamp })
      : batchOf(["value"], { ...producer, isTransactional: true, timestamp });
    if (!isMarker) producer.baseSequence++;
    appended(log.append(bytes, { leaderEpoch: 0, origin: "coordinator" }));
  }
  return (await readAll(log)).map(({ view }) => view.slice());
}

function withLoss(history: readonly Uint8Array[], lost: readonly OffsetRange[]): Uint8Array[] {
  return history.map((bytes, from) => isIn(lost, from) ? placeholderFor({ from, to: from + 1 }, 0) : bytes);
}

/** What decides the responses to read_committed consumers and to producers. */
function knowledgeOf(log: PartitionLog) {
  log.highWatermark = log.logEndOffset;
  const aborted = Array.from(
    { length: log.logEndOffset },
    (_, offset) =>
      abortedTransactions(log, offset, { endOffset: offset + 1 })
        .map(({ producerId, firstOffset }) => `${producerId} from ${firstOffset}`).join(),
  );
  const producers = [...log.producers.entries()].map((one) =>
    [one.producerId, one.producerEpoch, one.lastSequence, one.currentTxnFirstOffset].join()
  );
  return { aborted, producers: producers.sort(), lastStableOffset: log.lastStableOffset };
}

/** Also compares after a restart, and after truncations, which load the earlier snapshots. */
async function assertKnows(replica: Replica, history: readonly Uint8Array[]): Promise<void> {
  const { log: whole } = await Replica.of(history, 1000);
  assert.deepEqual(knowledgeOf(replica.log), knowledgeOf(whole));
  await replica.restart();
  for (let offset = BATCHES; offset > 0; offset -= 7) {
    for (const log of [replica.log, whole]) await log.truncateTo(offset);
    assert.deepEqual(knowledgeOf(replica.log), knowledgeOf(whole));
  }
}

function property(name: string, check: (history: Uint8Array[], random: Prng) => Promise<void>): void {
  Deno.test(name, async () => {
    for (const seed of SEEDS) {
      const random = new Prng(seed);
      await check(await historyOf(random), random).catch((cause) => {
        throw new Error(`seed ${seed} fails`, { cause });
      });
    }
  });
}

/** A replica that has copied placeholders for two ranges, which are returned in random order. */
async function copyOfLoss(history: readonly Uint8Array[], random: Prng) {
  const lost = [random.below(20), 26 + random.below(28)]
    .map((from) => ({ from, to: from + 1 + random.below(6) }));
  const replica = await Replica.of(withLoss(history, lost), [300, 1000, 3000][random.below(3)]!);
  if (random.below(2) === 0) await replica.restart();
  return { replica, lost: random.below(2) === 0 ? lost : lost.toReversed() };
}

property(
  "a replica that copied placeholders gets the records, one loss after the other",
  async (history, random) => {
    const { replica, lost } = await copyOfLoss(history, random);
    for (const range of lost) {
      await replica.want(range);
      await replica.repair(history);
      // An earlier loss that remains does not keep the later records from counting.
      if (range !== lost[0] || range.from < lost[1]!.from) continue;
      const { log } = await Replica.of(withLoss(history, [lost[1]!]), 1000);
      assert.deepEqual(knowledgeOf(replica.log), knowledgeOf(log));
    }
    await assertKnows(replica, history);
  },
);

property(
  "a replica that dies while it gets lost records finishes after its start",
  async (history, random) => {
    const { replica, lost } = await copyOfLoss(history, random);
    for (const range of lost) await replica.want(range);
    for (let operations = random.below(30); await replica.dieInRepair(history, operations, random);) {
      operations += 1 + random.below(4);
    }
    if (random.below(2) === 0) {
      replica.disk = replica.disk.afterKill();
      await replica.open({ recoveryPoint: replica.log.recoveryPoint, lastEnd: "killed" });
    }
    await assertKnows(replica, history);
  },
);

/** A replica that had the whole history, and has lost the files of two segments. */
async function withLostFiles(history: readonly Uint8Array[], random: Prng, suffixes: readonly string[]) {
  const replica = await Replica.of(history, 400);
  const { log, disk } = replica;
  const first = random.below(5);
  const files = [first, first + 1 + random.below(3)].map((at) => {
    const segment = log.segments.list[at]!;
    const path = segment.path(".log");
    return { from: segment.baseOffset, to: log.endOf(segment), path, bytes: disk.readFile(path).slice() };
  });
  await replica.restart(() => {
    for (const { path } of files) disk.remove(path);
    for (const { baseOffset } of log.segments.list) {
      for (const suffix of suffixes) disk.remove(offsetPath(log.directory, baseOffset, suffix));
    }
    if (suffixes.length > 0) disk.remove(offsetPath(log.directory, BATCHES, ".snapshot"));
  });
  await replica.repair(history, files);
  const putBack = async ({ path, bytes }: typeof files[number]) => {
    await replica.restart(() => {
      const file = disk.open(path);
      file.truncate(0);
      file.write(bytes, 0);
      file.close();
    });
    await replica.repair(history, files);
  };
  return { replica, files, putBack };
}

property(
  "segments are put back into a log that had lost its snapshots and indexes too",
  async (history, random) => {
    const { replica, files, putBack } = await withLostFiles(history, random, [".snapshot", ".txnindex"]);
    for (const file of files) await putBack(file);
    await assertKnows(replica, history);
  },
);

property("a log keeps what it knew of the segments that are still lost", async (history, random) => {
  const { replica, files, putBack } = await withLostFiles(history, random, []);
  const whole = knowledgeOf((await Replica.of(history, 1000)).log);
  for (const file of random.below(2) === 0 ? files : files.toReversed()) {
    assert.deepEqual(knowledgeOf(replica.log), whole);
    await putBack(file);
  }
  await assertKnows(replica, history);
});

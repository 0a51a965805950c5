/**
 * The tier of one partition on a store that fails in all its ways, while leaders take turns, some of whom do not know
 * yet that they are deposed: without brokers a seed takes a moment.
 */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import type { NodeId, Uuid } from "../../src/common/core/ids.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { Prng } from "../simulator/prng.ts";
import type { PartitionLog } from "../../src/engine/log/partition_log.ts";
import { RetentionClock } from "../../src/engine/log/retention/retention_clock.ts";
import { StoredRanges } from "../simulator/checks/deletion/stored_ranges.ts";
import { storeKinds } from "../simulator/faults/fault_kinds.ts";
import { troubleStore } from "../simulator/faults/store_faults.ts";
import { Life } from "../simulator/life.ts";
import { MachineClock, MachineTimers } from "../simulator/machine_time.ts";
import { Scheduler } from "../simulator/scheduler.ts";
import { Bucket } from "../simulator/store/bucket.ts";
import { Transcript } from "../simulator/transcript.ts";
import { StoreError } from "../../src/engine/tier/store/object_store.ts";
import { PartitionTier } from "../../src/engine/tier/partition_tier.ts";
import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import { StoreScheduler } from "../../src/engine/tier/store_scheduler.ts";
import { ReadMemory } from "../../src/engine/tier/read/read_memory.ts";
import { soleWriter } from "../harness/store_permissions.ts";
import { fillLog, logOf, readStored } from "../harness/tier_world.ts";

const SEEDS = Number(Deno.env.get("SLUICE_STORE_SEEDS") ?? 3);
const FROM = Number(Deno.env.get("SLUICE_STORE_FROM") ?? 1);
const TERMS = 8;
const TIMES = { copyMs: 10_000, sweepMs: 20_000, listingMs: 6_000 };
/** Whoever is deposed knows it after this long. */
const LEASE_US = 300_000;
const partition = { topic: "orders", topicId: "lZ6vvmajTWKDBUTV6SQAtQ" as Uuid, index: 0 };

/** Two replicas of a partition, whose segments end at other offsets, and the store. */
class StoreWorld {
  readonly scheduler = new Scheduler(realHost, new Transcript());
  readonly prng: Prng;
  readonly bucket: Bucket;
  readonly #ranges: StoredRanges;
  readonly #logs: readonly PartitionLog[];
  #epoch = 0;
  /** Below it all was deleted on demand, perhaps. */
  #askedBelow = 0;

  constructor(seed: number, logs: readonly PartitionLog[]) {
    this.prng = new Prng(seed);
    this.#logs = logs;
    this.bucket = new Bucket(this.scheduler, this.prng.fork());
    this.#ranges = new StoredRanges(this.bucket);
  }

  /** Leads the partition for some seconds, and then somebody else may. */
  async lead(seconds: number): Promise<PartitionTier> {
    const epoch = ++this.#epoch;
    const log = this.prng.pick(this.#logs);
    let deposedUs = Infinity;
    const tier = this.#tierOf(log, () => this.scheduler.nowUs < deposedUs);
    const untilUs = this.scheduler.nowUs + seconds * 1e6;
    while (this.scheduler.nowUs < untilUs) {
      if (this.prng.chance(0.5)) { for (const each of this.#logs) fillLog(each, 1, epoch); }
      await this.#pass(this.prng.below(500_000), this.#turn(tier));
      this.#giveUp(log);
    }
    deposedUs = this.scheduler.nowUs + LEASE_US;
    this.scheduler.after(LEASE_US, "deposed", null, () => tier.close());
    return tier;
  }

  async #turn(tier: PartitionTier): Promise<void> {
    await ignoringTrouble(tier.work());
    if (!this.prng.chance(0.05) || !tier.isLoaded || tier.endOffset < 0) return;
    const offset = this.prng.below(tier.endOffset + 1);
    this.#askedBelow = Math.max(this.#askedBelow, offset);
    await ignoringTrouble(tier.raiseStart(offset));
  }

  /** The disks give up what the leader's may. */
  #giveUp({ copiedTo }: PartitionLog): void {
    for (const log of this.#logs) log.raiseLogStartOffset(copiedTo);
    const { logStartOffset } = this.#logs[0]!;
    const end = this.#ranges.endFrom(partition, this.#askedBelow);
    assert.ok(end >= logStartOffset, `a disk begins at ${logStartOffset}, stored is up to ${end}`);
  }

  /** Lets time pass until a task is done, and so many microseconds more. */
  async #pass(us: number, task: Promise<unknown>): Promise<void> {
    let isDone = false;
    const done = task.finally(() => isDone = true);
    await Promise.all([done, this.scheduler.run(this.scheduler.nowUs + 600e6, () => isDone)]);
    assert.ok(isDone, "it comes to an end");
    await this.scheduler.run(this.scheduler.nowUs + us);
  }

  #tierOf(log: PartitionLog, isLeader: () => boolean): PartitionTier {
    const life = new Life("leader");
    const clock = new MachineClock(this.scheduler, { driftPpm: 0, wallMs: 0, monotonicMs: 0 });
    const platform = { clock, timers: new MachineTimers(this.scheduler, clock, life), random: this.prng };
    const scheduler = new StoreScheduler(new BrokerConfig());
    const limits = { scheduler, waiting: () => 100, isThrottled: () => false };
    const store = this.bucket.clientOf(life);
    return new PartitionTier(
      {
        store,
        cachedStore: store,
        permissions: soleWriter(),
        isFollowing: false,
        isEncoding: false,
        times: TIMES,
        platform,
        logger: silentLogger,
        memory: new ReadMemory(platform, limits),
        scheduler,
        brokerId: 1 as NodeId,
        throttleUpload: () => Promise.resolve(),
        retentionClock: new RetentionClock(clock),
      },
      partition,
      { log, isLeader, doubt: () => null, isNew: false, mayBeLost: false, onReadFinished() {}, onStale() {} },
    );
  }

  /** All that was not deleted is read, and nothing else is left. */
  async check(): Promise<void> {
    this.bucket.heal();
    const tier = await this.lead(3 * TIMES.sweepMs / 1000);
    const { logStartOffset } = this.#logs[0]!;
    assert.ok(tier.startOffset <= this.#askedBelow, `the partition begins at ${tier.startOffset}`);
    let found: readonly number[] = [];
    await this.#pass(0, readStored(tier, tier.startOffset, logStartOffset).then((all) => found = all));
    const wanted = Array.from(
      { length: logStartOffset - tier.startOffset },
      (_, at) => tier.startOffset + at,
    );
    assert.deepEqual(found, wanted);
    const names = [...this.bucket.objects.keys()].filter((key) => !/(log-start|summary.json)$/.test(key));
    const manifests = names.filter((key) => key.endsWith(".rsm-manifest"));
    assert.equal(names.length, 3 * manifests.length, names.join("\n"));
  }
}

async function ignoringTrouble(task: Promise<unknown>): Promise<void> {
  await task.catch((error) => assert.ok(error instanceof StoreError, String(error?.stack ?? error)));
}

Deno.test("tier: injected object storage faults and leader changes lose no records and leave no orphaned objects", async () => {
  for (let seed = FROM; seed < FROM + SEEDS; seed++) {
    const logs = [await logOf(0), await logOf(0, { segmentBytes: 900 })];
    const world = new StoreWorld(seed, logs);
    const injector = {
      later: (ms: number, task: () => void) => void world.scheduler.after(ms * 1000, "fault", null, task),
    };
    try {
      for (let term = 0; term < TERMS; term++) {
        troubleStore(world.bucket, world.prng.pick(storeKinds), { injector, prng: world.prng });
        await world.lead(world.prng.pick([1, 5, 15]));
      }
      await world.check();
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
});

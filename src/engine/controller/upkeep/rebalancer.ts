/**
 * Balances replicas across brokers (`rebalance.mode`). Replicas move to a new broker, or away from an unregistered
 * broker. The mode "join" plans only after such an event, and "always" also plans periodically. The plan is kept only
 * in this controller's memory.
 *
 * The task waits until the set of brokers is stable. It then makes one plan with `balanceSteps`, as `sluice cluster
 * balance --plan` does, and runs a limited number of moves at a time.
 *
 * Repair comes before balance. The replicas of a broker that has been down for long are rebuilt on the others, and a
 * partition with a replica out of sync is not balanced until it is whole again.
 *
 * Each move is an ordinary reassignment (KIP-455): ListPartitionReassignments shows it, and it can be cancelled. A move
 * to a broker whose defaults or disks would delete records is left out, with a warning.
 */

import {
  addLog,
  type BrokerDisks,
  diskLoss,
  hasDiskLimit,
  TOPIC_PERCENT,
} from "../../../common/config/changes/disk_losses.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { directoryOf } from "../../../common/metadata/directories.ts";
import {
  aliveBrokerIds,
  brokerConfigs,
  isAlive,
  type MetadataImage,
  type PartitionImage,
  topicConfigs,
} from "../../../common/metadata/image.ts";
import { replicaPlaces } from "../../../common/metadata/machines.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { addedReplicas, balanceSteps, type PartitionMove } from "../../../common/placement/balance_plan.ts";
import type { ControllerContext, Plan, PlanPoint } from "../context.ts";
import { ClusterView } from "../partitions/cluster_view.ts";
import { cancelReassignment, isReassigning, partitionChange } from "../partitions/partition_change.ts";
import {
  balanceInput,
  hasFinishedMove,
  isDegraded,
  lossesOfMove,
  moveRecord,
  targetsOf,
} from "./balance_view.ts";
import type { UpkeepTask } from "./task.ts";

/** How often a new rebalance plan is computed if `rebalance.mode=always`, in milliseconds. */
const CHECK_MS = 300_000;
/** The pause between a finished move and the next one. */
const PAUSE_MS = 100;
/** How long to wait for the partition loads: slightly more than one heartbeat interval. */
const LOADS_TIMEOUT_MS = 3_000;
/**
 * The maximum number of moves that one metadata write starts. This matters for moves that only reorder a partition's
 * replicas: they copy no data, so `rebalance.max.concurrent.moves` does not apply to them.
 */
const MAX_MOVES_PER_WRITE = 1_000;

/** What a plan is for. */
interface Goal {
  /** The brokers whose replicas are rebuilt on the others. */
  readonly replaced: readonly NodeId[];
  readonly balances: boolean;
}

export class Rebalancer implements UpkeepTask {
  readonly #controller: ControllerContext;
  readonly #newBrokers: NewBrokers;
  readonly #downBrokers: DownBrokers;
  /** Whether a new plan is needed. */
  #needsPlan = false;
  /** Whether the last plan has left out partitions, because they had replicas out of sync. */
  #awaitsRepair = false;
  /** Whether the brokers were already asked to report partition sizes and traffic for the next plan. */
  #hasRequestedLoads = false;
  /** The remaining moves of the plan; null when there is no plan. */
  #plan: PartitionMove[] | null = null;
  /** The warnings about the current plan, so that each is logged once and not for every partition. */
  readonly #warnings: WarningLimiter;

  constructor(controller: ControllerContext, newBrokers: NewBrokers) {
    this.#newBrokers = newBrokers;
    this.#downBrokers = new DownBrokers(controller);
    this.#controller = controller;
    this.#warnings = new WarningLimiter({ clock: controller.platform.clock, logger: controller.logger });
  }

  get firstMs(): number {
    return this.#controller.config.get("rebalance.delay.ms");
  }

  intervalMs(): number {
    return this.#mode(this.#controller.quorum.image) === "always" ? CHECK_MS : Infinity;
  }

  onChange(change: MetadataChange, image: MetadataImage, before: MetadataImage): number | null {
    const hasReturned = change.brokers.size > 0 && this.#downBrokers.update(image);
    if (this.#mode(image) === "off") return null;
    if (hasReturned) this.#needsPlan = true;
    for (const id of change.brokers) {
      const hasLeft = before.brokers.has(id) && !image.brokers.has(id);
      if (hasLeft || this.#newBrokers.justJoined.has(id)) this.#needsPlan = true;
    }
    if (change.brokers.size > 0 && (this.#needsPlan || this.#plan !== null)) {
      // Discards the current plan, because the brokers have changed since it was made.
      if (this.#plan !== null) this.#needsPlan = true;
      this.#plan = null;
      this.#requestLoads(image);
      return this.firstMs;
    }
    if (this.#plan !== null) return hasFinishedMove(change) ? PAUSE_MS : null;
    const isReconfigured = change.configs.some(({ type, name }) =>
      type === ConfigResourceType.BROKER && name === ""
    );
    const mayBeRepaired = this.#awaitsRepair && change.topics.size > 0;
    return change.brokers.size > 0 || isReconfigured || mayBeRepaired || hasFinishedMove(change)
      ? this.firstMs
      : null;
  }

  async run(): Promise<number | null> {
    const { image } = this.#controller.quorum;
    const mode = this.#mode(image);
    if (mode === "off") {
      this.#plan = null;
      return null;
    }
    const down = this.#downBrokers.next(image);
    const replaced = down?.inMs === 0 ? down.ids : [];
    const balances = mode === "always" || this.#hasMembershipChanged();
    const hasWork = this.#plan !== null || balances || replaced.length > 0;
    const againMs = hasWork ? await this.#advance({ replaced, balances }) : null;
    // A replacement that found no room or no broker is tried again.
    return down === null ? againMs : Math.min(againMs ?? Infinity, down.inMs || CHECK_MS);
  }

  /** Takes the next step of planning or of the plan. Returns the delay until the step after it. */
  async #advance(goal: Goal): Promise<number | null> {
    if (this.#plan === null && !this.#hasRequestedLoads) {
      this.#requestLoads(this.#controller.quorum.image);
      return LOADS_TIMEOUT_MS;
    }
    if (this.#plan === null) {
      if (!this.#hasHeardAll()) return LOADS_TIMEOUT_MS;
      await this.#controller.write((at) => this.#planSteps(at, goal), { what: "rebalancer" });
    }
    const plan = this.#plan;
    // There is no plan if this controller is no longer active, or if the set of brokers has changed since planning. A
    // change of the brokers schedules a new run by itself.
    if (plan === null) return null;
    const planned = plan.length;
    if (planned > 0) {
      await this.#controller.write((at) => ({ records: this.#nextMoves(at, plan), result: null }));
    }
    if (this.#plan?.length === 0) this.#plan = null;
    // A full write may have only reordered replicas. Then no reassignment finishes, which would schedule the next run.
    return this.#plan !== null && planned - plan.length >= MAX_MOVES_PER_WRITE ? PAUSE_MS : null;
  }

  *#planSteps({ view }: PlanPoint, { replaced, balances }: Goal): Generator<void, Plan<null>> {
    const { loads, logger } = this.#controller;
    const input = yield* balanceInput(view, { loads, replaced });
    const isReplacement = ({ from, to }: PartitionMove) =>
      replaced.some((id) => from.includes(id) && !to.includes(id));
    const moves = yield* balanceSteps(input);
    const replacements = moves.filter(isReplacement);
    const wanted = [...replacements, ...balances ? moves.filter((move) => !isReplacement(move)) : []];
    if (balances) this.#awaitsRepair = input.partitions.some((one) => one.isDegraded);
    this.#warnings.reset();
    const limits = new DiskLimits(view.image, this.#controller);
    const plan: PartitionMove[] = [];
    for (const move of wanted) {
      const losses = limits.admit(move);
      if (losses.length === 0) plan.push(move);
      else this.#warnOfLosses(move, losses, "raise that limit or add disk space");
      yield;
    }
    loads.clear();
    this.#hasRequestedLoads = false;
    if (balances) this.#needsPlan = false;
    this.#plan = plan;
    const copies = plan.flatMap(addedReplicas).length;
    if (plan.some(isReplacement)) {
      logger.warn("rebuilding the replicas of a broker that has been down for too long", {
        broker: replaced.join(),
        partitions: plan.filter(isReplacement).length,
      });
    } else if (plan.length > 0) {
      logger.info("reassigning partitions to rebalance the brokers", { partitions: plan.length, copies });
    }
    return { records: cancelMovesTo(view, replaced), result: null };
  }

  /**
   * Asks all unfenced brokers to report partition sizes and traffic. Reports that arrive too late are not used in the
   * plan.
   */
  #requestLoads(image: MetadataImage): void {
    this.#hasRequestedLoads = true;
    this.#controller.loads.ask(aliveBrokerIds(image));
  }

  /** Whether all unfenced brokers have sent a heartbeat. Until then, a new controller cannot check a move for losses. */
  #hasHeardAll(): boolean {
    const { quorum, topicDefaults } = this.#controller;
    return aliveBrokerIds(quorum.image).every((id) => topicDefaults.has(id));
  }

  /** Takes the next moves from `plan` and returns their records, within `rebalance.max.concurrent.moves`. */
  #nextMoves({ view, image }: PlanPoint, plan: PartitionMove[]): MetadataRecordDraft[] {
    const running = partitionsOf(image).filter(isReassigning).length;
    let free = this.#controller.config.get("rebalance.max.concurrent.moves") - running;
    const records: MetadataRecordDraft[] = [];
    const later: PartitionMove[] = [];
    for (const move of plan.splice(0)) {
      const copies = addedReplicas(move).length > 0;
      if ((copies && free <= 0) || records.length >= MAX_MOVES_PER_WRITE) {
        later.push(move);
        continue;
      }
      if (takesGoodReplica(move, image)) {
        this.#awaitsRepair = true;
        continue;
      }
      const record = moveRecord(view, move);
      if (record === null || this.#losesRecords(move, image)) continue;
      records.push(record);
      if (copies) free--;
    }
    plan.push(...later);
    return records;
  }

  /** Whether a move would delete records. Warns if it would, or if that is unknown. */
  #losesRecords(move: PartitionMove, image: MetadataImage): boolean {
    const losses = lossesOfMove(move, image, this.#controller.topicDefaults);
    if (losses === null) {
      this.#warnOnce(
        "not checked: whether reassignments delete records; a broker does not report its retention",
        {},
      );
      return false;
    }
    if (losses.length > 0) this.#warnOfLosses(move, losses, "set that config on the topic");
    return losses.length > 0;
  }

  #warnOfLosses({ topic }: PartitionMove, losses: readonly string[], remedy: string): void {
    this.#warnOnce("partitions are not moved, because their new broker would delete records", {
      topic,
      reason: losses.join("; "),
      advice: `${remedy}, and run "sluice cluster balance"`,
    });
  }

  #warnOnce(message: string, fields: Readonly<Record<string, string>>): void {
    this.#warnings.warn(message, fields, { key: JSON.stringify([message, fields]) });
  }

  /**
   * Whether a broker has joined or left the cluster, and not all partitions were balanced since. This controller may
   * have missed the event because it was not active yet. So it looks for two signs in the metadata:
   * - A new broker has no replicas yet.
   * - An unregistered broker that still has replicas has left.
   */
  #hasMembershipChanged(): boolean {
    if (this.#needsPlan) return true;
    const { image } = this.#controller.quorum;
    if (this.#awaitsRepair) return !partitionsOf(image).some(isDegraded);
    const view = new ClusterView(image, this.#controller.config);
    const used = new Set(partitionsOf(image).flatMap(({ replicas }) => replicas));
    if ([...used].some((id) => !image.brokers.has(id))) return true;
    const receivers = [...image.brokers.values()].filter((broker) => view.mayReceive(broker));
    return receivers.some(({ id }) => !used.has(id) && this.#newBrokers.awaitingShare.has(id));
  }

  #mode(image: MetadataImage): string {
    return brokerConfigs(image).get("rebalance.mode") ?? this.#controller.config.get("rebalance.mode");
  }
}

/** Whether a move takes an in-sync replica from a partition that has lost another one since the plan. */
function takesGoodReplica({ topic, index, to }: PartitionMove, { topics }: MetadataImage): boolean {
  const partition = topics.byName.get(topic)?.partitions[index];
  return partition !== undefined && isDegraded(partition) && partition.isr.some((id) => !to.includes(id));
}

/** The records that cancel the reassignments which cannot finish, because they add a replica on one of `brokers`. */
function cancelMovesTo(view: ClusterView, brokers: readonly NodeId[]): MetadataRecordDraft[] {
  if (brokers.length === 0) return [];
  return view.changes((partition, topic, index) => {
    if (!partition.addingReplicas.some((id) => brokers.includes(id))) return null;
    const target = cancelReassignment(partition);
    return target.isr?.length === 0 ? null : partitionChange(partition, target, view.partition(topic, index));
  });
}

function partitionsOf({ topics }: MetadataImage): PartitionImage[] {
  return [...topics.byId.values()].flatMap(({ partitions }) => partitions);
}

/**
 * Tracks the brokers that have joined a cluster that already had partitions, so that the rebalancer assigns replicas to
 * them. A broker has joined when it is first unfenced. A broker that joined before any topic existed does not count,
 * and neither does a broker that restarts without replicas.
 *
 * Standby controllers track them too, so that a controller failover does not lose a join.
 */
export class NewBrokers {
  /** The brokers that have joined with the last change of the metadata. */
  readonly justJoined = new Set<NodeId>();
  /** The brokers that have had no replica since they joined, although there were enough partitions for all. */
  readonly awaitingShare = new Set<NodeId>();
  /** The brokers that have registered for the first time, until they are unfenced. */
  readonly #starting = new Set<NodeId>();

  onChange(change: MetadataChange, image: MetadataImage, before: MetadataImage): void {
    this.justJoined.clear();
    for (const id of change.brokers) {
      if (!before.brokers.has(id)) this.#starting.add(id);
      if (!isAlive(image, id) || !this.#starting.delete(id)) continue;
      const count = sum([...before.topics.byId.values()].map(({ partitions }) => partitions.length));
      if (count > 0) this.justJoined.add(id);
      if (count >= image.brokers.size) this.awaitingShare.add(id);
    }
    if (this.awaitingShare.size === 0) return;
    for (const { after, partitions } of change.topics.values()) {
      for (const index of partitions) {
        for (const id of after?.partitions[index]?.replicas ?? []) this.awaitingShare.delete(id);
      }
    }
  }
}

// Decides when the replicas of a broker that is down are rebuilt on the others (`rebalance.replace.after.ms`). The time
// counts from when this controller first saw the broker down, so a restart of the controllers only delays it.

const REPLACE_AFTER = "rebalance.replace.after.ms";

class DownBrokers {
  readonly #controller: ControllerContext;
  readonly #downSinceMs = new Map<NodeId, number>();

  constructor(controller: ControllerContext) {
    this.#controller = controller;
  }

  /** Called on every controller after brokers have changed. Returns whether a broker is back after the full time. */
  update(image: MetadataImage): boolean {
    const nowMs = this.#controller.platform.clock.monotonicMs();
    let hasReturned = false;
    for (const [id, sinceMs] of this.#downSinceMs) {
      if (image.brokers.get(id)?.fenced === true) continue;
      this.#downSinceMs.delete(id);
      if (nowMs - sinceMs >= this.#afterMs(image)) hasReturned = true;
    }
    for (const { id, fenced } of image.brokers.values()) {
      if (fenced && !this.#downSinceMs.has(id)) this.#downSinceMs.set(id, nowMs);
    }
    return hasReturned;
  }

  /**
   * Returns the brokers to replace, and the milliseconds until that is due. Returns null if no broker with replicas is
   * down, or if several machines are: that is more likely a broken network or a power cut than lost disks.
   */
  next(image: MetadataImage): { readonly ids: readonly NodeId[]; readonly inMs: number } | null {
    const { config, platform: { clock } } = this.#controller;
    this.update(image);
    if (this.#downSinceMs.size === 0) return null;
    const used = new Set<NodeId>();
    for (const { partitions } of image.topics.byId.values()) {
      for (const { replicas } of partitions) for (const id of replicas) used.add(id);
    }
    const ids = [...this.#downSinceMs.keys()].filter((id) => used.has(id));
    if (replicaPlaces(ids.map((id) => image.brokers.get(id)!), config.values) !== 1) return null;
    const sinceMs = Math.max(...ids.map((id) => this.#downSinceMs.get(id)!));
    return { ids, inMs: Math.max(0, sinceMs + this.#afterMs(image) - clock.monotonicMs()) };
  }

  #afterMs(image: MetadataImage): number {
    return Number(brokerConfigs(image).get(REPLACE_AFTER) ?? this.#controller.config.get(REPLACE_AFTER));
  }
}

// Checks the rebalancer's planned reassignments for data loss. A topic's retention may be limited to a percentage of
// the disk, so a broker with a smaller disk may delete records that the current broker keeps.

type Reports = Pick<ControllerContext, "loads" | "topicDefaults">;

/** Simulates the disk usage of the brokers while the reassignments of one plan are added. */
class DiskLimits {
  readonly #image: MetadataImage;
  readonly #reports: Reports;
  readonly #brokers = new Map<number, BrokerDisks>();

  constructor(image: MetadataImage, reports: Reports) {
    this.#image = image;
    this.#reports = reports;
  }

  /**
   * Returns the reasons why a reassignment would delete records. If there is none, adds the partition to the simulated
   * usage of its new brokers, which later calls see.
   */
  admit(move: PartitionMove): string[] {
    const { topic, index } = move;
    const topicId = this.#image.topics.byName.get(topic)!.id;
    const load = this.#reports.loads.of(topicId, index);
    const log = { name: `${topic}-${index}`, topic, sizeBytes: load?.sizeBytes ?? 0 };
    const limited = targetsOf(move).filter((id) => hasDiskLimit(this.#broker(id), topic));
    const losses = limited.flatMap((id) => {
      const loss = load === undefined || this.#broker(id).disks.length === 0
        ? "the topic is limited to a percentage of the disk, and the size of the disk or of a partition is unknown"
        : diskLoss(this.#broker(id), log);
      return loss === null ? [] : `on broker ${id}, ${loss}`;
    });
    if (losses.length === 0) limited.forEach((id) => addLog(this.#broker(id), log));
    return losses;
  }

  #broker(id: number): BrokerDisks {
    if (!this.#brokers.has(id)) this.#brokers.set(id, this.#read(id as NodeId));
    return this.#brokers.get(id)!;
  }

  /** Each replica counts with the size that its leader has reported. */
  #read(id: NodeId): BrokerDisks {
    const image = this.#image;
    const { loads, topicDefaults } = this.#reports;
    const defaults = new Map(topicDefaults.get(id)?.map(({ name, value }) => [name, value]));
    const disks = loads.disksOf(id).map(({ directoryId, totalBytes }) => ({
      id: directoryId,
      totalBytes,
      isCordoned: image.brokers.get(id)?.cordonedLogDirs.includes(directoryId) === true,
      logs: new Map(),
    }));
    const broker: BrokerDisks = {
      percent: Number(defaults.get(TOPIC_PERCENT) ?? -1),
      disks,
      configOf: (topic, name) => topicConfigs(image, topic).get(name) ?? defaults.get(name),
    };
    for (const { id: topicId, name: topic, partitions } of image.topics.byName.values()) {
      if (!hasDiskLimit(broker, topic)) continue;
      for (const [index, partition] of partitions.entries()) {
        if (!partition.replicas.includes(id)) continue;
        const log = { name: `${topic}-${index}`, topic, sizeBytes: loads.of(topicId, index)?.sizeBytes ?? 0 };
        addLog(broker, log, disks.find((disk) => disk.id === directoryOf(partition, id))?.id);
      }
    }
    return broker;
  }
}

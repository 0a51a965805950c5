/**
 * Balances replicas across brokers (`rebalance.mode`). Replicas move to a new broker, or away from an unregistered
 * broker. The mode "join" plans only after such an event, and "always" also plans periodically. The plan is kept only
 * in this controller's memory.
 *
 * The task waits until the set of brokers is stable. It then makes one plan with `balanceSteps`, as `sluice cluster
 * balance --plan` does, and runs a limited number of moves at a time.
 *
 * Each move is an ordinary reassignment (KIP-455): ListPartitionReassignments shows it, and it can be cancelled. A move
 * to a broker whose defaults or disks would delete records is left out, with a warning.
 */

import { addedReplicas, balanceSteps, type PartitionMove } from "../../placement/balance_plan.ts";
import { WarningLimiter } from "../../core/warning_limiter.ts";
import type { MetadataChange } from "../../metadata/change.ts";
import {
  aliveBrokerIds,
  brokerConfigs,
  type MetadataImage,
  type PartitionImage,
} from "../../metadata/image.ts";
import type { MetadataRecordDraft } from "../../metadata/record_codec.ts";
import { ClusterView } from "../partitions/cluster_view.ts";
import { type ControllerContext, NOTHING, type Plan, type PlanPoint } from "../context.ts";
import { isReassigning } from "../partitions/reassignment.ts";
import { balanceInput, hasFinishedMove, moveRecord } from "./balance_view.ts";
import { DiskLimits } from "./disk_limits.ts";
import { lossesOfMove } from "./move_loss.ts";
import type { UpkeepTask } from "./task.ts";
import type { NewBrokers } from "./new_brokers.ts";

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

export class Rebalancer implements UpkeepTask {
  readonly #controller: ControllerContext;
  readonly #newBrokers: NewBrokers;
  /** Whether a new plan is needed. */
  #needsPlan = false;
  /** Whether the brokers were already asked to report partition sizes and traffic for the next plan. */
  #hasRequestedLoads = false;
  /** The remaining moves of the plan; null when there is no plan. */
  #plan: PartitionMove[] | null = null;
  /** The warnings about the current plan, so that each is logged once and not for every partition. */
  readonly #warnings: WarningLimiter;

  constructor(controller: ControllerContext, newBrokers: NewBrokers) {
    this.#newBrokers = newBrokers;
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
    if (this.#mode(image) === "off") return null;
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
    return this.#plan !== null && hasFinishedMove(change) ? PAUSE_MS : null;
  }

  async run(): Promise<number | null> {
    const mode = this.#mode(this.#controller.quorum.image);
    if (mode === "off") this.#plan = null;
    if (mode === "off" || (mode === "join" && this.#plan === null && !this.#hasMembershipChanged())) {
      return null;
    }
    if (this.#plan === null && !this.#hasRequestedLoads) {
      this.#requestLoads(this.#controller.quorum.image);
      return LOADS_TIMEOUT_MS;
    }
    if (this.#plan === null) {
      if (!this.#hasHeardAll()) return LOADS_TIMEOUT_MS;
      await this.#controller.write((at) => this.#planSteps(at), { what: "rebalancer" });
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

  *#planSteps({ view }: PlanPoint): Generator<void, Plan<null>> {
    const { loads, logger } = this.#controller;
    const wanted = yield* balanceSteps(yield* balanceInput(view, loads));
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
    this.#needsPlan = false;
    this.#plan = plan;
    const copies = plan.flatMap(addedReplicas).length;
    if (plan.length > 0) {
      logger.info("reassigning partitions to rebalance the brokers", { partitions: plan.length, copies });
    }
    return NOTHING;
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
   * Whether a broker has joined or left the cluster. This controller may have missed the event because it was not
   * active yet. So it looks for two signs in the metadata:
   * - A new broker has no replicas yet.
   * - An unregistered broker that still has replicas has left.
   */
  #hasMembershipChanged(): boolean {
    if (this.#needsPlan) return true;
    const { image } = this.#controller.quorum;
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

function partitionsOf({ topics }: MetadataImage): PartitionImage[] {
  return [...topics.byId.values()].flatMap(({ partitions }) => partitions);
}

/**
 * Adds replicas to topics when the cluster grows or a broker returns.
 *
 * An internal topic, or a topic for which nobody has named a replication factor, is created with at most as many
 * replicas as there are machines. So a cluster that starts with one broker has a single replica of
 * `__consumer_offsets`. Without more replicas, losing that broker would lose all groups. A topic
 * also gets back the replicas that "sluice cluster recover" has dropped.
 *
 * The active controller runs this task shortly after its activation, after an internal topic is created, after a broker is
 * unfenced, and after a reassignment. It starts ordinary reassignments, and keeps the automatic `min.insync.replicas`
 * in step with the replicas that topics have.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { isAlive, type MetadataImage, type TopicImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import {
  AUTOMATIC_REPLICAS,
  hasMark,
  markRecords,
  markValue,
} from "../../../common/metadata/replication_marks.ts";
import {
  APPLICATION_LOGS_TOPIC,
  APPLICATIONS_TOPIC,
} from "../../../common/protocol/records/stream_applications.ts";
import { type PartitionMove, planReplicaCounts } from "../../../common/placement/balance_plan.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { settledReplicas } from "../partitions/replication_defaults.ts";
import { topicSettingRecords } from "../config_changes.ts";
import type { ControllerContext, Plan } from "../context.ts";
import { balanceInput, hasFinishedMove, lossesOfMove, moveRecord, targetReplicas } from "./balance_view.ts";
import type { UpkeepTask } from "./task.ts";

const REPLICATION_CONFIGS = {
  "__consumer_offsets": "offsets.topic.replication.factor",
  "__transaction_state": "transaction.state.log.replication.factor",
  "__share_group_state": "share.coordinator.state.topic.replication.factor",
  "_schemas": "schema.registry.topic.replication.factor",
  [APPLICATIONS_TOPIC]: "offsets.topic.replication.factor",
  [APPLICATION_LOGS_TOPIC]: "offsets.topic.replication.factor",
} as const;

/** The delay before replicas are added, so that brokers that start together have all registered. */
const QUIET_MS = 2_000;

/** The delay after a reassignment, and between two writes that each have about `MAX_RECORDS_PER_WRITE` records. */
const PAUSE_MS = 100;
const MAX_RECORDS_PER_WRITE = 1_000;

export class ReplicaGrowth implements UpkeepTask {
  readonly firstMs = QUIET_MS;
  readonly #controller: ControllerContext;
  readonly #warnings: WarningLimiter;
  /** Whether a broker or topic has appeared since the last run, whose delay a reassignment must not shorten. */
  #awaitsQuiet = false;

  constructor(controller: ControllerContext) {
    this.#controller = controller;
    this.#warnings = new WarningLimiter({ clock: controller.platform.clock, logger: controller.logger });
  }

  intervalMs(): number {
    return Infinity;
  }

  onChange(change: MetadataChange, image: MetadataImage): number | null {
    const isNew = [...change.topics.values()].some(({ name, before }) =>
      before === null && Object.hasOwn(REPLICATION_CONFIGS, name)
    );
    const isBack = [...change.brokers].some((id) => isAlive(image, id));
    const isReconfigured = change.configs.some(({ type, name }) =>
      type === ConfigResourceType.BROKER && name === ""
    );
    if (isNew || isBack || isReconfigured) {
      this.#awaitsQuiet = true;
      return QUIET_MS;
    }
    return !this.#awaitsQuiet && hasFinishedMove(change) ? PAUSE_MS : null;
  }

  async run(): Promise<number | null> {
    this.#awaitsQuiet = false;
    const outcome = await this.#controller.write(({ view }) => this.#plan(view), { what: "replica growth" });
    return "result" in outcome && outcome.result.hasMore ? PAUSE_MS : null;
  }

  *#plan(view: ClusterView): Generator<void, Plan<{ readonly hasMore: boolean }>> {
    const { image, replicaPlaces } = view;
    const defaults = view.replicationDefaults();
    const records: MetadataRecordDraft[] = [];
    const factors = new Map<string, number>();
    for (const topic of image.topics.byId.values()) {
      if (records.length >= MAX_RECORDS_PER_WRITE) return { records, result: { hasMore: true } };
      records.push(...topicSettingRecords(view, topic, { defaults }));
      if (settledReplicas(topic.partitions) >= formerFactor(image, topic)) {
        records.push(...markRecords(image, ["formerFactor", topic.id], false));
      }
      const wanted = this.#wantedFactor(image, topic, defaults.choosesFactor);
      const factor = Math.min(Math.max(wanted, formerFactor(image, topic)), replicaPlaces);
      if (topic.partitions.some((one) => targetReplicas(one).length < factor)) {
        factors.set(topic.name, factor);
      }
      yield;
    }
    if (factors.size === 0) return { records, result: { hasMore: false } };
    const moves = planReplicaCounts(yield* balanceInput(view), factors)
      .filter((move) => move.to.length > move.from.length && !this.#losesRecords(move, image));
    const started = moves.slice(0, MAX_RECORDS_PER_WRITE).flatMap((move) => moveRecord(view, move) ?? []);
    if (started.length > 0) {
      this.#controller.logger.info("adding replicas to topics", { partitions: started.length });
    }
    return { records: [...records, ...started], result: { hasMore: moves.length > MAX_RECORDS_PER_WRITE } };
  }

  /** The replicas that a topic would have on enough machines; 0 if it does not grow. */
  #wantedFactor(image: MetadataImage, { id, name }: TopicImage, choosesFactor: boolean): number {
    if (Object.hasOwn(REPLICATION_CONFIGS, name)) {
      return this.#controller.config.get(REPLICATION_CONFIGS[name as keyof typeof REPLICATION_CONFIGS]);
    }
    return choosesFactor && hasMark(image, ["automaticFactor", id]) ? AUTOMATIC_REPLICAS : 0;
  }

  /** Whether a new replica would delete records of a user's topic, because its broker has a shorter retention. */
  #losesRecords(move: PartitionMove, image: MetadataImage): boolean {
    if (Object.hasOwn(REPLICATION_CONFIGS, move.topic)) return false;
    const losses = lossesOfMove(move, image, this.#controller.topicDefaults) ?? [];
    if (losses.length === 0) return false;
    this.#warnings.warn(
      "a topic gets no more replicas, because their broker would delete records",
      {
        topic: move.topic,
        reason: losses.join("; "),
        advice:
          `set that config on the topic, and run "sluice topic alter ${move.topic} --replication-factor 3"`,
      },
      { key: move.topic },
    );
    return true;
  }
}

/** The number of replicas that a topic had before a recovery dropped some; otherwise 0. */
function formerFactor(image: MetadataImage, { id }: TopicImage): number {
  return Number(markValue(image, ["formerFactor", id]));
}

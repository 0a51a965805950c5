/**
 * Commits the progress of all tasks of an instance: at intervals, and before rebalances and store queries. After a
 * commit, it checkpoints the local stores and periodically deletes the processed records of repartition topics.
 */

import { trimPartitions } from "../../../client/admin/topics.ts";
import { RENEWAL_INTERVAL_MS } from "../../../client/group/member/commits.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { StreamOptions } from "../options.ts";
import type { Outbox } from "./outbox.ts";
import type { RunningTask } from "../running_task.ts";
import type { StreamClusters } from "../session.ts";
import type { Tasks } from "../tasks.ts";
import type { Writer } from "./writer.ts";

/** How often processed records of repartition topics are deleted, in milliseconds (`repartition.purge.interval.ms`). */
const PURGE_INTERVAL_MS = 30_000;

interface CommitsParts {
  readonly clusters: StreamClusters;
  readonly options: StreamOptions;
  readonly outbox: Pick<Outbox, "busy" | "isUsed">;
  readonly writer: Pick<Writer, "commit" | "endOf" | "isFull">;
  readonly tasks: Pick<Tasks, "ready">;
}

export class Commits {
  readonly #parts: CommitsParts;
  readonly #repartitions: ReadonlySet<string>;
  #dueMs: number;
  #purgeDueMs: number;
  #renewalDueMs: number;
  /**
   * True while periodic commits ({@link runIfDue}) are paused for a rebalance. The coordinator may reject a commit
   * during a rebalance, and a rejected commit would force the instance to restart from its last commit.
   */
  isHeld = false;

  constructor(parts: CommitsParts) {
    this.#parts = parts;
    this.#renewalDueMs = this.#nowMs() + RENEWAL_INTERVAL_MS;
    this.#dueMs = this.#nowMs() + parts.options.commitIntervalMs;
    this.#purgeDueMs = this.#nowMs() + PURGE_INTERVAL_MS;
    const { subtopologies } = parts.options.topology;
    this.#repartitions = new Set(
      subtopologies.flatMap(({ repartitions }) => repartitions.map(({ topic }) => topic)),
    );
  }

  async runIfDue(): Promise<void> {
    if (!this.isHeld && (this.#parts.writer.isFull || this.#nowMs() >= this.#dueMs)) await this.run();
  }

  /**
   * Flushes all tasks and commits their progress. Throws if the commit is rejected; the tasks and their stores are then
   * ahead of the committed offsets.
   */
  async run(): Promise<void> {
    const { options, outbox, writer, tasks } = this.#parts;
    const running = tasks.ready();
    for (const one of running) await one.flush();
    await outbox.busy;
    const renews = this.#nowMs() >= this.#renewalDueMs;
    if (renews) this.#renewalDueMs = this.#nowMs() + RENEWAL_INTERVAL_MS;
    const advanced = running.filter((one) => renews || one.hasAdvanced);
    if (advanced.length > 0 || outbox.isUsed) {
      outbox.isUsed = false;
      // Timers may have sent records although no task has consumed anything. In that case the offsets of all tasks are
      // committed, although they are unchanged. The offset commit is the only request in which the coordinator checks
      // group membership, so it is needed to fence an instance that was removed from the group.
      const committing = advanced.length > 0 ? advanced : running;
      await writer.commit(committing.flatMap((one) => one.offsets()));
      for (const one of committing) one.onCommitted();
    }
    for (const one of running) await this.#checkpoint(one);
    this.#dueMs = this.#nowMs() + options.commitIntervalMs;
    if (this.#nowMs() >= this.#purgeDueMs) this.#purge();
  }

  /**
   * Updates a task's changelog positions and writes a checkpoint if one is due. Call it right after a commit, when the
   * state stores hold exactly the committed state.
   */
  async #checkpoint({ local, subtopology, task: { partition } }: RunningTask): Promise<void> {
    for (const { changelog: { topic } } of subtopology.stores) {
      const end = this.#parts.writer.endOf({ topic, partition });
      if (end > (local.positions.get(topic) ?? -1)) local.positions.set(topic, end);
    }
    await local.checkpoint();
  }

  /** Deletes processed records of repartition topics, which no other application reads. */
  #purge(): void {
    const { clusters, tasks } = this.#parts;
    this.#purgeDueMs = this.#nowMs() + PURGE_INTERVAL_MS;
    const places = tasks.ready().flatMap(({ inputs }) => inputs)
      .filter(({ topic }) => this.#repartitions.has(topic))
      .map(({ topic, partition, committed }) => ({ topic, partition, offset: committed }));
    trimPartitions(clusters.writes, places).catch((error) =>
      clusters.writes.options.logger.debug("could not delete processed records", { reason: messageOf(error) })
    );
  }

  #nowMs(): number {
    return this.#parts.clusters.writes.options.clock.monotonicMs();
  }
}

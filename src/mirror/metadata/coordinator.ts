/**
 * Periodically copies a mirror's topics, committed offsets and schemas (but no records) from the source cluster. It
 * runs on the live broker with the lowest id. Each task compares both sides, so another broker can take over at any
 * time.
 *
 * A task reports problems as notices. Some block the promotion, which ends mirroring and makes the topics writable.
 */

import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../core/errors.ts";
import { NODE_GRACE_MS, WarningLimiter } from "../../core/warning_limiter.ts";
import { SharedRuns } from "../../core/work/shared_runs.ts";
import type { Timer } from "../../platform/platform.ts";
import type { MirrorNotice } from "../../protocol/own/mirrors.ts";
import type { MirrorContext, MirrorNode } from "../context.ts";
import { repeat } from "../repeat.ts";
import { OffsetSync } from "./offset_sync.ts";
import { SchemaSync } from "./schema_sync.ts";
import { syncTopics } from "./topic_sync.ts";

const KINDS = ["topic", "group", "schemas"] as const;
type Kind = typeof KINDS[number];
type Task = (options: { readonly isFinal: boolean }) => Promise<MirrorNotice[]>;

export class MirrorCoordinator {
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;
  readonly #warnings: WarningLimiter;
  readonly #runs: Readonly<Record<Kind, SharedRuns>>;
  readonly #timers: readonly Timer[];
  readonly #notices = new Map<Kind, readonly MirrorNotice[]>();
  /** The tasks whose last periodic run has failed, wholly or for some topics or groups. */
  readonly #failing = new Set<Kind>();
  #waitingPromotions = 0;

  constructor(mirror: MirrorContext, node: MirrorNode) {
    const { nodeId, config, platform: { clock, timers } } = mirror.broker;
    this.#mirror = mirror;
    this.#local = node.openClient(`broker-${nodeId}-mirror`);
    this.#warnings = new WarningLimiter({ clock, logger: mirror.logger }, { afterMs: NODE_GRACE_MS });
    const offsets = new OffsetSync(mirror, this.#local);
    const schemas = new SchemaSync(mirror, node);
    const runsOf = (kind: Kind, task: Task) => new SharedRuns(() => this.#run(kind, task));
    this.#runs = {
      topic: runsOf("topic", () => syncTopics(mirror)),
      group: runsOf("group", (options) => offsets.run(options)),
      schemas: runsOf("schemas", (options) => schemas.run(options)),
    };
    const intervalMs = config.get("mirror.sync.interval.ms");
    this.#timers = KINDS.map((kind) => repeat(timers, intervalMs, () => this.#runs[kind].run()));
  }

  get notices(): MirrorNotice[] {
    return KINDS.flatMap((kind) => this.#notices.get(kind) ?? []);
  }

  get failedTasks(): number {
    return this.#failing.size;
  }

  /** Runs all tasks now, with the additional checks for a promotion. Resolves with their notices. */
  async synchronize(): Promise<MirrorNotice[]> {
    this.#waitingPromotions++;
    await this.#runs.topic.run();
    await Promise.all([this.#runs.group.run(), this.#runs.schemas.run()]);
    this.#waitingPromotions--;
    return this.notices;
  }

  close(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#local.close();
  }

  async #run(kind: Kind, task: Task): Promise<void> {
    const isFinal = this.#waitingPromotions > 0;
    const notices = await task({ isFinal })
      .catch((error) => [{ kind, name: "", topic: null, reason: messageOf(error), blocksPromotion: true }]);
    this.#notices.set(kind, notices);
    if (isFinal || !this.#mirror.isRunning) return;
    // A group that is already consuming in this cluster is no failure.
    const failure = notices.find(({ blocksPromotion, topic }) =>
      blocksPromotion && (kind !== "group" || topic === null)
    );
    if (failure === undefined) {
      this.#failing.delete(kind);
      return this.#warnings.clear({ key: kind });
    }
    this.#failing.add(kind);
    const fields = { kind, name: failure.name, reason: failure.reason };
    this.#warnings.warn("a mirror cannot copy metadata; retrying", fields, { key: kind });
  }
}

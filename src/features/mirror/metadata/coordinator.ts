/**
 * Periodically copies a mirror's topics, committed offsets and schemas (but no records) from the source cluster. It
 * runs on the live broker with the lowest id. Each task compares both sides, so another broker can take over at any
 * time.
 *
 * A task reports problems as notices. Some block the promotion, which ends mirroring and makes the topics writable.
 */

import type { DescribedMirror } from "../plugin.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { NODE_GRACE_MS, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import { mirrorClientId } from "../../../common/metadata/mirrors.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import { isFailure, type SyncPurpose } from "../../../common/protocol/own/mirrors.ts";
import type { MirrorContext, MirrorNode } from "../context.ts";
import { failedResult, type SyncResult } from "./notices.ts";
import { OffsetSync } from "./offset_sync.ts";
import { SchemaSync } from "./schema_sync.ts";
import { syncTopics } from "./topic_sync.ts";

const KINDS = ["topic", "group", "schemas"] as const;
type Kind = typeof KINDS[number];
type Task = () => Promise<SyncResult>;

type CoordinatorReport = Pick<
  DescribedMirror,
  "notices" | "comparedTopics" | "comparedGroups" | "comparedSchemas" | "startOffsets" | "subjects"
>;

/** The report of a broker that is not the coordinator. */
export const NO_REPORT: CoordinatorReport = {
  notices: [],
  comparedTopics: -1,
  comparedGroups: -1,
  comparedSchemas: -1,
  startOffsets: [],
  subjects: new Map(),
};

export class MirrorCoordinator {
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;
  readonly #warnings: WarningLimiter;
  readonly #runs: Readonly<Record<Kind, SharedRuns>>;
  readonly #timers: readonly Timer[];
  readonly #offsets: OffsetSync;
  readonly #schemas: SchemaSync;
  readonly #results = new Map<Kind, SyncResult>();
  /** The tasks whose last periodic run has failed, wholly or for some topics or groups. */
  readonly #failing = new Set<Kind>();
  /** The purpose of each call of {@link synchronize} that has not returned yet. */
  readonly #waiting: SyncPurpose[] = [];
  /** Whether the next run must read all schemas again. */
  #needsAllSchemas = false;

  constructor(mirror: MirrorContext, node: MirrorNode) {
    const { nodeId, config, platform: { clock, timers } } = mirror.broker;
    this.#mirror = mirror;
    this.#local = node.openClient(mirrorClientId(nodeId));
    this.#warnings = new WarningLimiter({ clock, logger: mirror.logger }, { afterMs: NODE_GRACE_MS });
    this.#offsets = new OffsetSync(mirror, this.#local);
    this.#schemas = new SchemaSync(mirror, node);
    const runsOf = (kind: Kind, task: Task) => new SharedRuns(() => this.#run(kind, task));
    this.#runs = {
      topic: runsOf("topic", () => syncTopics(mirror)),
      group: runsOf("group", () => this.#offsets.run([...this.#waiting])),
      schemas: runsOf("schemas", () => {
        const isFull = this.#needsAllSchemas;
        this.#needsAllSchemas = false;
        return this.#schemas.run({ isFull });
      }),
    };
    const interval = { intervalMs: () => config.get("mirror.sync.interval.ms"), firstMs: 0 };
    this.#timers = KINDS.map((kind) => every({ clock, timers }, interval, () => this.#runs[kind].run()));
  }

  /** The result of each task's last run. */
  get report(): CoordinatorReport {
    const compared = (kind: Kind) => this.#results.get(kind)?.compared ?? -1;
    return {
      notices: KINDS.flatMap((kind) => this.#results.get(kind)?.notices ?? []),
      comparedTopics: compared("topic"),
      comparedGroups: compared("group"),
      comparedSchemas: compared("schemas"),
      startOffsets: [...this.#offsets.starts.differences],
      subjects: this.#schemas.subjects,
    };
  }

  get failedTasks(): number {
    return this.#failing.size;
  }

  /** Runs all tasks now. Resolves with null if the mirror has stopped meanwhile, which ends the tasks early. */
  async synchronize(purpose: SyncPurpose): Promise<CoordinatorReport | null> {
    const copyOffsets = async () => {
      await this.#runs.topic.run();
      await this.#runs.group.run();
    };
    if (purpose !== "status") this.#needsAllSchemas = true;
    this.#waiting.push(purpose);
    await Promise.all([copyOffsets(), this.#runs.schemas.run()]);
    // Reading all schemas may take long, and the source may have got topics and commits meanwhile.
    if (purpose === "promote" && this.#schemas.subjects.size > 0) await copyOffsets();
    this.#waiting.splice(this.#waiting.indexOf(purpose), 1);
    if (!this.#mirror.isRunning) return null;
    const { report } = this;
    return purpose === "status"
      ? report
      : { ...report, notices: [...report.notices, ...this.#schemas.caveats] };
  }

  close(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#local.close();
  }

  async #run(kind: Kind, task: Task): Promise<void> {
    const isFinal = this.#waiting.includes("promote");
    const result = await task().catch((error) => failedResult(kind, error));
    this.#results.set(kind, result);
    if (isFinal || !this.#mirror.isRunning) return;
    const failure = result.notices.find(isFailure);
    if (failure === undefined) {
      this.#failing.delete(kind);
      return this.#warnings.clear({ key: kind });
    }
    this.#failing.add(kind);
    const fields = { kind, name: failure.name, reason: failure.reason };
    this.#warnings.warn("a mirror cannot copy metadata; retrying", fields, { key: kind });
  }
}

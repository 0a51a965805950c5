/**
 * The state and services that the controller's request handlers and background tasks share. They change the metadata
 * through {@link ControllerContext.write}, which runs one change at a time and waits for its commit.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { isSteps, type PlainSteps } from "../../common/core/work/steps.ts";
import type { MetadataImage, TopicImage } from "../../common/metadata/image.ts";
import type { GossipKeys } from "../gossip/keys.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import { within } from "../../common/platform/time/within.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { BrokerHeartbeatRequest } from "../../common/protocol/messages/63_broker_heartbeat.ts";
import { Access } from "../server/access/access.ts";
import { BrokenLinks } from "./brokers/broken_links.ts";
import { BrokerHeartbeats } from "./brokers/broker_heartbeats.ts";
import { FailureDetector } from "./brokers/failure_detector.ts";
import { ClusterView } from "./partitions/cluster_view.ts";
import { MutationQuota } from "./partitions/mutation_quota.ts";
import { done, isRefusal, NOT_CONTROLLER, type Outcome, type Refusal, refuse } from "./outcome.ts";
import { PartitionLoads } from "./partitions/partition_loads.ts";
import type { AppendPoint } from "../quorum/appends.ts";
import type { AppendOutcome, MetadataQuorum } from "../quorum/metadata_quorum.ts";
import type { MetaProperties } from "../quorum/files/meta_properties.ts";
import type { QuorumOptions } from "../quorum/options.ts";

/**
 * The controller's decision about a request: the metadata records to write, and the result to return after they are
 * committed.
 */
export interface Plan<T> {
  readonly records: readonly MetadataRecordDraft[];
  readonly result: T;
}

export const NOTHING: Plan<null> = { records: [], result: null };

/** The input for deciding about a request: the newest metadata, including uncommitted changes. */
export interface PlanPoint extends AppendPoint {
  readonly view: ClusterView;
  readonly nowMs: number;
}

export interface WriteOptions {
  readonly timeoutMs?: number | undefined;
  /** The metric label for the time spent in the plan. */
  readonly what?: string;
  /** For changes of topics and configs: whether to wait until the brokers have applied the records. */
  readonly awaitsBrokers?: boolean;
  /** True if the plan writes no records, so that a timeout leaves no doubt about the result. */
  readonly validateOnly?: boolean;
  /** True if a result without records may come from a deposed controller, because the request is repeated anyway. */
  readonly mayBeStale?: boolean;
}

/** The rules that a feature adds to the controller's decisions. */
export interface ControllerPlugin {
  /** Returns why a client may not add partitions to a topic. */
  refusalOfPartitions?(image: MetadataImage, topic: string): Refusal | undefined;
  /** Returns the records that are written together with a change of a topic's configs. */
  onTopicConfigs?(topic: TopicImage, change: {
    readonly before: ReadonlyMap<string, string | null>;
    readonly after: ReadonlyMap<string, string>;
    readonly wallMs: number;
  }): MetadataRecordDraft[];
}

interface ControllerParts
  extends Pick<QuorumOptions, "logger" | "config" | "meta" | "network" | "gossipKeys"> {
  readonly platform: Pick<Platform, "clock" | "timers" | "random" | "lookUp">;
  readonly quorum: MetadataQuorum;
  readonly ignoresCase?: boolean;
  readonly plugins?: readonly ControllerPlugin[];
}

export class ControllerContext {
  readonly platform: ControllerParts["platform"];
  readonly logger: Logger;
  readonly config: BrokerConfig;
  readonly meta: MetaProperties;
  readonly quorum: MetadataQuorum;
  readonly heartbeats: BrokerHeartbeats;
  /** The keys that sign gossip messages. The active controller distributes them in its metadata Fetch responses. */
  readonly gossipKeys: GossipKeys | undefined;
  /** Authorizes the requests of this controller's clients. */
  readonly access: Access;
  readonly mutations: MutationQuota;
  readonly detector: FailureDetector;
  readonly links: BrokenLinks;
  /** True if one of this node's data directories is on a disk that ignores case. */
  readonly ignoresCase: boolean;
  readonly plugins: readonly ControllerPlugin[];
  readonly loads = new PartitionLoads();
  /**
   * The topic config defaults from each broker's last heartbeat, which the rebalancer checks before a reassignment. The
   * metadata lacks the defaults from a broker's config file.
   */
  readonly topicDefaults = new Map<number, BrokerHeartbeatRequest["topicDefaults"]>();

  constructor(parts: ControllerParts) {
    this.platform = parts.platform;
    this.logger = parts.logger;
    this.config = parts.config;
    this.meta = parts.meta;
    this.ignoresCase = parts.ignoresCase ?? false;
    this.plugins = parts.plugins ?? [];
    this.quorum = parts.quorum;
    this.heartbeats = new BrokerHeartbeats();
    this.gossipKeys = parts.gossipKeys;
    this.access = new Access(parts.config, { logger: parts.logger, clock: parts.platform.clock });
    this.mutations = new MutationQuota(parts.config, parts.platform.clock);
    this.detector = new FailureDetector({
      ...parts,
      heartbeats: this.heartbeats,
      write: (plan) => this.write(({ view }) => ({ records: plan(view), result: null })),
    });
    this.links = new BrokenLinks(parts.config, () => parts.quorum.image);
  }

  get isActive(): boolean {
    return this.quorum.leadership.isActive;
  }

  /** A random integer in [0, bound). */
  readonly random = (bound: number): number => this.platform.random.below(bound);

  /**
   * Changes the metadata. The callback `plan` reads the metadata, and returns either records to write or an error. The
   * promise resolves when these records and all earlier records are committed.
   *
   * Only one `plan` runs at a time, even if it yields to the event loop. It sees the records of all earlier plans.
   * If it writes no records, the voters confirm that this controller still leads, because its metadata could be outdated.
   *
   * Failures are returned, not thrown. After a timeout or a loss of leadership, the records may still be committed.
   */
  async write<T>(
    plan: (at: PlanPoint) => Plan<T> | Refusal | PlainSteps<Plan<T> | Refusal>,
    { timeoutMs, what = "controller", awaitsBrokers = false, validateOnly = false, mayBeStale = false }:
      WriteOptions = {},
  ): Promise<Outcome<T>> {
    if (!this.isActive && !(await this.isActiveSoon())) return NOT_CONTROLLER;
    let planned: Plan<T> | Refusal | undefined;
    let baseOffset = -1;
    const take = (made: Plan<T> | Refusal) => {
      planned = made;
      return isRefusal(made) ? [] : made.records;
    };
    const appended = this.quorum.append((at) => {
      baseOffset = at.baseOffset;
      const nowMs = this.platform.clock.monotonicMs();
      const steps = plan({ ...at, view: new ClusterView(at.image, this.config), nowMs });
      const made = isSteps(steps) ? runSteps(steps, { loop: this.platform, what }) : steps;
      return made instanceof Promise ? made.then(take) : take(made);
    }).then(async (outcome): Promise<AppendOutcome> => {
      const hasWritten = planned !== undefined && !isRefusal(planned) && planned.records.length > 0;
      const isCurrent = !outcome.ok || hasWritten || mayBeStale || await this.quorum.confirmLeadership();
      return isCurrent ? outcome : { ok: false, reason: "lost" };
    });
    try {
      const { timers } = this.platform;
      const outcome =
        await (timeoutMs === undefined ? appended : within(timers, Math.max(0, timeoutMs), appended));
      if (outcome === null) return validateOnly ? VALIDATION_TIMED_OUT : TIMED_OUT;
      if (outcome.ok) {
        if (isRefusal(planned!)) return planned;
        const { records, result } = planned!;
        if (awaitsBrokers && records.length > 0) {
          await untilBrokersKnow(this, baseOffset + records.length - 1);
        }
        return done(result);
      }
      if (outcome.reason === "storage") {
        return refuse(ErrorCode.KAFKA_STORAGE_ERROR, "The metadata log is full.");
      }
      return NOT_CONTROLLER;
    } catch (error) {
      this.logger.error("a request to the controller failed", { reason: messageOf(error) });
      return refuse(ErrorCode.UNKNOWN_SERVER_ERROR, "The controller failed; see its log for the cause.");
    }
  }

  /**
   * Returns whether this controller is active. If the controller was just elected and is still catching up, this method
   * first waits until it has caught up. That usually takes a few milliseconds.
   */
  isActiveSoon(): boolean | Promise<boolean> {
    const { quorum, meta, platform } = this;
    if (this.isActive) return true;
    if (quorum.leadership.leaderId !== meta.nodeId) return false;
    return new Promise((resolve) => {
      const settle = (isActive: boolean) => {
        unwatch();
        timer.cancel();
        resolve(isActive);
      };
      const unwatch = quorum.onLeadership(({ isActive }) => settle(isActive));
      const timer = platform.timers.after(ACTIVATION_MS, () => settle(false));
    });
  }
}

/** The maximum time that a request waits for a newly elected controller to become active. */
const ACTIVATION_MS = 1_000;

const TIMED_OUT: Refusal = refuse(
  ErrorCode.REQUEST_TIMED_OUT,
  "The change was not committed in time; it may still be committed later.",
);
const VALIDATION_TIMED_OUT: Refusal = refuse(
  ErrorCode.REQUEST_TIMED_OUT,
  "The request was not validated in time; nothing was changed.",
);

// Waits until the live brokers have applied a committed change. For example, after a client has created a topic, it
// may ask any broker about that topic. A broker that lacks the change would respond that the topic does not exist.

/** The maximum wait for slow brokers. A broker that hangs delays one response by this time, and not the later ones. */
const MAX_WAIT_MS = 2_000;

/**
 * Resolves when the heartbeats of the unfenced brokers show the metadata up to `offset`, after `MAX_WAIT_MS`, or when
 * this controller is no longer active. It does not wait for brokers that confirm changes only at their regular
 * heartbeat (Kafka), or that still lag after an earlier timeout.
 */
async function untilBrokersKnow(controller: ControllerContext, offset: number): Promise<void> {
  const { heartbeats, quorum, logger, platform: { timers } } = controller;
  const awaited = new Set(heartbeats.behind(offset));
  if (!controller.isActive || awaited.size === 0) return;
  const { promise, resolve } = Promise.withResolvers<void>();
  const subscriptions = [
    quorum.onLeadership(() => resolve()),
    heartbeats.onChange((id) => {
      if (!heartbeats.isBehind(id, offset)) awaited.delete(id);
      if (awaited.size === 0) resolve();
    }),
  ];
  const isLate = await within(timers, MAX_WAIT_MS, promise) === null;
  for (const unsubscribe of subscriptions) unsubscribe();
  if (!isLate) return;
  const late = [...awaited];
  logger.info("responding before all brokers have applied a change", { brokers: late.join(",") });
  for (const id of late) heartbeats.noteOverdue(id, offset);
}

/**
 * Runs liveness.ts for each registered broker while this controller is active. It passes on the evidence, and carries
 * out the effects: it probes, has gossip ping, fences and warns. It decides nothing itself.
 */

import { unreachable } from "../../../common/core/assert.ts";
import { DETECTION } from "../../../common/core/failure_detection.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { lazily } from "../../../common/core/work/lazily.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import type { BrokerImage } from "../../../common/metadata/image.ts";
import { peerEndpoint } from "../../../common/metadata/machines.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { Alarm } from "../../../common/platform/time/alarm.ts";
import type { MetadataQuorum } from "../../quorum/metadata_quorum.ts";
import type { QuorumOptions } from "../../quorum/options.ts";
import { livingSilenceMs, observerFetchWaitMs } from "../../quorum/raft_config.ts";
import type { ConnectionInfo } from "../../server/handlers.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { fenceBroker } from "./broker_changes.ts";
import type { BrokerHeartbeats } from "./broker_heartbeats.ts";
import {
  type Failure,
  failureOf,
  firstLiveness,
  holdsId,
  isOnlyLate,
  type Liveness,
  type LivenessEvent,
  type LivenessFacts,
  type LivenessTimes,
  stepLiveness,
} from "./liveness.ts";

interface DetectorParts extends Pick<QuorumOptions, "logger" | "config" | "meta" | "network"> {
  readonly quorum: MetadataQuorum;
  readonly heartbeats: BrokerHeartbeats;
  /** Queues a change of the metadata, and resolves when it has succeeded or failed. */
  readonly write: (plan: (view: ClusterView) => readonly MetadataRecordDraft[]) => Promise<unknown>;
}

/** What the detector needs from gossip, besides {@link FailureDetector.setUnreachable}. */
export interface GossipEvidence {
  isAlive(id: NodeId): boolean;
  /** Pings nodes out of turn. */
  ping(ids: readonly NodeId[]): void;
}

type Process = Pick<BrokerImage, "id" | "epoch">;

interface Watched extends Process {
  liveness: Liveness;
  dueMs: number;
  isFencing: boolean;
  /** The connection of the last heartbeat while it is open, and the function that stops watching it. */
  link: { readonly connection: ConnectionInfo; readonly forget: () => void } | null;
}

const FENCING_MESSAGES: Readonly<Record<Failure, string>> = {
  exited: "fencing a broker: connections to its address are refused",
  vanished: "fencing a broker: neither this controller nor other nodes can reach it",
  expired: "fencing a broker whose heartbeats have stopped",
};

const TICK: LivenessEvent = { type: "tick" };

export class FailureDetector {
  /** Null without gossip. */
  gossip: GossipEvidence | null = null;
  readonly #parts: DetectorParts;
  readonly #times: LivenessTimes;
  readonly #watched = new Map<NodeId, Watched>();
  readonly #alarm: Alarm;
  readonly #probes = new LimitedRuns(DETECTION.maxProbes);
  #unreachable: ReadonlySet<NodeId> = new Set();

  constructor(parts: DetectorParts) {
    const { config, quorum } = this.#parts = parts;
    this.#times = {
      sessionMs: config.get("broker.session.timeout.ms"),
      silenceMs: livingSilenceMs(config),
      observerWaitMs: observerFetchWaitMs(config),
    };
    this.#alarm = new Alarm(quorum.pauses, () => this.#onAlarm());
  }

  /** Gives every registered broker a new session. `formerLeader` led the quorum before this controller. */
  start(formerLeader: NodeId | null): void {
    for (const broker of this.#parts.quorum.image.brokers.values()) {
      this.#watch(broker, { isFormerLeader: broker.id === formerLeader });
    }
    this.#step([...this.#watched.values()], TICK);
  }

  stop(): void {
    this.#alarm.cancel();
    for (const id of this.#watched.keys()) this.#forget(id);
  }

  /** Takes a registration or a heartbeat of the process that is registered now. */
  onHeartbeat(process: Process, connection: ConnectionInfo): void {
    const watched = this.#find(process) ?? this.#watch(process);
    this.#step([watched], { type: "heartbeat" });
    if (watched.link?.connection === connection) return;
    watched.link?.forget();
    const forget = connection.onClose(() => {
      watched.link = null;
      this.#step([watched], { type: "closed" });
    });
    if (!connection.closed) watched.link = { connection, forget };
  }

  /** Takes a fetch of the metadata log. */
  onFetch(id: NodeId): void {
    const watched = this.#watched.get(id);
    if (watched !== undefined) this.#step([watched], { type: "fetch" });
  }

  /** Called when the committed registrations of these brokers have changed. */
  onBrokers(ids: Iterable<NodeId>): void {
    const { image } = this.#parts.quorum;
    for (const id of ids) {
      const isUnregistered = !image.brokers.has(id) && (this.#watched.get(id)?.epoch ?? -1) <= image.offset;
      if (isUnregistered) this.#forget(id);
    }
    this.#tick(ids);
  }

  /** Sets the nodes that gossip has declared dead. */
  setUnreachable(ids: ReadonlySet<NodeId>): void {
    this.#unreachable = ids;
    this.#tick(ids);
  }

  /** Whether a registered process may still be running, so that no other process may take its id. */
  holdsId(process: Process): boolean {
    const watched = this.#find(process);
    return watched !== undefined && holdsId(watched.liveness, this.#factsOf(watched));
  }

  /** The running time of a process's last heartbeat; -Infinity if this controller has received none. */
  heartbeatMs(process: Process): number {
    return this.#find(process)?.liveness.heartbeatMs ?? -Infinity;
  }

  /** The connection of a process's last heartbeat, if it is open. */
  connectionOf(process: Process): ConnectionInfo | undefined {
    return this.#find(process)?.link?.connection;
  }

  #find({ id, epoch }: Process): Watched | undefined {
    const watched = this.#watched.get(id);
    return watched?.epoch === epoch ? watched : undefined;
  }

  #watch({ id, epoch }: Process, options: { readonly isFormerLeader?: boolean } = {}): Watched {
    this.#forget(id);
    const liveness = firstLiveness(this.#nowMs, options);
    const watched = { id, epoch, liveness, dueMs: Infinity, isFencing: false, link: null };
    this.#watched.set(id, watched);
    return watched;
  }

  #forget(id: NodeId): void {
    this.#watched.get(id)?.link?.forget();
    this.#watched.delete(id);
  }

  get #nowMs(): number {
    return this.#parts.quorum.pauses.clock.monotonicMs();
  }

  #tick(ids: Iterable<NodeId>): void {
    this.#step([...ids].flatMap((id) => this.#watched.get(id) ?? []), TICK);
  }

  /** Steps the brokers that are due. The alarm waits a round trip at least, so that many brokers share a wake-up. */
  #onAlarm(): void {
    const nowMs = this.#nowMs;
    const all = [...this.#watched.values()];
    const laterMs = Math.min(...all.map(({ dueMs }) => dueMs > nowMs ? dueMs : Infinity));
    this.#alarm.set(Math.max(laterMs, nowMs + DETECTION.roundTripMs));
    this.#step(all.filter(({ dueMs }) => dueMs <= nowMs), TICK);
  }

  #step(brokers: readonly Watched[], event: LivenessEvent): void {
    const isOverloaded = lazily(() => this.#isOverloaded());
    const pinged: NodeId[] = [];
    for (const watched of brokers) {
      const { id } = watched;
      if (this.#watched.get(id) !== watched) continue;
      const { liveness, effects, dueMs } = stepLiveness(
        watched.liveness,
        event,
        this.#factsOf(watched, isOverloaded),
      );
      watched.liveness = liveness;
      this.#alarm.set(watched.dueMs = dueMs);
      for (const effect of effects) {
        if (effect === "ping") pinged.push(id);
        else this.#perform(watched, effect);
      }
    }
    if (pinged.length > 0) this.gossip?.ping(pinged);
  }

  #factsOf({ id, epoch }: Process, isOverloaded = () => this.#isOverloaded()): LivenessFacts {
    const { quorum, network, meta } = this.#parts;
    const broker = quorum.image.brokers.get(id);
    const isOther = id !== meta.nodeId;
    return {
      nowMs: this.#nowMs,
      times: this.#times,
      isFenced: broker?.fenced ?? true,
      canProbe: isOther && network !== undefined && broker?.epoch === epoch,
      needsPings: this.gossip !== null && !quorum.voters.some((voter) => voter.id === id),
      gossip: this.#unreachable.has(id) ? "dead" : this.gossip?.isAlive(id) ? "alive" : "unknown",
      isOverloaded,
    };
  }

  /** Leaves out this node's own broker, which does not fetch the metadata log. */
  #isOverloaded(): boolean {
    const late = [...this.#watched.values()].filter((watched) =>
      watched.id !== this.#parts.meta.nodeId && isOnlyLate(watched.liveness, this.#factsOf(watched))
    );
    return late.length >= DETECTION.overloadBrokers;
  }

  #perform(watched: Watched, effect: "probe" | "fence" | "warn"): void {
    switch (effect) {
      case "probe":
        return void this.#probe(watched);
      case "fence":
        return void this.#fence(watched);
      case "warn":
        return this.#parts.logger.warn("a broker is gone: it was fenced, and has not returned", {
          broker: watched.id,
        });
      default:
        return unreachable(effect, "liveness effect");
    }
  }

  async #probe(watched: Watched): Promise<void> {
    const { quorum, network, config } = this.#parts;
    const broker = quorum.image.brokers.get(watched.id)!;
    const endpoint = peerEndpoint(broker, config.get("inter.broker.listener.name"));
    const result = await this.#probes.run(async () => {
      if (endpoint === undefined) return "unknown";
      try {
        (await network!.connect(endpoint, { timeoutMs: DETECTION.probeMs })).close();
        return "accepted";
      } catch (error) {
        return error instanceof NetworkError && error.code === "refused" ? "refused" : "unknown";
      }
    });
    this.#step([watched], { type: "probed", result });
  }

  /** The write may wait behind others, so the evidence is judged again when its turn comes. */
  async #fence(watched: Watched): Promise<void> {
    if (watched.isFencing) return;
    const { heartbeats, logger } = this.#parts;
    const { id } = watched;
    watched.isFencing = true;
    await this.#parts.write((view) => {
      const broker = view.image.brokers.get(id);
      if (broker === undefined || broker.fenced || this.#watched.get(id) !== watched) return [];
      const failure = failureOf(watched.liveness, this.#factsOf(watched));
      if (failure === null) return [];
      heartbeats.fence(id);
      logger.info(FENCING_MESSAGES[failure], { broker: id });
      this.#step([watched], { type: "fenced" });
      return fenceBroker(view, broker);
    });
    watched.isFencing = false;
  }
}

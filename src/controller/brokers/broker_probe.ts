/**
 * Detects a dead broker process quickly, by connecting to the broker's port.
 *
 * When a process dies, its machine at once refuses connections to the port. So the controller fences a broker as soon
 * as a connection is refused. Kafka instead waits for the session timeout, which is nine seconds by default (KIP-631).
 *
 * If the connection attempt has any other result, the session timeout still applies.
 *
 * The active controller probes a broker when its heartbeat connection closes or its heartbeat is late, and probes all
 * unfenced brokers on activation. BrokerRegistration also uses this class to decide whether a new process may replace a
 * registered one.
 */

import type { NodeId } from "../../core/ids.ts";
import { LimitedRuns } from "../../core/work/limited_runs.ts";
import type { BrokerImage } from "../../metadata/image.ts";
import { peerEndpoint } from "../../metadata/machines.ts";
import { NetworkError } from "../../platform/network/network.ts";
import type { ConnectionInfo } from "../../server/handlers.ts";
import type { ControllerContext } from "../context.ts";

/** The timeout of a connection attempt. */
const TIMEOUT_MS = 1_000;
/**
 * The pauses between attempts to connect to a broker that may have exited. One attempt is not enough: an exiting
 * process closes its sockets one by one, so its port may still accept connections for a moment.
 */
const PROBE_PAUSES_MS = [0, 20, 80, 250, 1_000];
/** The maximum number of concurrent connection attempts. */
const MAX_PROBES = 16;

/** A new process may take over a broker's id after the broker has been silent for this many heartbeat intervals. */
const MISSED_HEARTBEATS = 1.5;

interface Watched {
  readonly connection: ConnectionInfo;
  readonly forget: () => void;
}

export class BrokerProbes {
  readonly #controller: ControllerContext;
  /** The connection on which each broker sends its heartbeats. */
  readonly #watched = new Map<NodeId, Watched>();
  /** Brokers that are being probed repeatedly. */
  readonly #suspects = new Set<NodeId>();
  readonly #probes = new LimitedRuns(MAX_PROBES);

  constructor(controller: ControllerContext) {
    this.#controller = controller;
  }

  /**
   * Checks the process of every unfenced broker by connecting to its port. A newly active controller has received no
   * heartbeats yet, so it does not know which brokers are alive.
   *
   * In a large cluster, repeated attempts would delay those heartbeats, so only the former leader gets them.
   */
  start(formerLeader: NodeId | null): void {
    const { brokers } = this.#controller.quorum.image;
    for (const { id, fenced } of brokers.values()) {
      if (fenced) continue;
      if (id === formerLeader || brokers.size <= MAX_PROBES) this.#suspect(id);
      else this.probe(id);
    }
  }

  stop(): void {
    for (const { forget } of this.#watched.values()) forget();
    this.#watched.clear();
  }

  /** Remembers the connection of a heartbeat: when it closes, the broker's process may have ended. */
  onHeartbeat(id: NodeId, connection: ConnectionInfo): void {
    const before = this.#watched.get(id);
    if (before?.connection === connection) return;
    before?.forget();
    const forget = connection.onClose(() => {
      if (this.#watched.get(id)?.connection !== connection) return;
      this.#watched.delete(id);
      this.#suspect(id);
    });
    if (!connection.closed) this.#watched.set(id, { connection, forget });
  }

  /** Watches the connection on which a broker has registered, because its heartbeats will use the same connection. */
  onRegistered(id: NodeId, connection: ConnectionInfo): void {
    this.onHeartbeat(id, connection);
    if (connection.closed) this.#suspect(id);
  }

  /**
   * Returns whether broker `id` has an open connection to this controller. Ignores `newConnection`, the connection of
   * another process that is registering with the same id.
   */
  isConnected(id: NodeId, newConnection: ConnectionInfo): boolean {
    const watched = this.#watched.get(id);
    return watched !== undefined && watched.connection !== newConnection;
  }

  /**
   * Decides whether a broker's new process may replace its old process, which still seems to be connected. Both
   * processes have the same address and directories. `newConnection` is the connection of the new process.
   *
   * Resolves to true if the old connection closes, or if the old process stops sending heartbeats. The heartbeats are
   * checked too, because a dead connection can look open after a network failure.
   */
  async givesWay(broker: BrokerImage, newConnection: ConnectionInfo): Promise<boolean> {
    const { platform: { clock, timers }, heartbeats, config } = this.#controller;
    const connection = this.#watched.get(broker.id)?.connection;
    const sinceMs = clock.monotonicMs();
    const maxSilenceMs = config.get("broker.heartbeat.interval.ms") * MISSED_HEARTBEATS;
    const cleanups: (() => void)[] = [];
    const isGone = await new Promise<boolean>((resolve) => {
      const timer = timers.after(maxSilenceMs, () => resolve(heartbeats.heardMs(broker) <= sinceMs));
      cleanups.push(() => timer.cancel(), newConnection.onClose(() => resolve(false)));
      if (connection !== undefined) cleanups.push(connection.onClose(() => resolve(true)));
    });
    for (const end of cleanups) end();
    return isGone;
  }

  /** Connects to a broker once, and fences it if its process has ended. */
  probe(id: NodeId): void {
    if (!this.#suspects.has(id)) void this.#investigate(id, [0]);
  }

  /** Like {@link probe}, for a process that may be exiting at this moment. */
  #suspect(id: NodeId): void {
    if (this.#suspects.has(id) || this.#controller.network === undefined) return;
    this.#suspects.add(id);
    void this.#investigate(id, PROBE_PAUSES_MS).finally(() => this.#suspects.delete(id));
  }

  /** Whether connections to a broker's registered endpoint are refused. */
  async isGone(broker: BrokerImage): Promise<boolean> {
    const { network, config } = this.#controller;
    const endpoint = peerEndpoint(broker, config.get("inter.broker.listener.name"));
    if (network === undefined || endpoint === undefined) return false;
    return await this.#probes.run(async () => {
      try {
        const connection = await network.connect(endpoint, { timeoutMs: TIMEOUT_MS });
        connection.close();
        return false;
      } catch (error) {
        return error instanceof NetworkError && error.code === "refused";
      }
    });
  }

  async #investigate(id: NodeId, pausesMs: readonly number[]): Promise<void> {
    const { platform: { clock, timers }, quorum, heartbeats } = this.#controller;
    const sinceMs = clock.monotonicMs();
    const epoch = quorum.image.brokers.get(id)?.epoch;
    for (const pauseMs of pausesMs) {
      if (pauseMs > 0) await timers.sleep(pauseMs);
      const broker = quorum.image.brokers.get(id);
      const isOpen = this.#controller.isActive && broker !== undefined && broker.epoch === epoch &&
        heartbeats.heardMs(broker) <= sinceMs;
      if (!isOpen) return;
      if (!await this.isGone(broker)) continue;
      const message = "fencing a broker: connections to its address are refused";
      return await this.#controller.fence(id, message, (now) => {
        const isDue = now.epoch === epoch && heartbeats.heardMs(now) <= sinceMs;
        if (isDue) heartbeats.markGone(now);
        return isDue;
      });
    }
  }
}

/**
 * What the brokers have reported to the active controller in their heartbeats (KIP-631): their metadata offset, shutdown
 * progress and slow disks. It is kept in memory only, so a newly active controller starts without any reports.
 * liveness.ts decides whether a broker is alive.
 */

import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import type { BrokerImage } from "../../../common/metadata/image.ts";

interface Session {
  readonly epoch: number;
  /** Whether the broker's registered process has sent a request to this controller. */
  isSeen: boolean;
  fenced: boolean;
  /** The offset up to which the broker has applied the metadata log. */
  metadataOffset: number;
  /**
   * The metadata offset that the other brokers must have applied before this broker may stop; -1 when it is not
   * stopping.
   */
  shutdownOffset: number;
  /** The log directories that the broker has reported as slow. */
  slowLogDirs: readonly Uuid[];
  /** Whether the broker has restarted and its new process is trying to register. */
  isReturning: boolean;
  /** Whether the broker sends a heartbeat as soon as it has applied a change. Kafka does not. */
  confirmsChanges: boolean;
  /** A metadata offset that the broker did not apply in time. Nobody waits for the broker until it has. */
  overdueOffset: number;
}

export interface HeartbeatState {
  readonly fenced: boolean;
  readonly metadataOffset: number;
  readonly confirmsChanges?: boolean;
  /**
   * The offset of the last record that the controller wrote for the broker's controlled shutdown while handling this
   * heartbeat. -1 if the controller wrote no such record.
   */
  readonly shutdownOffset: number;
}

export class BrokerHeartbeats {
  readonly #sessions = new Map<NodeId, Session>();
  readonly #listeners = new Set<(id: NodeId) => void>();

  /** Calls `listener` whenever {@link isBehind} may have changed for a broker. Returns a function that ends this. */
  onChange(listener: (id: NodeId) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Forgets all reports. */
  reset(brokers: Iterable<BrokerImage>): void {
    this.#sessions.clear();
    for (const broker of brokers) this.register(broker, false);
  }

  register(broker: Pick<BrokerImage, "id" | "epoch" | "fenced">, isSeen = true): void {
    this.#sessions.set(broker.id, {
      epoch: broker.epoch,
      isSeen,
      fenced: broker.fenced,
      metadataOffset: -1,
      shutdownOffset: -1,
      slowLogDirs: [],
      isReturning: false,
      confirmsChanges: false,
      overdueOffset: -1,
    });
    this.#notify(broker.id);
  }

  remove(id: NodeId): void {
    this.#sessions.delete(id);
    this.#notify(id);
  }

  /** Records a heartbeat. */
  touch(broker: Pick<BrokerImage, "id" | "epoch">, state: HeartbeatState): void {
    let session = this.#sessions.get(broker.id);
    if (session === undefined || session.epoch !== broker.epoch) {
      this.register({ ...broker, fenced: state.fenced });
      session = this.#sessions.get(broker.id)!;
    }
    session.isSeen = true;
    session.fenced = state.fenced;
    session.metadataOffset = state.metadataOffset;
    session.confirmsChanges = state.confirmsChanges ?? false;
    session.shutdownOffset = Math.max(session.shutdownOffset, state.shutdownOffset);
    this.#notify(broker.id);
  }

  /** Stores the slow disks that a broker reports. */
  noteSlow(id: NodeId, slowLogDirs: readonly Uuid[]): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.slowLogDirs = slowLogDirs;
  }

  /** Whether a broker has reported the disk of a directory as slow. */
  isSlow(id: NodeId, directory: Uuid): boolean {
    return this.#sessions.get(id)?.slowLogDirs.includes(directory) === true;
  }

  /** Marks a broker's session as fenced, when the controller fences the broker on its own initiative. */
  fence(id: NodeId): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.fenced = true;
    this.#notify(id);
  }

  /**
   * Whether every unfenced broker other than `id` has sent a request to this controller. Until a broker has sent a
   * request, the controller does not know whether that broker is alive.
   */
  hasHeardOthers(id: NodeId): boolean {
    return this.#others(id).every(({ isSeen }) => isSeen);
  }

  /** Records that a restarted process of broker `id` is trying to register. */
  noteReturn(id: NodeId): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.isReturning = true;
  }

  /**
   * Returns whether every unfenced broker other than `id` has contacted this controller or is trying to register again.
   */
  knowsOthers(id: NodeId): boolean {
    return this.#others(id).every(({ isSeen, isReturning }) => isSeen || isReturning);
  }

  /**
   * Returns whether all other unfenced brokers know that the stopping broker `id` has given up its leaderships. They
   * know this once they have applied the corresponding records.
   */
  othersKnowOfShutdown(id: NodeId): boolean {
    const shutdownOffset = this.#sessions.get(id)?.shutdownOffset ?? -1;
    return this.#others(id).every(({ metadataOffset }) => metadataOffset >= shutdownOffset);
  }

  /**
   * Whether an unfenced broker has not applied the metadata up to `offset`. False for a broker that does not confirm
   * changes at once, or has not reached its `overdueOffset`.
   */
  isBehind(id: NodeId, offset: number): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined) return false;
    const { fenced, confirmsChanges, metadataOffset, overdueOffset } = session;
    return !fenced && confirmsChanges && metadataOffset < offset && metadataOffset >= overdueOffset;
  }

  /** Returns the brokers for which {@link isBehind} is true. */
  behind(offset: number): NodeId[] {
    return [...this.#sessions.keys()].filter((id) => this.isBehind(id, offset));
  }

  /** Notes that a broker has not applied the metadata up to `offset` in time. */
  noteOverdue(id: NodeId, offset: number): void {
    this.#sessions.get(id)!.overdueOffset = offset;
    this.#notify(id);
  }

  #notify(id: NodeId): void {
    for (const listener of this.#listeners) listener(id);
  }

  /** The sessions of all other unfenced brokers. */
  #others(id: NodeId): Session[] {
    return [...this.#sessions].filter(([other, { fenced }]) => other !== id && !fenced)
      .map(([, session]) => session);
  }
}

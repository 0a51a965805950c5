/**
 * Tracks which registered brokers are alive, as seen by the active controller (KIP-631). A newly active controller
 * starts with an empty state. Pure: the caller supplies monotonic times in milliseconds.
 */

import type { NodeId, Uuid } from "../../core/ids.ts";
import type { BrokerImage } from "../../metadata/image.ts";

interface Session {
  readonly epoch: number;
  lastContactMs: number;
  /**
   * Whether the registered process has sent a request to this controller. If so, another process with its id is
   * refused until the session times out.
   */
  isSeen: boolean;
  fenced: boolean;
  /** The offset up to which the broker has applied the metadata log. */
  metadataOffset: number;
  /** The offset that the other brokers must have applied before this broker may stop; -1 when it is not stopping. */
  shutdownOffset: number;
  /** Directories on slow disks. */
  slowLogDirs: readonly Uuid[];
  /** Whether a new process of the broker wants to replace this one. */
  isReturning: boolean;
}

export interface HeartbeatState {
  readonly fenced: boolean;
  readonly metadataOffset: number;
  /**
   * The log end offset at the time when the broker's leaderships were moved away; -1 when the broker is not stopping.
   */
  readonly shutdownOffset: number;
}

export class BrokerHeartbeats {
  readonly #sessions = new Map<NodeId, Session>();
  readonly #sessionTimeoutMs: number;

  constructor(sessionTimeoutMs: number) {
    this.#sessionTimeoutMs = sessionTimeoutMs;
  }

  /** Starts over: every broker gets a full session timeout to find the new controller. */
  reset(brokers: Iterable<BrokerImage>, nowMs: number): void {
    this.#sessions.clear();
    for (const broker of brokers) this.register(broker, nowMs, false);
  }

  register(broker: Pick<BrokerImage, "id" | "epoch" | "fenced">, nowMs: number, isSeen = true): void {
    this.#sessions.set(broker.id, {
      epoch: broker.epoch,
      lastContactMs: nowMs,
      isSeen,
      fenced: broker.fenced,
      metadataOffset: -1,
      shutdownOffset: -1,
      slowLogDirs: [],
      isReturning: false,
    });
  }

  remove(id: NodeId): void {
    this.#sessions.delete(id);
  }

  touch(broker: Pick<BrokerImage, "id" | "epoch">, state: HeartbeatState, nowMs: number): void {
    let session = this.#sessions.get(broker.id);
    if (session === undefined || session.epoch !== broker.epoch) {
      this.register({ ...broker, fenced: state.fenced }, nowMs);
      session = this.#sessions.get(broker.id)!;
    }
    session.lastContactMs = nowMs;
    session.isSeen = true;
    session.fenced = state.fenced;
    session.metadataOffset = state.metadataOffset;
    session.shutdownOffset = Math.max(session.shutdownOffset, state.shutdownOffset);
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

  /** Whether the session of a broker's registered process is valid. */
  hasValidSession(broker: Pick<BrokerImage, "id" | "epoch">, nowMs: number): boolean {
    return nowMs < this.heardMs(broker) + this.#sessionTimeoutMs;
  }

  /** When a broker's registered process last sent a request to this controller; -Infinity for never. */
  heardMs({ id, epoch }: Pick<BrokerImage, "id" | "epoch">): number {
    const session = this.#sessions.get(id);
    return session?.isSeen === true && session.epoch === epoch ? session.lastContactMs : -Infinity;
  }

  /** Ends the session of a process that is known to have ended. */
  markGone(broker: Pick<BrokerImage, "id" | "epoch">): void {
    const session = this.#sessions.get(broker.id);
    if (session?.epoch !== broker.epoch) return;
    session.isSeen = false;
    session.fenced = true;
  }

  /** Unfenced brokers whose last request came at `sinceMs` or before. */
  silentSince(sinceMs: number): NodeId[] {
    return [...this.#sessions]
      .filter(([, { fenced, lastContactMs }]) => !fenced && lastContactMs <= sinceMs)
      .map(([id]) => id);
  }

  /** Unfenced brokers whose session has timed out. */
  expired(nowMs: number): NodeId[] {
    return this.silentSince(nowMs - this.#sessionTimeoutMs);
  }

  /** Extends the sessions of all silent brokers by a time in which no request could arrive. */
  forgive(durationMs: number, nowMs: number): void {
    for (const session of this.#sessions.values()) {
      session.lastContactMs = Math.min(nowMs, session.lastContactMs + durationMs);
    }
  }

  /** The broker was fenced without having requested it. */
  fence(id: NodeId): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.fenced = true;
  }

  /**
   * Whether every other unfenced broker has sent a request to this controller. A broker that has sent none may have
   * died long ago.
   */
  hasHeardOthers(id: NodeId): boolean {
    return this.#others(id).every(({ isSeen }) => isSeen);
  }

  /** A new process of a broker wants to register. */
  noteReturn(id: NodeId): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.isReturning = true;
  }

  /** Whether every other unfenced broker is known to be alive or coming back. */
  knowsOthers(id: NodeId): boolean {
    return this.#others(id).every(({ isSeen, isReturning }) => isSeen || isReturning);
  }

  /** Whether every other unfenced broker knows that a stopping broker leads nothing any more. */
  othersKnowOfShutdown(id: NodeId): boolean {
    const shutdownOffset = this.#sessions.get(id)?.shutdownOffset ?? -1;
    return this.#others(id).every(({ metadataOffset }) => metadataOffset >= shutdownOffset);
  }

  /** The sessions of all other unfenced brokers. */
  #others(id: NodeId): Session[] {
    return [...this.#sessions].filter(([other, { fenced }]) => other !== id && !fenced)
      .map(([, session]) => session);
  }
}

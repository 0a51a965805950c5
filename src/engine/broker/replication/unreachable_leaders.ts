/**
 * The leaders that this broker cannot connect to. Heartbeats name them, so that the controller can keep their partitions
 * writable (controller/brokers/broken_links.ts). A broker stays in the list until a connection succeeds, even if it no
 * longer leads, because it must not become the leader again before that.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Timer, Timers } from "../../../common/platform/platform.ts";
import { Repeater } from "../../../common/platform/time/repeater.ts";

export interface UnreachableLeadersParts {
  readonly timers: Timers;
  readonly logger: Logger;
  /** The pause before each attempt to connect. */
  readonly retryMs: number;
  /** Resolves with the reason why a broker is unreachable; with null if it is reachable, or is not running. */
  readonly problemOf: (id: NodeId) => Promise<string | null>;
  readonly onChange: () => void;
}

export class UnreachableLeaders {
  readonly #parts: UnreachableLeadersParts;
  readonly #unreachable = new Set<NodeId>();
  /** The brokers that are unreachable, or are about to be checked. */
  readonly #checks = new Map<NodeId, Timer>();
  #isStopped = false;

  constructor(parts: UnreachableLeadersParts) {
    this.#parts = parts;
  }

  get ids(): NodeId[] {
    return [...this.#unreachable];
  }

  /** Tries to connect to a broker after a pause, and repeats that while it fails. */
  check(id: NodeId): void {
    if (this.#isStopped || this.#checks.has(id)) return;
    const { timers, retryMs, problemOf } = this.#parts;
    const checks: Repeater = new Repeater(timers, async () => {
      const problem = await problemOf(id);
      if (checks.isCancelled) return null;
      if (problem === null) this.remove(id);
      else this.add(id, problem);
      return retryMs;
    });
    this.#checks.set(id, checks.runAfter(retryMs));
  }

  add(id: NodeId, reason: string): void {
    if (this.#isStopped || this.#unreachable.has(id)) return;
    this.#unreachable.add(id);
    this.check(id);
    this.#parts.logger.info("reporting a broker as unreachable to the controller", { broker: id, reason });
    this.#parts.onChange();
  }

  remove(id: NodeId): void {
    this.#checks.get(id)?.cancel();
    this.#checks.delete(id);
    if (!this.#unreachable.delete(id)) return;
    this.#parts.logger.info("a broker is no longer reported as unreachable", { broker: id });
    this.#parts.onChange();
  }

  stop(): void {
    this.#isStopped = true;
    for (const checks of this.#checks.values()) checks.cancel();
  }
}

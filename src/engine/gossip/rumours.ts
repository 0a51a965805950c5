/**
 * The membership updates that a node spreads. They are attached to messages that are sent anyway. The updates that were
 * sent least often go first (SWIM section 4.1).
 */

import type { NodeId } from "../../common/core/ids.ts";
import { MAX_NEWS } from "./messages.ts";
import type { News } from "./types.ts";

/** Each membership update is sent about `REPEATS_FACTOR * log2(cluster size)` times. */
const REPEATS_FACTOR = 3;

interface Rumour {
  readonly news: News;
  sendCount: number;
}

export class Rumours {
  readonly #rumours = new Map<NodeId, Rumour>();

  /** Adds a membership update about a node. It replaces any older update about that node. */
  add(news: News): void {
    this.#rumours.set(news.id, { news, sendCount: 0 });
  }

  forget(id: NodeId): void {
    this.#rumours.delete(id);
  }

  /**
   * Returns the updates to attach to the next message, starting with `first` if it is given. Counts them as sent, and
   * drops those that have been sent often enough.
   */
  take(memberCount: number, first: News | null): News[] {
    if (this.#rumours.size === 0) return first === null ? [] : [first];
    const maxSends = REPEATS_FACTOR * Math.ceil(Math.log2(memberCount + 2));
    const selected = [...this.#rumours.values()]
      .filter(({ news }) => news.id !== first?.id)
      .sort((one, other) => one.sendCount - other.sendCount)
      .slice(0, MAX_NEWS - 1);
    for (const rumour of selected) {
      if (++rumour.sendCount >= maxSends) this.#rumours.delete(rumour.news.id);
    }
    return [...(first === null ? [] : [first]), ...selected.map(({ news }) => news)];
  }
}

/**
 * The news that a node spreads. Items are piggybacked on messages that are sent anyway, and the least often sent items
 * go first (SWIM section 4.1).
 */

import type { NodeId } from "../core/ids.ts";
import { MAX_NEWS } from "./messages.ts";
import type { News } from "./types.ts";

/** How often each piece of news is sent, for each doubling of the cluster's size. */
const REPEATS_FACTOR = 3;

interface Rumour {
  readonly news: News;
  toldCount: number;
}

export class Rumours {
  readonly #rumours = new Map<NodeId, Rumour>();

  /** Adds a news item about a node. It replaces any older item about that node. */
  add(news: News): void {
    this.#rumours.set(news.id, { news, toldCount: 0 });
  }

  forget(id: NodeId): void {
    this.#rumours.delete(id);
  }

  /** The news for the next message, `first` before all others. */
  take(memberCount: number, first: News | null): News[] {
    if (this.#rumours.size === 0) return first === null ? [] : [first];
    const enough = REPEATS_FACTOR * Math.ceil(Math.log2(memberCount + 2));
    const told = [...this.#rumours.values()]
      .filter(({ news }) => news.id !== first?.id)
      .sort((one, other) => one.toldCount - other.toldCount)
      .slice(0, MAX_NEWS - 1);
    for (const rumour of told) {
      if (++rumour.toldCount >= enough) this.#rumours.delete(rumour.news.id);
    }
    return [...(first === null ? [] : [first]), ...told.map(({ news }) => news)];
  }
}

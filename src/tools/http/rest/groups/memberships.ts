/**
 * Remembers the member id and generation id of each REST consumer that identifies itself with a self-chosen
 * `consumerId`.
 *
 * The entries exist only in this node's memory, and all users share them. An entry stays after its member has left or
 * timed out; the coordinator then rejects its ids.
 */

import { FairMap } from "../../../../common/core/collections/fair_map.ts";

/** The member id and generation id that a REST consumer received when it joined its group. */
export interface Membership {
  readonly memberId: string;
  readonly generationId: number;
}

interface GivenIds {
  readonly consumerId?: string | undefined;
  readonly memberId?: string | null | undefined;
  readonly generationId?: number | null | undefined;
}

/** The maximum number of remembered members, of all users together. */
const MAX_MEMBERSHIPS = 10_000;

export class Memberships {
  readonly #memberships = new FairMap<string, Membership>(MAX_MEMBERSHIPS);

  /** Returns the ids that a request gives. Those it omits come from the entry of its `consumerId`. */
  idsOf(group: string, { consumerId, memberId, generationId }: GivenIds) {
    const known = consumerId === undefined ? undefined : this.#memberships.get(keyOf(group, consumerId));
    return { memberId: memberId ?? known?.memberId, generationId: generationId ?? known?.generationId };
  }

  keep(
    group: string,
    { user, name }: { readonly user: string; readonly name: string | undefined },
    { memberId, generationId }: Membership,
  ): void {
    if (name === undefined) return;
    this.#memberships.set(keyOf(group, name), { memberId, generationId }, user);
  }
}

const keyOf = (group: string, name: string) => JSON.stringify([group, name]);

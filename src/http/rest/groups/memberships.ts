/**
 * Remembers the member id and generation id of each REST consumer that identifies itself with a self-chosen
 * `consumerId`.
 *
 * The entries exist only in this node's memory, and all users share them. An entry stays after its member has left or
 * timed out; the coordinator then rejects its ids.
 */

/** The member id and generation id that a REST consumer received when it joined its group. */
export interface Membership {
  readonly memberId: string;
  readonly generationId: number;
}

/** The maximum number of remembered members; the oldest registration is evicted first. */
const MAX_MEMBERSHIPS = 10_000;

export class Memberships {
  readonly #memberships = new Map<string, Membership>();

  find(group: string, name: string | undefined): Membership | undefined {
    return name === undefined ? undefined : this.#memberships.get(keyOf(group, name));
  }

  keep(group: string, name: string | undefined, { memberId, generationId }: Membership): void {
    if (name === undefined) return;
    const key = keyOf(group, name);
    this.#memberships.delete(key);
    this.#memberships.set(key, { memberId, generationId });
    if (this.#memberships.size <= MAX_MEMBERSHIPS) return;
    const [oldest] = this.#memberships.keys();
    this.#memberships.delete(oldest!);
  }
}

const keyOf = (group: string, name: string) => JSON.stringify([group, name]);

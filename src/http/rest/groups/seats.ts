/**
 * Remembers the member id and generation id of each REST consumer that identifies itself with a self-chosen
 * `consumerId`.
 */

/** The member id and generation id that a REST consumer received when it joined its group. */
export interface Seat {
  readonly memberId: string;
  readonly generationId: number;
}

/** The maximum number of remembered members; the oldest registration is evicted first. */
const MAX_SEATS = 10_000;

export class Seats {
  readonly #seats = new Map<string, Seat>();

  find(group: string, name: string | undefined): Seat | undefined {
    return name === undefined ? undefined : this.#seats.get(keyOf(group, name));
  }

  keep(group: string, name: string | undefined, { memberId, generationId }: Seat): void {
    if (name === undefined) return;
    const key = keyOf(group, name);
    this.#seats.delete(key);
    this.#seats.set(key, { memberId, generationId });
    if (this.#seats.size <= MAX_SEATS) return;
    const [oldest] = this.#seats.keys();
    this.#seats.delete(oldest!);
  }
}

const keyOf = (group: string, name: string) => JSON.stringify([group, name]);

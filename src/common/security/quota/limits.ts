/**
 * Finds the quota that applies to a client. Quotas are set for a user, a client id, or both (KIP-13, KIP-55, KIP-257).
 * The most specific quota applies. A user quota is shared by all clients of that user, and a client id quota by all
 * clients with that id.
 *
 * A default quota is not one shared budget: each user or client id gets the full limit.
 */

/** A quota entity with its limits, as in the metadata log. A null `entityName` means the default entity. */
export interface QuotaEntity {
  readonly entity: readonly { readonly entityType: string; readonly entityName: string | null }[];
  readonly limits: ReadonlyMap<string, number>;
}

/** The quota limit that applies to a client. Clients with the same `sharedBy` key share the limit. */
export interface AppliedLimit {
  readonly limit: number;
  /** The entity that sets the limit. */
  readonly source: QuotaEntity;
  /** The user and the client id of the clients that share the limit; null for a part that does not matter. */
  readonly user: string | null;
  readonly clientId: string | null;
  readonly sharedBy: string;
}

/**
 * The user or client id of a quota entity: a name, null for the default, or undefined if the entity has no such
 * component.
 */
type Part = string | null | undefined;

/** The limits of one kind, such as `producer_byte_rate`. */
export class ClientLimits {
  readonly #kind: string;
  /** The entities that have a limit of this kind, by user and then by client id. */
  readonly #entities = new Map<Part, Map<Part, QuotaEntity>>();

  constructor(kind: string, entities: Iterable<QuotaEntity>) {
    this.#kind = kind;
    for (const one of entities) {
      const part = (type: string) => one.entity.find(({ entityType }) => entityType === type)?.entityName;
      const [user, clientId] = [part("user"), part("client-id")];
      if (!one.limits.has(kind) || (user === undefined && clientId === undefined)) continue;
      this.#entities.set(user, (this.#entities.get(user) ?? new Map()).set(clientId, one));
    }
  }

  get isEmpty(): boolean {
    return this.#entities.size === 0;
  }

  /** The limit for a client; null when it has none. */
  find(user: string, clientId: string): AppliedLimit | null {
    for (const userPart of [user, null, undefined]) {
      const byClientId = this.#entities.get(userPart);
      if (byClientId === undefined) continue;
      for (const clientPart of [clientId, null, undefined]) {
        const source = byClientId.get(clientPart);
        if (source === undefined) continue;
        const sharers = {
          user: userPart === undefined ? null : user,
          clientId: clientPart === undefined ? null : clientId,
        };
        const sharedBy = JSON.stringify([sharers.user, sharers.clientId]);
        return { limit: source.limits.get(this.#kind)!, source, ...sharers, sharedBy };
      }
    }
    return null;
  }
}

/** What the clients that share one limit use of it on one broker. */
export interface QuotaUse {
  readonly source: QuotaEntity;
  /** Kafka's name of the limit. */
  readonly quota: string;
  readonly user: string | null;
  readonly clientId: string | null;
  readonly ip: string | null;
  /** The average of the quota windows, in the unit of the limit; null if the controller measures it. */
  readonly rate: number | null;
  readonly isThrottled: boolean;
}

/**
 * A client at its quota alternates between delays and requests, so it counts as throttled for this long after a delay.
 */
export const THROTTLED_FOR_MS = 10_000;

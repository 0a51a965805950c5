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
  readonly sharedBy: string;
}

/**
 * The user or client id of a quota entity: a name, null for the default, or undefined if the entity has no such
 * component.
 */
type Part = string | null | undefined;

function keyOf(user: Part, clientId: Part): string {
  return JSON.stringify([user === undefined ? 0 : user, clientId === undefined ? 0 : clientId]);
}

/** The limits of one kind, such as `producer_byte_rate`. */
export class ClientLimits {
  readonly #limits = new Map<string, number>();

  constructor(kind: string, entities: Iterable<QuotaEntity>) {
    for (const { entity, limits } of entities) {
      const limit = limits.get(kind);
      if (limit === undefined) continue;
      const part = (type: string) => entity.find(({ entityType }) => entityType === type)?.entityName;
      const user = part("user");
      const clientId = part("client-id");
      if (user !== undefined || clientId !== undefined) this.#limits.set(keyOf(user, clientId), limit);
    }
  }

  get isEmpty(): boolean {
    return this.#limits.size === 0;
  }

  /** The limit for a client; null when it has none. */
  find(user: string, clientId: string): AppliedLimit | null {
    const own = keyOf(user, clientId);
    const candidates = [
      [own, own],
      [keyOf(user, null), own],
      [keyOf(user, undefined), keyOf(user, undefined)],
      [keyOf(null, clientId), own],
      [keyOf(null, null), own],
      [keyOf(null, undefined), keyOf(user, undefined)],
      [keyOf(undefined, clientId), keyOf(undefined, clientId)],
      [keyOf(undefined, null), keyOf(undefined, clientId)],
    ] as const;
    for (const [entity, sharedBy] of candidates) {
      const limit = this.#limits.get(entity);
      if (limit !== undefined) return { limit, sharedBy };
    }
    return null;
  }
}

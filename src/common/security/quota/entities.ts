/** Validates quota entities and limits, with the same checks as Kafka (KIP-546, KIP-612). */

import { entryOf } from "../../core/collections/tables.ts";
import type { HostAddresses } from "./host_addresses.ts";

/** The entity types that a quota can apply to. */
export const ENTITY_TYPES: readonly string[] = ["user", "client-id", "ip"];

/** The quota keys for users and client ids, and whether the value of each must be an integer. */
const clientKeys: Readonly<Record<string, "whole" | "any">> = {
  producer_byte_rate: "whole",
  consumer_byte_rate: "whole",
  request_percentage: "any",
  controller_mutation_rate: "any",
};
const ipKeys: typeof clientKeys = { connection_creation_rate: "whole" };
/** The keys of all quotas. */
export const QUOTA_KEYS: readonly string[] = Object.keys({ ...clientKeys, ...ipKeys });
const INT_MAX = 2147483647;
const LONG_MAX = 9223372036854775807;

type Entity = readonly { readonly entityType: string; readonly entityName: string | null }[];

/**
 * Returns the error message for an invalid quota entity, or null if it is valid. `hosts` resolves the host names of IP
 * entities.
 */
export function entityProblem(entity: Entity, hosts: Pick<HostAddresses, "of">): string | null {
  if (entity.length === 0) return "Invalid empty client quota entity";
  const types = entity.map(({ entityType }) => entityType);
  if (new Set(types).size < types.length) return "Invalid client quota entity, duplicate entity entry";
  for (const { entityType, entityName } of entity) {
    if (!ENTITY_TYPES.includes(entityType)) return `Unhandled client quota entity type: ${entityType}`;
    if (entityName === "") return `Empty ${entityType} not supported`;
  }
  const ip = entity.find(({ entityType }) => entityType === "ip");
  if (ip === undefined) return null;
  if (types.length > 1) return "An IP entity cannot be combined with a user or a client id";
  return ip.entityName === null || hosts.of(ip.entityName) !== undefined
    ? null
    : `${ip.entityName} is not a valid IP or resolvable host.`;
}

/** Returns the host names and addresses of all IP entities. */
export function hostsIn(entities: Iterable<Entity>): string[] {
  return [...entities].flat().flatMap(({ entityType, entityName }) =>
    entityType === "ip" && entityName !== null ? [entityName] : []
  );
}

/** Returns the error message if the quota `key` or its `value` is invalid for the entity, otherwise null. */
export function limitProblem(entity: Entity, key: string, value: number): string | null {
  const isIp = entity.some(({ entityType }) => entityType === "ip");
  const kind = entryOf(isIp ? ipKeys : clientKeys, key);
  if (kind === undefined) return `Invalid configuration key ${key}`;
  if (!Number.isFinite(value)) return `Quota ${key} must be a finite number`;
  if (value <= 0) return `Quota ${key} must be greater than 0`;
  if (kind === "whole" && Math.abs(value % 1) > 1e-6) return `${key} cannot be a fractional value.`;
  if (kind === "whole" && value > LONG_MAX) return `Proposed value for ${key} is too large for a LONG.`;
  return isIp && value > INT_MAX ? `Proposed value for ${key} is too large for an INT.` : null;
}

/** DescribeClientQuotas (48): the limits of users, client ids and addresses that match a filter (KIP-546, KIP-612). */

import { DEFAULT_SLOTS, inMapOrder, javaHash } from "../../../common/core/bytes/java_hash.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  describeClientQuotas,
  type DescribeClientQuotasRequest,
} from "../../../common/protocol/messages/48_describe_client_quotas.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { ENTITY_TYPES } from "../../../common/security/quota/entities.ts";
import type { QuotaEntity, QuotaUse } from "../../../common/security/quota/limits.ts";
import { brokerApi } from "./declaration.ts";

type Component = DescribeClientQuotasRequest["components"][number];

const MatchType = { EXACT: 0, DEFAULT: 1, SPECIFIED: 2 } as const;

export const describeClientQuotasApi = brokerApi(describeClientQuotas, {
  needs: ({ access }) => access.onCluster(ClusterPermission.DESCRIBE_CONFIGS),
  serve: ({ metadata, quotas }) => ({ components, strict, wantsUse }) => {
    const problem = problemOf(components);
    if (problem !== null) return { ...problem, entries: null };
    const found = ordered([...metadata.image.clientQuotas.values()], components)
      .filter((one) => matches(one, components, strict));
    return {
      errorCode: ErrorCode.NONE,
      errorMessage: "",
      entries: found.map(({ entity, limits }) => ({ entity, values: valuesOf(limits) })),
      uses: wantsUse ? usesOf(found, quotas.uses()) : null,
    };
  },
});

function usesOf(entities: readonly QuotaEntity[], uses: readonly QuotaUse[]) {
  const bySource = Map.groupBy(uses, ({ source }) => source);
  return entities.flatMap((entity, entry) =>
    bySource.get(entity)?.map((use) => ({ ...use, entry, key: use.quota, rate: use.rate ?? -1 })) ?? []
  );
}

/**
 * Sorts quota entities into the order in which Kafka returns them, which is the iteration order of a Java hash map.
 *
 * The order depends on the request's filter, because Kafka serves filtered requests from separate index maps.
 */
function ordered(all: readonly QuotaEntity[], components: readonly Component[]): readonly QuotaEntity[] {
  const entities = inMapOrder(all, hashOf);
  const byType = [...components].sort((a, b) => a.entityType < b.entityType ? -1 : 1);
  const first = byType.find(({ matchType }) => matchType !== MatchType.SPECIFIED) ?? byType[0];
  if (first === undefined) return entities;
  const found = inMapOrder(entities.filter((one) => matches(one, [first], false)), hashOf, DEFAULT_SLOTS);
  // Kafka copies the matching entities into a new hash map, which is sized for their number. A different size gives a
  // different iteration order, so the entities are sorted again.
  return inMapOrder(found, hashOf, 2 ** Math.ceil(Math.log2(Math.floor(found.length / 0.75 + 1))));
}

/** Computes the same hash as Kafka's `ClientQuotaEntity.hashCode`. */
function hashOf({ entity }: QuotaEntity): number {
  return entity.reduce(
    (sum, { entityType, entityName }) =>
      (sum + (javaHash(entityType) ^ (entityName === null ? 0 : javaHash(entityName)))) | 0,
    31,
  );
}

function valuesOf(limits: QuotaEntity["limits"]) {
  const hashOfKey = ([key]: readonly [string, number]) => javaHash(key);
  const changes = inMapOrder([...limits], hashOfKey, DEFAULT_SLOTS);
  return inMapOrder(changes, hashOfKey).map(([key, value]) => ({ key, value }));
}

function matches({ entity }: QuotaEntity, components: readonly Component[], isStrict: boolean): boolean {
  // With a strict filter, an entity must have exactly the same components as the filter. So a strict filter without
  // components matches nothing.
  if (isStrict && entity.length !== components.length) return false;
  return components.every(({ entityType, matchType, match }) => {
    const part = entity.find((one) => one.entityType === entityType);
    if (part === undefined) return false;
    return matchType === MatchType.SPECIFIED || part.entityName === match;
  });
}

function problemOf(components: readonly Component[]) {
  const refuse = (errorMessage: string, errorCode: number = ErrorCode.INVALID_REQUEST) => ({
    errorCode,
    errorMessage,
  });
  const types = components.map(({ entityType }) => entityType);
  for (const { entityType, matchType, match } of components) {
    if (entityType === "") return refuse("Invalid empty entity type.");
    if (types.filter((type) => type === entityType).length > 1) {
      return refuse(`Entity type ${entityType} cannot appear more than once in the filter.`);
    }
    if (!ENTITY_TYPES.includes(entityType)) {
      return refuse(`Unsupported entity type ${entityType}`, ErrorCode.UNSUPPORTED_VERSION);
    }
    if (!(Object.values(MatchType) as number[]).includes(matchType)) {
      return refuse(`Unknown match type ${matchType}`);
    }
    if ((matchType === MatchType.EXACT) !== (match !== null)) {
      return refuse("A match string is required for an exact match, and not allowed for other match types.");
    }
  }
  return types.includes("ip") && types.length > 1
    ? refuse("An ip cannot be combined with a user or a client-id.")
    : null;
}

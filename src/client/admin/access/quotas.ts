/** Reads and changes the quotas of clients. */

import { describeClientQuotas } from "../../../common/protocol/messages/48_describe_client_quotas.ts";
import { alterClientQuotas } from "../../../common/protocol/messages/49_alter_client_quotas.ts";
import type { Cluster } from "../../cluster.ts";
import { mustSucceed } from "../../errors.ts";
import { callController } from "../call.ts";

/**
 * One component of a quota's entity, such as a user or a client id. A null name means the default for that entity type.
 */
export interface QuotaPart {
  readonly entityType: string;
  readonly entityName: string | null;
}

export interface ClientQuota {
  readonly entity: readonly QuotaPart[];
  readonly limits: Readonly<Record<string, number>>;
}

const MatchType = { EXACT: 0, DEFAULT: 1 } as const;

function filterOf(parts: readonly QuotaPart[]) {
  const components = parts.map(({ entityType, entityName }) => ({
    entityType,
    matchType: entityName === null ? MatchType.DEFAULT : MatchType.EXACT,
    match: entityName,
  }));
  return { components, strict: false };
}

/** Lists the quotas whose entities contain all of `parts`. Throws `BrokerError`. */
export async function listQuotas(cluster: Cluster, parts: readonly QuotaPart[]): Promise<ClientQuota[]> {
  const response = await cluster.sendToAny(describeClientQuotas, filterOf(parts));
  mustSucceed("cannot list quotas", response);
  return (response.entries ?? []).map(({ entity, values }) => ({
    entity,
    limits: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

/**
 * Returns what clients use of those quotas on one broker, or null if the broker does not report it. Throws `BrokerError`
 * and `NetworkError`.
 */
export async function quotaUsesOn(cluster: Cluster, broker: number, parts: readonly QuotaPart[]) {
  const response = await cluster.send(broker, describeClientQuotas, { ...filterOf(parts), wantsUse: true });
  mustSucceed("cannot list quotas", response);
  return response.uses?.map(({ entry, key, rate, ...client }) => ({
    ...client,
    entity: response.entries![entry]!.entity,
    name: key,
    broker,
    rate: rate < 0 ? null : rate,
  })) ?? null;
}

/** Sets the limits of one entity. A null value removes the limit. Throws `BrokerError`. */
export async function alterQuota(
  cluster: Cluster,
  entity: readonly QuotaPart[],
  limits: ReadonlyMap<string, number | null>,
  { validateOnly = false } = {},
): Promise<void> {
  const ops = [...limits].map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }));
  const request = { entries: [{ entity, ops }], validateOnly };
  const { entries } = await callController(cluster, alterClientQuotas, request);
  mustSucceed("cannot change quota", entries[0]!);
}

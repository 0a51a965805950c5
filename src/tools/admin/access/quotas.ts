/** The operations on the quotas of users, client ids and addresses. */

import { NetworkError } from "../../../common/platform/network/network.ts";
import { runningBrokers } from "../cluster/brokers.ts";
import { brokerId } from "../fields.ts";
import * as client from "../../../client/admin/access/quotas.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { QUOTA_KEYS } from "../../../common/security/quota/entities.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { changeOperation, operation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import { boolean, list, mapOf, nullable, number, optional, type ShapeOf, string, struct } from "../schema.ts";
import { type Change } from "../change.ts";
import { planOf, type Step, step } from "../plan.ts";
import { type Cluster } from "../../../client/cluster.ts";
import { withoutType } from "./principal.ts";

const part = (what: string) =>
  optional(string({ description: `${what}; \`*\` is the default for all others.`, maxLength: 1_000 }));

const entity = { user: part("A user"), clientId: part("A client id"), ip: part("An address") };

function partsOf({ user, clientId, ip }: ShapeOf<typeof entity>): client.QuotaPart[] {
  const names = [["user", user], ["client-id", clientId], ["ip", ip]] as const;
  return names.flatMap(([entityType, name]) =>
    name === undefined ? [] : [{ entityType, entityName: name === "*" ? null : name }]
  );
}

/**
 * Converts the given user, client id and address into the parts of a quota entity. Throws {@link UsageError} if none of
 * the three is given.
 */
export function requiredParts(input: ShapeOf<typeof entity>): client.QuotaPart[] {
  const parts = partsOf(input);
  if (parts.length === 0) {
    throw new UsageError("missing quota target; specify a user, a client id or an address");
  }
  return parts;
}

/** Reads the spellings of Kafka's tools and of ACLs: `<default>` is the default, and `User:bob` is the user bob. */
function normalizedEntity<Entity extends ShapeOf<typeof entity>>(given: Entity): Entity {
  const meant = (["user", "clientId", "ip"] as const).flatMap((part) => {
    const name = given[part];
    if (name === undefined) return [];
    return [[part, name === "<default>" ? "*" : part === "user" ? withoutType(name) : name]];
  });
  return { ...given, ...Object.fromEntries(meant) };
}

const hasOtherSpelling = (given: ShapeOf<typeof entity>) =>
  entityText(normalizedEntity(given)) !== entityText(given);

/** Normalizes `<default>` and `User:bob` in an entity, unless a quota is stored under that literal name. */
export async function resolvedEntity<Entity extends ShapeOf<typeof entity>>(
  cluster: Cluster,
  given: Entity,
): Promise<Entity> {
  return hasOtherSpelling(given) && await limitsOf(cluster, given) === undefined
    ? normalizedEntity(given)
    : given;
}

/** The warning about a quota that is stored under a literal name that no client has; undefined for any other. */
export function misspellingOf(stored: ShapeOf<typeof entity>): string | undefined {
  if (!hasOtherSpelling(stored)) return undefined;
  return `the quota of ${
    entityText(stored)
  } matches only a client with exactly that name; remove it, and set one for ${
    entityText(normalizedEntity(stored))
  }`;
}

function entityText({ user, clientId, ip }: ShapeOf<typeof entity>): string {
  return Object.entries({ user, clientId, ip }).flatMap(([part, name]) =>
    name === undefined ? [] : `${part}=${name}`
  ).join();
}

type Limits = Readonly<Record<string, number>>;

/** The limits of exactly this entity; undefined if it has none. */
async function limitsOf(cluster: Cluster, input: ShapeOf<typeof entity>): Promise<Limits | undefined> {
  const parts = requiredParts(input);
  return (await client.listQuotas(cluster, parts)).find((one) => one.entity.length === parts.length)?.limits;
}

/** The step that sets limits of an entity; a null value removes one. `now` has its current limits. */
export function quotaStep(
  cluster: Cluster,
  { user, clientId, ip }: ShapeOf<typeof entity>,
  { now, limits }: { readonly now: Limits | undefined; readonly limits: ReadonlyMap<string, number | null> },
): Step {
  const target = { user, clientId, ip };
  const parts = requiredParts(target);
  const isEmptied = [...Object.keys(now ?? {}), ...limits.keys()].every((name) => limits.get(name) === null);
  const warning = isEmptied ? undefined : misspellingOf(target);
  const change: Change = {
    action: isEmptied ? "delete" : now === undefined ? "create" : "change",
    kind: "quota",
    name: entityText(target),
    ...warning !== undefined && { warning },
    details: [...limits].map(([name, value]) =>
      `${name}: ${now?.[name] === undefined ? "" : `${now[name]} -> `}${value ?? "none"}`
    ),
  };
  const send = (validateOnly: boolean) => client.alterQuota(cluster, parts, limits, { validateOnly });
  return step(change, () => send(false), () => send(true));
}

function namesOf(entity: readonly client.QuotaPart[]) {
  const nameOf = (type: string) => {
    const found = entity.find(({ entityType }) => entityType === type);
    return found === undefined ? null : found.entityName ?? "*";
  };
  return { user: nameOf("user"), clientId: nameOf("client-id"), ip: nameOf("ip") };
}

/** Returns the use of the quotas on all running brokers, highest first, and the brokers that do not report it. */
async function usesOf(cluster: Cluster, parts: readonly client.QuotaPart[]) {
  const brokers = await runningBrokers(cluster, undefined);
  const results = await Promise.all(
    brokers.map((id) =>
      client.quotaUsesOn(cluster, id, parts).catch((error) => {
        if (error instanceof NetworkError) return null;
        throw error;
      })
    ),
  );
  return {
    uses: results.flatMap((uses) => uses ?? []).sort((a, b) => (b.rate ?? 0) - (a.rate ?? 0)),
    unmeasured: brokers.filter((_, index) => results[index] === null),
  };
}

const names = { user: nullable(string()), clientId: nullable(string()), ip: nullable(string()) };

export const listQuotas = operation({
  name: "listQuotas",
  route: "GET /quotas",
  tag: "Access",
  summary: "Lists quotas, and what clients use of them",
  needs: [ClusterPermission.DESCRIBE_CONFIGS],
  input: entity,
  output: struct({
    quotas: list(struct({
      ...names,
      limits: mapOf(number()),
      uses: list(
        struct({
          name: string({ description: "The name of the limit." }),
          ...names,
          broker: brokerId,
          rate: nullable(number({
            description: "The recent average, in the unit of the limit; null for `controller_mutation_rate`.",
          })),
          isThrottled: boolean({
            description: "True if the quota has caused a delay in the last ten seconds.",
          }),
        }),
        {
          description:
            "The clients that have used a limit lately, for each broker. The highest rate comes first.",
        },
      ),
    })),
    unmeasured: list(brokerId, {
      description:
        "The running brokers whose use is missing, because they are unreachable or do not report it.",
    }),
  }),
  async run(cluster, input) {
    const parts = partsOf(await resolvedEntity(cluster, input));
    const stored = await client.listQuotas(cluster, parts);
    const { uses, unmeasured } = stored.length === 0
      ? { uses: [], unmeasured: [] }
      : await usesOf(cluster, parts);
    const keyOf = ({ entity }: Pick<client.ClientQuota, "entity">) => JSON.stringify(namesOf(entity));
    const usesByEntity = Map.groupBy(uses, keyOf);
    const quotas = stored.map((one) => ({
      ...namesOf(one.entity),
      limits: one.limits,
      uses: usesByEntity.get(keyOf(one))?.map(({ entity: _, ...use }) => use) ?? [],
    }));
    return { quotas, unmeasured };
  },
});

export const setQuota = changeOperation({
  name: "setQuota",
  route: "PATCH /quotas",
  changesAccess: true,
  tag: "Access",
  summary: "Sets limits of a user, client id or address",
  needs: [ClusterPermission.ALTER_CONFIGS],
  input: {
    ...entity,
    limits: mapOf(nullable(number()), {
      description:
        "Limits for each broker under Kafka's names, such as `producer_byte_rate` and `consumer_byte_rate` in bytes per second, or `request_percentage`; null removes one.",
      maxProperties: 20,
    }),
  },
  async plan(cluster, given) {
    const input = await resolvedEntity(cluster, given);
    const limits = new Map(Object.entries(input.limits));
    return planOf(quotaStep(cluster, input, { now: await limitsOf(cluster, input), limits }));
  },
});

export const removeQuota = changeOperation({
  name: "removeQuota",
  route: "DELETE /quotas",
  changesAccess: true,
  tag: "Access",
  summary: "Removes limits of a user, client id or address",
  needs: [ClusterPermission.ALTER_CONFIGS],
  input: {
    ...entity,
    names: optional(list(string(), { description: "The limits to remove; by default all.", minItems: 1 })),
  },
  async plan(cluster, { names, ...given }) {
    const input = await resolvedEntity(cluster, given);
    const now = await limitsOf(cluster, input);
    const stored = Object.keys(now ?? {});
    const removed = stored.filter((name) => names?.includes(name) ?? true);
    if (removed.length === 0) throw new OperationError("missing", "there is no such quota");
    const stray = names?.find((name) => !stored.includes(name) && !QUOTA_KEYS.includes(name));
    if (stray !== undefined) {
      throw new UsageError(`unknown quota "${stray}"; expected ${QUOTA_KEYS.join(", ")}`);
    }
    return planOf(quotaStep(cluster, input, { now, limits: new Map(removed.map((name) => [name, null])) }));
  },
});

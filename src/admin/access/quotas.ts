/** The operations on the quotas of users, client ids and addresses. */

import * as client from "../../client/admin/access/quotas.ts";
import { parseSize } from "../../config/units.ts";
import { UsageError } from "../../core/errors.ts";
import { ClusterRight } from "../../security/acl/rights.ts";
import { operation, OperationError } from "../operation.ts";
import { list, mapOf, nullable, number, optional, type ShapeOf, string, struct } from "../schema.ts";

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

/** Parses a quota limit: a plain number, or a size such as `10MiB`. */
export function parseLimit(name: string, text: string): number {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : parseSize(text);
  if (value === null) {
    throw new UsageError(`${name}: invalid limit "${text}"; expected a number such as 1000 or 10MiB`);
  }
  return value;
}

export const listQuotas = operation({
  name: "listQuotas",
  route: "GET /quotas",
  tag: "Access",
  summary: "Lists quotas",
  needs: [ClusterRight.DESCRIBE_CONFIGS],
  input: entity,
  output: struct({
    quotas: list(struct({
      user: nullable(string()),
      clientId: nullable(string()),
      ip: nullable(string()),
      limits: mapOf(number()),
    })),
  }),
  async run(cluster, input) {
    const quotas = (await client.listQuotas(cluster, partsOf(input))).map(({ entity, limits }) => {
      const nameOf = (type: string) => {
        const found = entity.find(({ entityType }) => entityType === type);
        return found === undefined ? null : found.entityName ?? "*";
      };
      return { user: nameOf("user"), clientId: nameOf("client-id"), ip: nameOf("ip"), limits };
    });
    return { quotas };
  },
});

export const setQuota = operation({
  name: "setQuota",
  route: "PATCH /quotas",
  changesAccess: true,
  tag: "Access",
  summary: "Sets limits of a user, client id or address",
  needs: [ClusterRight.ALTER_CONFIGS],
  input: {
    ...entity,
    limits: mapOf(nullable(number()), {
      description: "Limits under Kafka's names, such as `producer_byte_rate`; null removes one.",
      maxProperties: 20,
    }),
  },
  run: (cluster, input) =>
    client.alterQuota(cluster, requiredParts(input), new Map(Object.entries(input.limits))),
});

export const removeQuota = operation({
  name: "removeQuota",
  route: "DELETE /quotas",
  changesAccess: true,
  tag: "Access",
  summary: "Removes limits of a user, client id or address",
  needs: [ClusterRight.ALTER_CONFIGS],
  input: {
    ...entity,
    names: optional(list(string(), { description: "The limits to remove; by default all." })),
  },
  async run(cluster, { names = [], ...input }) {
    const parts = requiredParts(input);
    const found = (await client.listQuotas(cluster, parts)).find((one) => one.entity.length === parts.length);
    const removed = Object.keys(found?.limits ?? {}).filter((name) =>
      names.length === 0 || names.includes(name)
    );
    if (removed.length === 0) throw new OperationError("missing", "there is no such quota");
    await client.alterQuota(cluster, parts, new Map(removed.map((name) => [name, null])));
  },
});

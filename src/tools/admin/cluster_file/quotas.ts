/**
 * The section `quotas` of a cluster file: a list with the fields of the operation `setQuota`. Limits that the file
 * omits are removed only with `--prune`. `--scope` is matched against the user, or else the client id; default and IP
 * quotas are outside every scope.
 */

import { parseLimit } from "../access/quota_rows.ts";
import { compareTexts } from "../../../common/core/collections/lists.ts";
import { limitProblem } from "../../../common/security/quota/entities.ts";
import {
  listQuotas,
  misspellingOf,
  quotaStep,
  requiredParts,
  resolvedEntity,
  setQuota,
} from "../access/quotas.ts";
import type { Field } from "./field.ts";
import { isPruned, type Section, tellBeyond, warnOutsideScope } from "./section.ts";
import { concurrent, mustBeAccepted, type Step } from "../plan.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";

const PARTS = ["user", "clientId", "ip"] as const;

type Entity = Partial<Record<(typeof PARTS)[number], string>>;
type Limits = Readonly<Record<string, number>>;

/**
 * Builds a quota entity from the parts that are set. The fixed order (user, client id, address) makes entities
 * comparable as JSON.
 */
function entityOf(nameOf: (part: (typeof PARTS)[number]) => string | null | undefined): Entity {
  return Object.fromEntries(
    PARTS.map((part) => [part, nameOf(part) ?? null]).filter(([, name]) => name !== null),
  );
}

function readQuota(field: Field) {
  const fields = field.fields([...PARTS, "limits"]);
  const entity = entityOf((part) => fields[part]?.read(setQuota.input[part]));
  const parts = field.parsed(() => requiredParts(entity));
  const limits = [...(fields.limits ?? field.missing("limits")).entries()].map(([name, limit]) => {
    const text = limit.text();
    const value = limit.parsed(() => parseLimit(name, text));
    const problem = limitProblem(parts, name, value);
    if (problem !== null) throw limit.invalid(problem);
    return [name, value] as const;
  });
  return { field, entity, limits: Object.fromEntries(limits) };
}

/** Throws if two quotas have the same entity. */
function byEntity(quotas: readonly ReturnType<typeof readQuota>[]) {
  const found = new Map<string, ReturnType<typeof readQuota>>();
  for (const quota of quotas) {
    const key = JSON.stringify(quota.entity);
    if (found.has(key)) throw quota.field.invalid("duplicate quota; put all its limits in one entry");
    found.set(key, quota);
  }
  return found;
}

/** Returns the limits that must change. A null value removes the limit. */
function differences(now: Limits, wanted: Limits, prune: boolean): Map<string, number | null> {
  const names = Object.keys(prune ? { ...wanted, ...now } : wanted);
  return new Map(
    names.filter((name) => now[name] !== wanted[name]).map((name) => [name, wanted[name] ?? null]),
  );
}

async function allQuotas(cluster: Parameters<typeof listQuotas.run>[0]) {
  const { quotas } = await listQuotas.run(cluster, {});
  const all = quotas.map((one) => ({ entity: entityOf((part) => one[part]), limits: one.limits }));
  return new Map(all.map((one) => [JSON.stringify(one.entity), one]));
}

export const quotasSection: Section = {
  read(section) {
    const written = section.list().map(readQuota);
    byEntity(written);
    return async (options) => {
      const { cluster } = options;
      const resolved = await mapConcurrently(written, async (quota) => {
        const entity = await section.requested(resolvedEntity(cluster, quota.entity));
        const problem = misspellingOf(entity);
        if (problem !== undefined) options.note(problem);
        return { ...quota, entity };
      });
      const wanted = byEntity(resolved);
      const existing = await section.requested(allQuotas(cluster));
      const steps = await mapConcurrently(
        new Map([...wanted, ...existing]),
        async ([key, { entity }]): Promise<Step[]> => {
          const now = existing.get(key)?.limits;
          const quota = wanted.get(key);
          const name = entity.user ?? entity.clientId ?? "*";
          const owner = name === "*" ? null : name;
          const limits = differences(
            now ?? {},
            quota?.limits ?? {},
            isPruned(options, owner),
          );
          const unnamed = Object.keys(now ?? {}).filter((limit) => !(limit in (quota?.limits ?? {})));
          tellBeyond(options, "quota", unnamed.map((limit) => `${limit} of ${entity.ip ?? name}`));
          if (limits.size === 0) return [];
          if (now === undefined) warnOutsideScope(options, "a quota", [owner]);
          const own = [quotaStep(cluster, entity, { now, limits })];
          await (quota?.field ?? section).requested(mustBeAccepted(cluster, own));
          return own;
        },
      );
      return concurrent(steps.flat());
    };
  },
  async export({ cluster }) {
    return [...await allQuotas(cluster)].sort(([a], [b]) => compareTexts(a, b)).map((
      [, { entity, limits }],
    ) => ({
      ...entity,
      limits: new Map(Object.entries(limits).sort(([a], [b]) => compareTexts(a, b))),
    }));
  },
};

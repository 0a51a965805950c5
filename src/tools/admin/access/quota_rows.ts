/** The rows of the table of quotas, for the command and the dashboard. */

import { parseSize } from "../../../common/config/units.ts";
import { UsageError } from "../../../common/core/errors.ts";
import type { OutputOf } from "../operation.ts";
import type { listQuotas } from "./quotas.ts";

type Listed = OutputOf<typeof listQuotas>;

const clientOf = ({ user, clientId, ip }: Listed["quotas"][number]["uses"][number]) =>
  [user, clientId, ip].filter((part) => part !== null).join("/");

/** Returns a row for each limit. `use` is the highest rate of one client on one broker; null if it is unknown. */
export function quotaRows({ quotas, unmeasured }: Listed) {
  return quotas.flatMap(({ limits, uses, ...entity }) =>
    Object.entries(limits).map(([name, limit]) => {
      const own = uses.filter((one) => one.name === name);
      const [highest] = own;
      const isUnknown = name === "controller_mutation_rate" ||
        (highest === undefined && unmeasured.length > 0);
      const rate = highest?.rate ?? 0;
      return {
        ...entity,
        name,
        limit,
        use: isUnknown ? null : rate < 100 ? Number(rate.toPrecision(2)) : Math.round(rate),
        usedBy: highest === undefined ? null : clientOf(highest),
        throttled: [...new Set(own.filter(({ isThrottled }) => isThrottled).map(clientOf))].join(","),
      };
    })
  );
}

/** Parses a quota limit: a plain number, or a size such as `10MiB`. */
export function parseLimit(name: string, text: string): number {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : parseSize(text);
  if (value === null) {
    throw new UsageError(`${name}: invalid limit "${text}"; expected a number such as 1000 or 10MiB`);
  }
  return value;
}

/** `sluice quota list`, `add` and `remove`. */

import { parseLimit, quotaRows } from "../../tools/admin/access/quota_rows.ts";
import { listQuotas, removeQuota, setQuota } from "../../tools/admin/access/quotas.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { ValuesOf } from "../command.ts";
import { sayLine } from "../context.ts";
import { commandOf } from "../operation_command.ts";
import { printJson, printResult } from "../shared/terminal/output.ts";
import {
  argument,
  message,
  multiple,
  option,
  optional,
  pair,
  someArguments,
  string,
} from "../shared/values/options.ts";

/** The flags that select the entity of a quota: a user, a client id, both, or an IP address. */
const entityFlags = {
  user: optional(option("--for", string({ metavar: "USER" }), {
    description: message`For a user; "*" is the default for all users.`,
  })),
  clientId: optional(option("--client-id", string({ metavar: "ID" }), {
    description:
      message`For a client id, or with --for a client id of one user; "*" is the default for all client ids.`,
  })),
  ip: optional(option("--ip", string({ metavar: "ADDRESS" }), {
    description: message`For an address; "*" is the default for all addresses.`,
  })),
};

function requiredEntity(entity: ValuesOf<typeof entityFlags>) {
  if ((entity.user ?? entity.clientId ?? entity.ip) !== undefined) return entity;
  throw new UsageError("missing quota target; pass --for, --client-id or --ip");
}

export const listCommand = commandOf(listQuotas, {
  options: entityFlags,
  description:
    message`Lists the quotas of users, client ids and addresses. USE is the highest recent rate of one of them on one broker. The JSON has the use of each.`,
  examples: [
    ["sluice quota list", "All quotas"],
    ["sluice quota list --for alice", "The quotas of one user"],
  ],
  async show(listed, context) {
    const { quotas, unmeasured } = listed;
    if (context.isJson) return await printJson(context, quotas);
    await printResult(context, quotaRows(listed), {
      USER: "user",
      "CLIENT ID": "clientId",
      IP: "ip",
      QUOTA: "name",
      LIMIT: "limit",
      USE: "use",
      "USED BY": "usedBy",
      THROTTLED: (one) => one.throttled || "-",
    });
    if (unmeasured.length > 0) {
      await sayLine(context, `The use is unknown on these brokers: ${unmeasured.join(", ")}.`);
    }
  },
});

export const addCommand = commandOf(setQuota, {
  options: {
    limits: someArguments(pair, message`Expected at least one limit, such as producer_byte_rate=10MiB.`),
    ...entityFlags,
  },
  description:
    message`Sets client quotas, which apply per broker: producer_byte_rate and consumer_byte_rate in bytes per second, request_percentage of one CPU, controller_mutation_rate in partitions per second, and connection_creation_rate per address. Replaces an existing quota.`,
  examples: [
    ["sluice quota add --for alice producer_byte_rate=10MiB consumer_byte_rate=20MiB", "For a user"],
    ["sluice quota add --for '*' request_percentage=50", "The default for all users"],
    ["sluice quota add --ip 10.1.2.3 connection_creation_rate=5", "For an address"],
  ],
  input: ({ limits, ...entity }) => ({
    ...requiredEntity(entity),
    limits: Object.fromEntries(limits.map(([name, text]) => [name, parseLimit(name, text)])),
  }),
});

export const removeCommand = commandOf(removeQuota, {
  options: { names: multiple(argument(string({ metavar: "QUOTA" }))), ...entityFlags },
  description:
    message`Removes the named quotas of a user, client id or address, or all of them if none is named.`,
  examples: [
    ["sluice quota remove --for alice", "All limits of a user"],
    ["sluice quota remove --for alice producer_byte_rate", "One limit of a user"],
  ],
  input: ({ names, ...entity }) => ({
    ...requiredEntity(entity),
    names: names.length > 0 ? names : undefined,
  }),
});

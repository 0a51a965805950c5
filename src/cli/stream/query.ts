/** `sluice stream query`. */

import { millisecondsOf, parseTime } from "../../tools/admin/positions.ts";
import { jsonOfRow, MAX_QUERY_ROWS, QueryError, queryStore } from "../../client/stream_queries.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { ExitCode, print, sayLine } from "../context.ts";
import {
  argument,
  duration,
  integer,
  message,
  option,
  optional,
  string,
  valueOf,
  withDefault,
} from "../shared/values/options.ts";
import { printTable, tableOf } from "../shared/terminal/output.ts";

const key = string({ metavar: "KEY" });
const time = valueOf("TIME", parseTime);

export const queryCommand = defineCommand({
  options: {
    application: argument(string({ metavar: "APPLICATION" })),
    store: argument(string({ metavar: "STORE" })),
    key: optional(argument(key)),
    from: optional(option("--from", key, { description: message`The first key of a range.` })),
    to: optional(option("--to", key, { description: message`The last key of a range.` })),
    since: optional(option("--since", time, {
      description:
        message`Only windows that start at this time or later: a date, -15m, or Unix milliseconds.`,
    })),
    until: optional(option("--until", time, {
      description:
        message`Only windows that start at this time or earlier; for a store with a history, the point in time to query.`,
    })),
    limit: withDefault(
      option("-n", "--limit", integer({ metavar: "N", min: 1, max: MAX_QUERY_ROWS - 1 }), {
        description: message`The maximum number of rows to print (default: 100).`,
      }),
      100,
    ),
    wait: withDefault(
      option("--wait", duration, {
        description: message`How long to wait for all instances (default: 10s).`,
      }),
      10_000,
    ),
  },
  sharedOptions: resultFlags,
  description:
    message`Prints committed rows of a store of a running application, each with the instance that has it. Pass non-string keys as JSON. Exits with 1 when the key is not found.`,
  examples: [
    ["sluice stream query words counts tea", "The row of one key"],
    ["sluice stream query words counts --from a --to c -o json", "A range of keys"],
  ],
  async run(options, context) {
    const { application, store, key, from, to, since, until, limit, wait } = options;
    const [sinceMs, untilMs] = [since, until].map((one) =>
      millisecondsOf(one, context.platform.clock.wallMs())
    );
    const query = { store, key, from, to, sinceMs, untilMs, limit: limit + 1, timeoutMs: wait };
    const found = await withCluster(options, context, (cluster) => queryStore(cluster, application, query))
      .catch((error) => {
        throw error instanceof QueryError ? new CommandError(error.message) : error;
      });
    const rows = found.slice(0, limit);
    const hasWindows = rows.some(({ start }) => start !== undefined);
    if (context.isJson) await print(context, `[${rows.map((row) => `\n  ${jsonOfRow(row)}`).join()}\n]\n`);
    else {
      await printTable(
        context,
        tableOf(rows, {
          KEY: (row) => row.key.startsWith('"') ? JSON.parse(row.key) : row.key,
          START: hasWindows && ((row) => row.start!),
          END: hasWindows && ((row) => row.end!),
          VALUE: "value",
          INSTANCE: "instance",
        }),
      );
    }
    if (found.length > limit) {
      await sayLine(context, `there are more than ${limit} rows; pass --limit N to print more`);
    }
    if (key !== undefined && rows.length === 0) throw new CommandError(`store "${store}" has no key ${key}`);
    return ExitCode.DONE;
  },
});

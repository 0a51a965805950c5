/** The flags of `sluice work`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlagsWithTimeout } from "../shared/connection/flags.ts";
import {
  argument,
  durationWithUnit,
  integer,
  message,
  multiple,
  option,
  optional,
  parseMs,
  string,
  toggle,
  valueOf,
  withDefault,
} from "../shared/values/options.ts";

const pause = valueOf("DURATION", (text) => {
  const ms = parseMs(text);
  if (ms <= 0x7fffffff && (ms === 0 || /\D/.test(text))) return ms;
  throw new UsageError(
    `invalid pause "${text}"; expected a duration with a unit, such as 2s, of up to 24 days`,
  );
});

function parseRate(text: string): { jobs: number; perMs: number } {
  const [, jobs, count, unit] = /^(\d+)\/(\d*)([a-z]+)$/.exec(text) ?? [];
  const rate = { jobs: Number(jobs), perMs: unit === undefined ? 0 : parseMs(`${count || 1}${unit}`) };
  if (rate.jobs >= 1 && rate.jobs <= 1_000_000 && rate.perMs > 0) return rate;
  throw new UsageError(
    `invalid rate "${text}"; expected 1 to 1000000 jobs and a period, such as 10/s or 500/15m`,
  );
}

/** Parses the URL of --post. The error message does not repeat the URL, because it may contain a secret. */
function parseServiceUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url !== null && /^https?:$/.test(url.protocol)) return url;
  throw new UsageError("invalid URL; it must begin with http:// or https://");
}

const flags = {
  topic: argument(string({ metavar: "TOPIC" }), {
    description: message`The topic, or several with commas between them, the most urgent first.`,
  }),
  words: multiple(argument(string({ metavar: "COMMAND" }), {
    description: message`The command and its arguments, after --.`,
  })),
  post: optional(option("--post", valueOf("URL", parseServiceUrl), {
    description:
      message`Send each record to this service instead. A status of 2xx accepts the record, 422 rejects it, 429 and 503 pause the worker, and any other retries it.`,
  })),
  group: optional(option("-g", "--group", string({ metavar: "GROUP" }), {
    description: message`The share group, whose workers share the records (default: TOPIC-workers).`,
  })),
  parallel: withDefault(
    option("-P", "--parallel", integer({ metavar: "N", min: 1, max: 10_000 }), {
      description: message`Run at most this many jobs at once (default: 1).`,
    }),
    1,
  ),
  jobTimeoutMs: optional(option("--timeout", durationWithUnit, {
    description: message`Stop and retry a job that takes longer, such as 30s or 5m (default: no limit).`,
  })),
  rate: optional(option("--rate", valueOf("N/PERIOD", parseRate), {
    description: message`Start at most this many jobs in any such period, as in 10/s or 500/15m.`,
  })),
  attempts: optional(option("--attempts", integer({ metavar: "N", min: 1, max: 1_000 }), {
    description:
      message`Fail a job permanently after this many attempts. Saved for the whole group (new group: 5).`,
  })),
  backoff: optional(option("--backoff", pause, {
    description:
      message`The backoff before the first retry; it doubles each time. Saved for the whole group (new group: 1s).`,
  })),
  maxBackoff: optional(option("--max-backoff", pause, {
    description: message`The maximum backoff before a retry. Saved for the whole group (new group: 5m).`,
  })),
  rejectCode: optional(option("--reject-code", integer({ metavar: "N", min: 1, max: 599 }), {
    description: message`The exit code or HTTP status that rejects a record (default: 65, or 422).`,
  })),
  postpone: optional(option("--postpone", pause, {
    description: message`Let exit code 75 postpone a job for this long, without using an attempt.`,
  })),
  exit: toggle(
    ["-e", "--exit"],
    message`Exit when every record is finished, including those that are not due yet or that other workers hold.`,
  ),
};

export type WorkOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const workCommand = defineCommand({
  options: flags,
  sharedOptions: connectionFlagsWithTimeout("--connect-timeout"),
  description:
    message`Runs a command for each record of a topic, as a member of a share group. The command gets the value on standard input, and the key and headers in SLUICE_KEY and SLUICE_HEADER_NAME. Exit code 0 accepts the record, 65 rejects it, and any other retries it. On SIGTERM or Ctrl-C the running jobs finish first. SIGUSR2 pauses the worker, and SIGCONT resumes it.`,
  examples: [
    ["sluice work jobs -- ./resize.sh", "Run one job at a time"],
    ["sluice work jobs --parallel 8 --timeout 5m --exit -- ./resize.sh", "Process the backlog, then exit"],
    ["sluice work urgent,bulk --rate 10/s --attempts 20 -- ./mail.sh", "Urgent jobs first, and more retries"],
    ["sluice work jobs --post http://127.0.0.1:3000/resize", "Send each job to an HTTP service"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runWork(options, context),
});

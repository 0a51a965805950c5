/** The flags of `sluice consume`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { parsePosition, positionOf } from "../../tools/admin/positions.ts";
import { absolutePosition, type Position } from "../../client/consumer/positions.ts";
import { assignorNames } from "../../client/group/assignors/names.ts";
import { parseDuration } from "../../common/config/units.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import {
  choice,
  duration,
  durationWithUnit,
  integer,
  message,
  multiple,
  option,
  optional,
  string,
  toggle,
  valueOf,
  withDefault,
} from "../shared/values/options.ts";
import { position } from "../shared/values/position.ts";
import { FORMAT_NAMES, template } from "../shared/records/format_values.ts";
import { registryFlag } from "../shared/schemas/registry_url.ts";
import { topicNames } from "../shared/topic_names.ts";
import { type Range, rpkRange } from "./rpk_range.ts";
import { details } from "./details.ts";

const SESSION_TIMEOUT_MS = 45_000;

const groupFlags = {
  group: optional(option("-g", "--group", string({ metavar: "GROUP" }), {
    description:
      message`Read as a member of this consumer group: start at its committed offsets, and commit the printed records. --from applies to partitions without a committed offset.`,
  })),
  assignor: withDefault(
    option("--assignor", choice(assignorNames, { metavar: "NAME" }), {
      description:
        message`The partition assignment strategy. All members of the group must support a common one.`,
    }),
    "range" as const,
  ),
  sessionTimeoutMs: withDefault(
    option("--session-timeout", duration, {
      description:
        message`The session timeout, after which the other members take over the partitions of this one.`,
    }),
    SESSION_TIMEOUT_MS,
  ),
};

/** The meaning of one `-o` argument: values for --from, --until or --format. */
interface Short extends Range {
  readonly format?: string;
}

/** Parses a format as in other commands, or a position as in kcat and rpk. */
function parseShort(text: string): Short {
  if (text.startsWith("e@")) return { until: parsePosition(text.slice(1)) };
  const range = rpkRange(text);
  if (range !== null) return range;
  const from = positionOf(text);
  if (from !== null) return { from };
  // A template without a field would only print its own text for each record.
  if (FORMAT_NAMES.includes(text) || text.replaceAll("%%", "").includes("%")) return { format: text };
  throw new UsageError(
    `"${text}" is neither a format nor a position. Formats: json, raw, or a template such as %k=%v. ` +
      "Positions: start, end, an offset, -N, a range such as 2:5 or :end, or a time such as @-15m",
  );
}

const formatOrPosition = valueOf("FORMAT", parseShort);

/** Parses a position, or a time after now such as `+5s`. */
function parseStop(text: string): Position {
  const ms = text.startsWith("+") ? parseDuration(text.slice(1)) : null;
  return ms === null ? parsePosition(text) : { at: "ago", ms: -ms };
}

const flags = {
  topics: topicNames,
  from: optional(option("--from", position, {
    description:
      message`Where to begin in each partition: start, end, an offset, -N for the last N records, -15m, or a time such as 2026-01-31T12:00, in UTC unless it has a time zone. Default: end, or start with an option that stops the command.`,
  })),
  until: optional(option("--until", valueOf("POSITION", parseStop), {
    description:
      message`Where to stop in each partition (exclusive), in the same format as --from, or a time after the start of the command such as +5s. Without --exit, a time in the future prints all records that arrive until then. Any other time stops at the first record that reaches it; if timestamps are out of order, use --filter on timestamp.`,
  })),
  partitions: multiple(option("-p", "--partition", integer({ metavar: "N", min: 0 }), {
    description: message`Only this partition. May be repeated.`,
  })),
  filter: optional(option("--filter", string({ metavar: "EXPRESSION" }), {
    description:
      message`Only records for which an expression is true: a subset of JavaScript over key, value, headers, timestamp, partition and offset. See "sluice help searching".`,
  })),
  count: optional(option("-n", "--count", integer({ metavar: "N", min: 1 }), {
    description: message`Stop after this many records.`,
  })),
  exit: toggle(["-e", "--exit"], message`Stop at the end offsets as of the start of the command.`),
  idleTimeoutMs: optional(option("--idle-timeout", durationWithUnit, {
    description:
      message`Stop when no record has arrived for this long, such as 5s. The command then exits with 1 unless it has reached --count.`,
  })),
  latestPerKey: toggle(
    "--latest-per-key",
    message`Print only the newest record of each key, unless it is a tombstone: the current state of a compacted topic. Implies --exit, but waits for open transactions to end.`,
  ),
  committed: toggle(
    "--committed",
    message`Read only committed records, even if a client config sets isolation.level. This is the default: aborted records are skipped, and --exit stops at the first open transaction.`,
  ),
  uncommitted: toggle("--uncommitted", message`Also read the records of open and aborted transactions.`),
  format: optional(option("--format", template, {
    description:
      message`The output format: json, raw (only the value bytes), or a template with %v value, %k key, %o offset, %p partition, %t topic, %h headers, %T timestamp, %% and escapes such as \\t. %v{hex} and %v{base64} encode the bytes; the same works for %k. A newline is added unless the template ends with \\n or \\0.`,
  })),
  short: multiple(option("-o", formatOrPosition, {
    description:
      message`Short for --format. As in kcat and rpk, it also accepts a position: start, end, an offset, -N, s@TIME (start), e@TIME (stop), @-15m, or a range such as 2:5, :end or @TIME:TIME.`,
  })),
  jsonValues: toggle(
    "--json-values",
    message`With --format json, print values that are JSON objects, arrays, numbers or booleans as JSON instead of as text.`,
  ),
  nullMarker: withDefault(
    option("--null", string({ metavar: "TEXT" }), {
      description: message`The text to print for a null key or value (default: empty).`,
    }),
    "",
  ),
  undecoded: toggle(
    "--no-decode",
    message`Do not decode keys and values that were written with a schema. By default they are printed as JSON, except with --format raw.`,
  ),
  keyAs: optional(option("--key-as", string({ metavar: "TYPE" }), {
    description:
      message`Decode keys as long, int, short, double, uuid, hex or string, as Java's serializers write them, or with a schema file: .avsc, .proto or .json.`,
  })),
  valueAs: optional(option("--value-as", string({ metavar: "TYPE" }), {
    description: message`Decode values; takes the same types as --key-as.`,
  })),
  registry: registryFlag,
};

type Parsed = ValuesOf<typeof flags & typeof groupFlags> & ConnectionOptions;

export const consumeCommand = defineCommand({
  options: flags,
  section: { title: "As a member of a group", options: groupFlags },
  sharedOptions: connectionFlags,
  description:
    message`Prints the records of topics as they arrive, one value per line, in order within each partition. Press Ctrl-C to stop.`,
  details,
  examples: [
    ["sluice consume orders", "Only new output"],
    ["sluice consume orders --exit", "All existing records"],
    ["sluice consume orders --from 2026-01-31 --until 2026-02-01", "One day"],
    ["sluice consume '^orders-.*'", "All topics that match a pattern, including topics created later"],
    ["sluice consume orders --from -10 --exit", "The last ten records of each partition"],
    ["sluice consume orders --format '%p:%o %k=%v' -n 1", "One record with its partition, offset and key"],
    ["sluice consume users --latest-per-key --format '%k=%v'", "The current value of each key"],
    ["sluice consume orders -n 3 --idle-timeout 5s", "Fail unless three records arrive"],
    ["sluice consume orders --exit --filter 'value.total > 100'", "Search by a field"],
    ["sluice consume counts --key-as string --value-as long", "Records without a schema"],
    ["sluice consume orders payments --format json | jq .value", "Two topics as JSON"],
    [
      "sluice consume orders --group billing",
      "Resume from the group's offsets, and share partitions with its members",
    ],
  ],
  run: async (parsed, context) => {
    const given = optionsOf(parsed, context.platform.clock.wallMs());
    const options = await (await import("./start.ts")).withConsumerConfigs(given, context);
    if (options.group === undefined) return await (await import("./run.ts")).runConsume(options, context);
    return await (await import("./group.ts")).runGroupConsume(options, options.group, context);
  },
});

/** The options of `sluice consume`. */
export type ConsumeOptions = Omit<Parsed, "short" | "format"> & {
  readonly format: string;
  /** The time at which the command started, in Unix milliseconds. */
  readonly startMs: number;
};

/** Replaces each -o argument with the options that it stands for, and adds the options that others imply. */
function optionsOf({ short, ...given }: Parsed, startMs: number): ConsumeOptions {
  for (const one of short) {
    const repeated = (Object.keys(one) as (keyof Short)[]).find((name) => given[name] !== undefined);
    if (repeated !== undefined) throw new UsageError(`-o and --${repeated} cannot be used together`);
    Object.assign(given, one);
  }
  if (given.uncommitted && (given.committed || given.latestPerKey)) {
    throw new UsageError(
      `--uncommitted and ${given.committed ? "--committed" : "--latest-per-key"} cannot be used together`,
    );
  }
  // --exit stops at the records that exist at the start, which is before any time such as +5s.
  const exits = given.exit || given.latestPerKey;
  const until = exits && given.until?.at === "ago" && given.until.ms < 0 ? undefined : given.until;
  return {
    ...given,
    ...given.latestPerKey && { exit: true, committed: true },
    until: until && absolutePosition(until, startMs),
    format: given.format ?? "%v",
    startMs,
  };
}

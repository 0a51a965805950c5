/** The flags of `sluice consume`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { parsePosition, positionOf } from "../../tools/admin/positions.ts";
import { absolutePosition, type Position } from "../../client/consumer/positions.ts";
import { assignorNames } from "../../client/group/assignors/names.ts";
import { parseDuration } from "../../common/config/units.ts";
import { UsageError } from "../../common/core/errors.ts";
import { parseMoment } from "../../common/core/text/moment.ts";
import { defineCommand, type Details, type ValuesOf } from "../command.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import { isFormat, template } from "../shared/records/format_values.ts";
import { registryFlag } from "../shared/schemas/registry_url.ts";
import { topicNames } from "../shared/topic_names.ts";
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

const details: Details = {
  "Times and ranges": [
    message`A time in --from or --until selects the first record of each partition whose timestamp is at or after that time. -o also accepts the forms +10 and @2026-01-31:1h of rpk.`,
  ],
  "Output and outages": [
    message`On a terminal, control characters other than tab and newline are escaped. A pipe receives the exact bytes. With --format json but without --json-values, value is a string with the exact stored text. If all brokers become unreachable, the command retries for a minute before it exits with 3.`,
  ],
  "Piping to a command": [
    message`With --group, the words after -- are a command that gets the records on its standard input. The records are committed only if it reads all of them and exits with 0. Otherwise nothing is committed, and consume exits with 1. The command runs once, also without records, so an option such as --exit must end the input.`,
    message`If consume is interrupted or cannot go on, the command and its child processes get SIGTERM. A record that cannot be decoded, or --idle-timeout before --count is reached, only ends the input: consume commits what the command has processed, and then exits with 1. If the group rebalances, the input ends early, and the other members wait until the command has exited, for up to a day.`,
  ],
  "How the latest record per key is found": [
    message`--latest-per-key reads the topic twice, keeps only the keys in memory, and applies --filter to the newest records. If the keys exceed 384 MiB, which is about six million short keys, it reads the topic once more for each part that fits. The result takes another 16 bytes per key, so the process needs about 850 MiB for 20 million keys.`,
    message`Compaction may replace a record before the command has read it. On a compacted topic without --until, the command therefore also reads the records that have arrived during its first read. If compaction removes a record that the second read needs, the command says how many keys are missing, and exits with 1.`,
    message`If a key is in several partitions, the record in the partition that key.partitioner selects is printed, with a warning if another value has a later timestamp. Without that config, the timestamps decide, with a warning. If they are equal, the command prints all those values and exits with 1.`,
  ],
};

const SESSION_TIMEOUT_MS = 45_000;

const groupFlags = {
  group: optional(option("-g", "--group", string({ metavar: "GROUP" }), {
    description:
      message`Read as a member of this consumer group: start at its committed offsets, and commit the printed records. A record that cannot be decoded or filtered stays uncommitted, and the command exits with 1. --from applies to partitions without a committed offset.`,
  })),
  noCommit: toggle(
    "--no-commit",
    message`Start at the committed offsets of --group, but neither join the group nor commit.`,
  ),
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
  if (isFormat(text)) return { format: text };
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
      message`The output format: json, raw (only the value bytes), or a template with %v value, %k key, %o offset, %p partition, %t topic, %h headers, %T timestamp, %% and escapes such as \\t. %v{hex} and %v{base64} encode the bytes; the same works for %k. %T{iso} is the time in ISO 8601, and %h{NAME} the value of one header. A newline is added unless the template ends with \\n or \\0.`,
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
      description: message`The text to print for a null key or value, or a missing header (default: empty).`,
    }),
    "",
  ),
  undecoded: toggle(
    "--no-decode",
    message`Do not decode keys and values that were written with a schema. By default they are printed as JSON, except with --format raw.`,
  ),
  keyAs: optional(option("--key-as", string({ metavar: "TYPE|FILE" }), {
    description:
      message`Decode keys as long, int, short, double, uuid, hex or string, as Java's serializers write them, or with a schema file: .avsc, .proto or .json. Avro may be in its single-object encoding.`,
  })),
  valueAs: optional(option("--value-as", string({ metavar: "TYPE|FILE" }), {
    description: message`Decode values; takes the same types as --key-as.`,
  })),
  message: optional(option("--message", string({ metavar: "NAME" }), {
    description: message`The Protobuf message type of the values, if the file of --value-as has several.`,
  })),
  keyMessage: optional(option("--key-message", string({ metavar: "NAME" }), {
    description: message`The Protobuf message type of the keys, if the file of --key-as has several.`,
  })),
  registry: registryFlag,
};

type Parsed = ValuesOf<typeof flags & typeof groupFlags> & ConnectionOptions & {
  /** The command after `--`, which gets the records. */
  readonly words?: readonly string[];
};

export const consumeCommand = defineCommand({
  options: flags,
  section: { title: "As a member of a group", options: groupFlags },
  sharedOptions: connectionFlags,
  description:
    message`Prints the records of topics as they arrive, one value per line, in order within each partition. Press Ctrl-C to stop.`,
  details,
  takesCommand: true,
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
    ["sluice consume orders --group load --exit -- ./load.sh", "Commit only if a command succeeds"],
  ],
  run: async (parsed, context) => {
    const given = optionsOf(parsed, context.platform.clock.wallMs());
    const options = await (await import("./start.ts")).withConsumerConfigs(given, context);
    const { group, noCommit } = options;
    if (group === undefined || noCommit) return await (await import("./run.ts")).runConsume(options, context);
    return await (await import("./group.ts")).runGroupConsume(options, group, context);
  },
});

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
  checkGroupOptions(given);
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

function checkGroupOptions(given: Omit<Parsed, "short">): void {
  const { group, noCommit, words } = given;
  if (noCommit && group === undefined) throw new UsageError("--no-commit requires --group");
  if (given.latestPerKey && group !== undefined) {
    throw new UsageError(
      "--latest-per-key and --group cannot be used together, because the state needs all records",
    );
  }
  if (words === undefined) return;
  if (words.length === 0) throw new UsageError('missing command after "--"');
  if (group === undefined || noCommit) {
    throw new UsageError(
      `the command "${words[0]}" after -- requires --group without --no-commit; otherwise use a pipe`,
    );
  }
  if (!given.exit && (given.count ?? given.idleTimeoutMs) === undefined) {
    throw new UsageError(
      `the command "${words[0]}" after -- requires --exit, --count or --idle-timeout to end its input`,
    );
  }
}

// Parses the ranges and times that `rpk topic consume -o` accepts, such as `:end`, `2:5` and `@-1h:-5m`.

/** The values of --from and --until. */
export interface Range {
  readonly from?: Position;
  readonly until?: Position;
}

const START: Position = { at: "start" };
const END: Position = { at: "end" };
/** Two times and a colon. A time of day has colons too, but ends in Z. */
const TIMES = /^@([\d-]+T[^Z]*Z|[^:]*)(?::(.*))?$/;

/** Returns null for any other text. */
function rpkRange(text: string): Range | null {
  if (text === "oldest") return { from: START };
  if (text === "newest") return { from: END };
  if (/^\+\d{1,15}$/.test(text)) return { from: { at: "head", count: Number(text) } };
  return text.startsWith("@") ? timeRange(text) : offsetRange(text);
}

function offsetRange(text: string): Range | null {
  const [, first, last] = /^(\d{0,15}):(\d{0,15}|end)$/.exec(text) ??
    /^(\d{1,15})-(\d{1,15}|end)$/.exec(text) ?? [];
  // A range such as 2026-01 that ends before it begins is a mistake.
  if ((!first && !last) || (last && Number(first) > Number(last))) return null;
  const at = (offset: string): Position => offset === "end" ? END : { at: "offset", offset: Number(offset) };
  return { ...first && { from: at(first) }, ...last && { until: at(last) } };
}

function timeRange(text: string): Range | null {
  const [, first, last] = TIMES.exec(text) ?? [];
  if (!first && !last) return null;
  const from = first ? timeOf(first) : START;
  if (from === null || !last) return from && { from };
  const until = last === "end" ? END : timeOf(last);
  // After a fixed time, a duration counts from that time instead of from now.
  if (from.at === "time" && until?.at === "ago") {
    return { from, until: { at: "time", timestampMs: Number(from.timestampMs) - until.ms } };
  }
  return until && { from, until };
}

/** Parses Unix seconds, Unix milliseconds, a date, or a duration from now such as `-1h30m`. */
function timeOf(text: string): Position | null {
  if (/^\d{10}$/.test(text)) return { at: "time", timestampMs: Number(text) * 1000 };
  const timestampMs = /^\d{13}$/.test(text) ? Number(text) : parseMoment(text);
  if (timestampMs !== null) return { at: "time", timestampMs };
  let ms = 0;
  for (const part of text.replace(/^[+-]/, "").split(/(?<=[a-z])(?=\d)/)) ms += parseDuration(part) ?? NaN;
  return Number.isNaN(ms) ? null : { at: "ago", ms: text.startsWith("-") ? ms : -ms };
}

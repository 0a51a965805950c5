/** `sluice mirror create` and `sluice mirror alter`. */

import { alterMirror, createMirror, topicPattern } from "../../tools/admin/mirrors/change.ts";
import { InvalidValue } from "../../tools/admin/schema.ts";
import { parseRate } from "../../common/config/units.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { ValuesOf } from "../command.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { argument, message, multiple, option, optional, string, valueOf } from "../shared/values/options.ts";
import { position } from "../shared/values/position.ts";
import { hasSourceFlags, sourceFlags, sourceOf } from "./source.ts";
import { createDetails } from "./details.ts";
import { commandOf } from "../operation_command.ts";

function parseTopicPatterns(text: string): string[] {
  try {
    return text.split(",").map((one) => topicPattern.read(one.trim()));
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    throw new UsageError(`invalid pattern "${text}"; expected topic names in which * matches any text`);
  }
}

const settingFlags = {
  name: argument(string({ metavar: "MIRROR" })),
  ...sourceFlags,
  topics: multiple(option("--topics", valueOf("PATTERN,...", parseTopicPatterns), {
    description:
      message`The topics to mirror; * matches any text. Default: all that do not begin with an underscore.`,
  })),
  groups: multiple(
    option("--groups", valueOf("PATTERN,...", (text) => text.split(",").map((one) => one.trim())), {
      description: message`The groups whose committed offsets are copied, or "" for none. Default: all.`,
    }),
  ),
  followTrims: multiple(
    option("--follow-trims", valueOf("PATTERN,...", (text) => text === "" ? [] : parseTopicPatterns(text)), {
      description:
        message`In these topics, delete the records that the source has deleted, or "" for none. Repartition topics always follow.`,
    }),
  ),
  rate: optional(option("--rate", valueOf("RATE", (text) => text === "0" ? 0 : parseRate(text)), {
    description: message`Bytes per second that all brokers together may copy, such as 50MiB; 0 for no limit.`,
  })),
  dryRun: dryRunFlag,
};

function settingsOf(
  { name, topics, groups, followTrims, rate }: Omit<ValuesOf<typeof settingFlags>, "dryRun">,
) {
  return {
    mirror: name,
    topics: topics.length === 0 ? undefined : topics.flat(),
    groups: groups.length === 0 ? undefined : groups.flat().filter((pattern) => pattern !== ""),
    followTrims: followTrims.length === 0 ? undefined : followTrims.flat(),
    rate,
  };
}

export const createCommand = commandOf(createMirror, {
  options: {
    ...settingFlags,
    from: optional(option("--from", position, {
      description: message`Skip older records: a time such as -1d or 2026-01-31, or end. Default: start.`,
    })),
  },
  description:
    message`Copies topics from a Kafka or Sluice cluster continuously, with the same offsets, and with their configs and committed offsets. The topics are read-only until they are promoted. Nothing is written to the source.`,
  details: createDetails,
  examples: [
    ["sluice mirror create production --source kafka:9092 --topics 'orders*'", "Some topics"],
    ["sluice mirror create cloud --source-config client.properties", "With TLS and SASL"],
    ["sluice mirror create sample --source staging --from -1d --rate 10MiB", "One day from a saved context"],
  ],
  input: async (values, context) => ({
    ...settingsOf(values),
    ...await sourceOf(values, context),
    from: values.from,
  }),
  show: null,
  said: ({ name }) => `Created mirror ${name}. "sluice mirror status" shows its progress.`,
});

export const alterCommand = commandOf(alterMirror, {
  options: settingFlags,
  description:
    message`Changes a mirror. The source flags replace the whole connection, including credentials and registry. Topics that are already mirrored stay mirrored.`,
  examples: [
    ["sluice mirror alter production --rate 100MiB", "Another rate limit"],
    ["sluice mirror alter cloud --source-config client.properties", "New credentials"],
  ],
  input: async (values, context) => ({
    ...settingsOf(values),
    ...hasSourceFlags(values) && await sourceOf(values, context),
  }),
  said: ({ name }) => `Changed mirror ${name}.`,
});

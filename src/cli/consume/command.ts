/** `sluice consume`: its flags. */

import { UsageError } from "../../core/errors.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags, type ConnectionOptions } from "../connect.ts";
import {
  integer,
  message,
  multiple,
  option,
  optional,
  string,
  toggle,
  valueOf,
  withDefault,
} from "../options.ts";
import { position } from "../position.ts";
import { formatOrPlace, type Short, template } from "../shared/records/format_values.ts";
import { parseUrl } from "../shared/schemas/registry_url.ts";
import { topicNames } from "../shared/topic_names.ts";
import { groupFlags } from "./group_flags.ts";

const flags = {
  topics: topicNames,
  from: optional(option("--from", position, {
    description:
      message`Where to begin in each partition: start, end, an offset, -N for the last N records, -15m, or a time such as 2026-01-31T12:00, in UTC unless it names a zone. Otherwise the end, and with --exit, --until or --count the start.`,
  })),
  until: optional(option("--until", position, {
    description:
      message`Where to stop in each partition: a position as for --from, which is not printed. It waits for a time in the future, unless --exit is given.`,
  })),
  partitions: multiple(option("-p", "--partition", integer({ metavar: "N", min: 0 }), {
    description: message`Only this partition. May be repeated.`,
  })),
  count: optional(option("-n", "--count", integer({ metavar: "N", min: 1 }), {
    description: message`Stop after so many records.`,
  })),
  exit: toggle(["-e", "--exit"], message`Stop at the offset that is the end when the command starts.`),
  committed: toggle(
    "--committed",
    message`Leave out records of aborted transactions, and wait for the end of open ones.`,
  ),
  format: optional(option("--format", template, {
    description:
      message`What to print of each record: json, raw for nothing but the bytes of the values, or a text with %v value, %k key, %o offset, %p partition, %t topic, %h headers, %T timestamp, %% and escapes such as \\t. %v{hex} and %v{base64} write bytes as text, also of keys. A line break is added unless it ends with \\n or \\0.`,
  })),
  short: multiple(option("-o", formatOrPlace, {
    description:
      message`Short for --format; start, end, an offset, -N, s@TIME and e@TIME say where to begin and to stop, as in kcat and rpk.`,
  })),
  nullMarker: withDefault(
    option("--null", string({ metavar: "TEXT" }), {
      description: message`What to print for a key or value that is null; nothing unless set.`,
    }),
    "",
  ),
  undecoded: toggle(
    "--no-decode",
    message`Print the bytes of keys and values that were written with a schema. Otherwise they are printed as JSON, except by --format raw.`,
  ),
  keyAs: optional(option("--key-as", string({ metavar: "TYPE" }), {
    description:
      message`Read keys as long, int, short, double, uuid, hex or string, as Java's serializers write them, or with the schema of a file: .avsc, .proto or .json.`,
  })),
  valueAs: optional(option("--value-as", string({ metavar: "TYPE" }), {
    description: message`The same for values.`,
  })),
  registry: optional(option("--registry", valueOf("URL", parseUrl), {
    description:
      message`The schema registry that knows the records. Otherwise that of SLUICE_REGISTRY, or that of the cluster.`,
  })),
};

type Parsed = ValuesOf<typeof flags & typeof groupFlags> & ConnectionOptions;

export const consumeCommand = defineCommand({
  options: flags,
  section: { title: "As a member of a group", options: groupFlags },
  sharedOptions: connectionFlags,
  description:
    message`Prints the records of topics as they come, each value on a line. Within a partition they are in order. Ctrl-C ends it.`,
  examples: [
    ["sluice consume orders", "What comes from now on"],
    ["sluice consume orders --exit", "All that is there"],
    ["sluice consume orders --from 2026-01-31 --until 2026-02-01", "One day"],
    ["sluice consume '^orders-.*'", "All topics whose names match a pattern, also those that come later"],
    ["sluice consume orders --from -10 --exit", "The last ten records of each partition"],
    ["sluice consume orders --format '%p:%o %k=%v' -n 1", "One record with its place and key"],
    ["sluice consume counts --key-as string --value-as long", "Records without a schema"],
    ["sluice consume orders payments --format json | jq .value", "Two topics as JSON"],
    ["sluice consume orders --group billing", "Go on where the group stands, and share with its others"],
  ],
  run: async (parsed, context) => {
    const options = withoutShort(parsed);
    if (options.group === undefined) return await (await import("./run.ts")).runConsume(options, context);
    return await (await import("./group.ts")).runGroupConsume(options, options.group, context);
  },
});

/** The options of `sluice consume`. */
export type ConsumeOptions = Omit<Parsed, "short" | "format"> & { readonly format: string };

/** Gives each -o to the option that it is short for. */
function withoutShort({ short, ...options }: Parsed): ConsumeOptions {
  const said: Pick<Parsed, "from" | "until" | "format"> = { ...options };
  for (const one of short) {
    const [name] = Object.keys(one) as (keyof Short)[];
    if (said[name!] !== undefined) throw new UsageError(`-o and --${name}: both say the same thing`);
    Object.assign(said, one);
  }
  return { ...options, ...said, format: said.format ?? "%v" };
}

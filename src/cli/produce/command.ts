/** The flags of `sluice produce`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { PARTITIONER_CHOICES } from "../../client/partitioner.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import { fileFlag } from "../shared/terminal/input.ts";
import { parseEscapes } from "../shared/values/escapes.ts";
import {
  argument,
  choice,
  durationWithUnit,
  integer,
  message,
  multiple,
  option,
  optional,
  pair,
  string,
  toggle,
  valueOf,
  withDefault,
} from "../shared/values/options.ts";
import { registryFlag } from "../shared/schemas/registry_url.ts";
import { producerFlags, recordRate } from "../shared/records/producer_flags.ts";
import { inputFlags } from "./input_flags.ts";
import { details } from "./details.ts";

const separator = valueOf("TEXT", (text) => {
  if (text !== "") return parseEscapes(text);
  throw new UsageError('the separator is empty; expected at least one character, such as "\\t" or ":"');
});

const schemaPlace = string({ metavar: "SUBJECT|FILE" });

const flags = {
  topic: argument(string({ metavar: "TOPIC" })),
  file: fileFlag,
  format: withDefault(
    option("-o", "--format", choice(["line", "json", "csv"], { metavar: "FORMAT" }), {
      description:
        message`Each line is a value (line, the default), or an object with value and optionally key, headers, partition and timestamp (json). The exports of consume, kcat -J and rpk are accepted. JSON may also be an array of such objects. With csv, each row becomes a JSON object with the names of the header line.`,
    }),
    "line" as const,
  ),
  keySeparator: optional(option("-k", "--key-separator", separator, {
    description: message`Split each line into key and value at this separator; \\t is a tab.`,
  })),
  nullMarker: optional(option("--null", string({ metavar: "TEXT" }), {
    description: message`Send a key or value equal to this text as null; a null value is a tombstone.`,
  })),
  tombstone: toggle("--tombstone", message`Treat each line as a key, and send a tombstone for it.`),
  headers: multiple(option("-H", "--header", pair, {
    description: message`A header for every record. May be repeated.`,
  })),
  schema: optional(option("--schema", schemaPlace, {
    description:
      message`Encode the JSON values with a schema: the latest version of a subject, or a .avsc, .json or .proto file, which is registered as TOPIC-value. With --format json or csv, JSON objects use the subject TOPIC-value by default, if it exists.`,
  })),
  keySchema: optional(option("--key-schema", schemaPlace, {
    description: message`Like --schema, for keys. A file is registered as TOPIC-key.`,
  })),
  unregistered: toggle(
    "--no-register",
    message`Encode with the schema files alone: nothing is registered, and records have no schema id. Read them with consume --value-as FILE.`,
  ),
  message: optional(option("--message", string({ metavar: "NAME" }), {
    description: message`The Protobuf message type of the values (default: the first in the schema).`,
  })),
  keyMessage: optional(option("--key-message", string({ metavar: "NAME" }), {
    description: message`The Protobuf message type of the keys.`,
  })),
  registry: registryFlag,
  partition: optional(option("-p", "--partition", integer({ metavar: "N", min: 0 }), {
    description: message`Send all records to this partition. By default the key selects the partition.`,
  })),
  partitioner: optional(
    option("--partitioner", choice(PARTITIONER_CHOICES, { metavar: "CLIENT" }), {
      description:
        message`Partition all records by key, with the partitioner of java, librdkafka (kcat, Confluent's Python and .NET clients) or sarama. The default is the topic's partitioner, then that of an exported record, then java. With keep, JSON records stay in the partitions that they name.`,
    }),
  ),
  delayMs: optional(option("--delay", durationWithUnit, {
    description:
      message`Delay each record by this duration, such as 5m. Workers of "sluice work" wait for it; ordinary consumers see the record at once.`,
  })),
  ...producerFlags,
  transaction: toggle(
    "--transaction",
    message`Write all records in one transaction, so that read_committed consumers see all of them or none.`,
  ),
  rate: optional(option("--rate", recordRate, {
    description: message`Send at most this many records per second.`,
  })),
};

/** The options of `sluice produce`. */
export type ProduceOptions = ValuesOf<typeof flags & typeof inputFlags> & ConnectionOptions;

export const produceCommand = defineCommand({
  options: flags,
  section: { title: "Other kinds of input", options: inputFlags },
  sharedOptions: connectionFlags,
  description:
    message`Sends each line of standard input or of a file as a record. A missing topic is created if the brokers allow it. Exits with 1 when a record could not be stored. A --file is checked first, and stores nothing if a line is invalid.`,
  details,
  examples: [
    ["echo hello | sluice produce greetings", "One record"],
    ["sluice produce users -k : -f users.txt -z zstd", "Lines such as id:name, compressed"],
    [`echo '{"key":"7","value":null}' | sluice produce users --format json`, "A tombstone"],
    ["sluice produce images --key logo --whole -f logo.png", "A file as one record"],
    ["sluice produce users --format csv --key-column id -f users.csv", "Rows as JSON objects"],
    [`sluice produce orders -n 100 --template '{"id":{{n}}}'`, "Test data"],
    ["sluice produce orders -f day.txt --transaction", "Send a file atomically"],
    ["echo photo.png | sluice produce jobs --delay 5m", "A job for later"],
    ["sluice produce orders --schema order.avsc -f orders.jsonl", "Encode JSON lines as Avro"],
    ["sluice consume a --format json --exit | sluice produce b --format json", "Copy a topic"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runProduce(options, context),
});

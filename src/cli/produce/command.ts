/** The flags of `sluice produce`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { PARTITIONER_CHOICES } from "../../client/partitioner.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand, type Details, type ValuesOf } from "../command.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import { producerFlags, recordRate } from "../shared/records/producer_flags.ts";
import { registryFlag } from "../shared/schemas/registry_url.ts";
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
import { inputFlags } from "./input_flags.ts";

const details: Details = {
  "Edited exports": [
    message`To change a value, edit the first of decodedValue, valueBase64 and value that the line has. The other forms are read-only: produce and REST refuse the line if one of them was edited, or if no schema can encode the edit. They also refuse a decodedValue that was added to an undecoded export of a record with a schema. Keys and header values follow the same rule. Keep offset, keyChecksum and valueChecksum in your filter, because the check relies on them. To replace a value, remove its other fields.`,
    message`jq before 1.7 rounds integers above 2^53. Such a line is refused if it still has the stored bytes in valueBase64, as the export of a record with a schema does. The output of consume --json-values has no such bytes, so a rounded number is stored; omit that option for an exact copy.`,
    message`Binary data is in keyBase64 and valueBase64, and value is then a placeholder. A line is refused if a filter has removed valueBase64 or put the placeholder into other text. Only a tombstone has a null value.`,
    message`An rpk line without value is a tombstone. A line of rpk or kcat is refused if it contains U+FFFD, because rpk and jq print that character in place of binary data.`,
  ],
  "CSV cells": [
    message`The first row is the header. Each row is sent as it arrives. If one of the first 20 rows has another number of columns than the header, as below a title, the input ends there. A header of one column may be a title, so its rows wait until 20 have been read. A first column without a name, the index that pandas and R write, gets the name index. In TSV, a quote that does not enclose a cell is text. A cell that begins with a quote may continue on later lines, so its row waits for the next quote or the end of the input. The row is refused if its lines are also valid as rows of their own, or if the input seems to be cut off within the cell.`,
    message`With a schema, an empty cell whose type has no empty value is null where the field allows it, and is otherwise left out. A row with an empty key cell has no key, so a compacted topic refuses it. Write dates and times with separators, as in 2026-01-31; 20260131 is refused as ambiguous. Column options ignore letter case if only one column matches. A first line such as Excel's sep=; sets the delimiter.`,
  ],
  "Choice of the partitioner": [
    message`Without --partitioner, the topic config key.partitioner applies. Without that, a partitioner applies if it matches every key in a sample of the topic, with the current partition count, and the chance of a coincidence is below 1 in 1,000. Next comes the partitioner in the keyHash of an exported record, and finally Java's, with a warning if a sampled key contradicts it. The command needs DESCRIBE_CONFIGS to see the config and READ to sample the keys, and warns if it can use neither.`,
  ],
  "Records without keyHash": [
    message`An exported record without keyHash keeps its partition. If the topic already has keys, and its partitioner puts the key elsewhere, the record is refused until you pass --partitioner. So is a record of kcat or rpk whose key no partitioner maps to its partition. A topic with key.partitioner=custom refuses a keyed record that has neither a partition nor --partitioner.`,
  ],
  "Imports into a compacted topic": [
    message`If records with the same key come from different partitions, the command ensures that the newest comes last, and may omit older ones. REST writes the older records of a request first. Other topics get all records in the order of the input, so create the copy of a compacted topic with cleanup.policy=compact. If no single partitioner fits the keys of the topic, a tombstone is written to every partition.`,
  ],
};

const separator = valueOf("TEXT", (text) => {
  if (text !== "") return parseEscapes(text);
  throw new UsageError('the separator is empty; expected at least one character, such as "\\t" or ":"');
});

const schemaPlace = string({ metavar: "SUBJECT|FILE" });

const flags = {
  topic: argument(string({ metavar: "TOPIC" })),
  files: multiple(argument(string({ metavar: "FILE" }))),
  flaggedFiles: multiple(option("-f", "--file", string({ metavar: "FILE" }), {
    description:
      message`Read a file instead of standard input. May be repeated. Files may also follow the topic, or a single --file.`,
  })),
  format: withDefault(
    option("-o", "--format", choice(["line", "json", "csv"], { metavar: "FORMAT" }), {
      description:
        message`Each line is a value (line, the default), or an object with value and optionally key, headers, partition and timestamp (json). The exports of consume, kcat -J and rpk are accepted. JSON that begins with [ or with a line that has only { may span lines. With csv, each row becomes a JSON object with the names of the header line.`,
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
      message`Encode the JSON values with a schema: the latest version of a subject, SUBJECT@VERSION, a schema id, or a .avsc, .json or .proto file, which is registered as TOPIC-value. With --format json or csv, JSON objects use the subject TOPIC-value by default, if it exists.`,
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

export type ProduceOptions = ValuesOf<typeof flags & typeof inputFlags> & ConnectionOptions;

export const produceCommand = defineCommand({
  options: flags,
  section: { title: "Other kinds of input", options: inputFlags },
  sharedOptions: connectionFlags,
  description:
    message`Sends each line of standard input or of files as a record. A missing topic is created if the brokers allow it. Exits with 1 when a record could not be stored. Files are checked first, and nothing is stored if a line is invalid.`,
  details,
  examples: [
    ["echo hello | sluice produce greetings", "One record"],
    ["sluice produce users -k : -f users.txt -z zstd", "Lines such as id:name, compressed"],
    [`echo '{"key":"7","value":null}' | sluice produce users --format json`, "A tombstone"],
    ["sluice produce orders --key-field customer.id *.jsonl", "Several files, with keys from the values"],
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

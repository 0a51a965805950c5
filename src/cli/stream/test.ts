/**
 * `sluice stream test`: runs a stream application in memory over JSON records, with a simulated clock, and prints its
 * output records. A failing record is reported, and the test continues. --order only analyzes the topology.
 */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { ByteWriter } from "../../common/core/bytes/bytes.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { savedText } from "../../common/core/text/text_file.ts";
import { LocalRun } from "../../stream/local_run.ts";
import { orderNotes } from "../../stream/graph/proof/notes.ts";
import { lateReason } from "../../stream/runtime/record_warnings.ts";
import { topologyOf } from "../../stream/graph/subtopologies.ts";
import type { AnySerde } from "../../common/serdes/serde.ts";
import {
  internalTopics,
  matches,
  serdesOfSource,
  topicsRead,
  type Topology,
} from "../../stream/graph/topology.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import { recordPrinter } from "../shared/records/format.ts";
import { template } from "../shared/records/format_values.ts";
import { type CliContext, complain, ExitCode, print, sayLine, warn } from "../context.ts";
import { linesOf } from "../../common/platform/lines.ts";
import {
  argument,
  duration,
  message,
  multiple,
  option,
  optional,
  parsePair,
  string,
  toggle,
  valueOf,
  withDefault,
} from "../shared/values/options.ts";
import { withoutMark } from "../shared/records/lines.ts";
import { JsonPart, type WithSchemas } from "../../tools/admin/records/input_record.ts";
import { RECORD_PARTS, SCHEMA_HEADERS } from "../../common/schemas/wire_format.ts";
import { jsonRecord } from "../shared/records/json_record.ts";
import { callsIn, loadApplication, placed } from "./load_application.ts";
import { applicationFlags, idleTimeoutFlag } from "./run_command.ts";
import { TestSchemas } from "./test_schemas.ts";

const flags = {
  file: argument(string({ metavar: "FILE" })),
  input: optional(option("-i", "--input", string({ metavar: "FILE" }), {
    description: message`Read the records of a file instead of standard input.`,
  })),
  topic: optional(option("--topic", string({ metavar: "TOPIC" }), {
    description:
      message`The topic for records that have none. Optional if the application reads only one topic.`,
  })),
  advance: withDefault(
    option("--advance", duration, {
      description: message`How far to advance the clock after the last record, so that pending timers fire.`,
    }),
    0,
  ),
  order: toggle(
    "--order",
    message`Read no records, and explain which results may depend on the order in which records arrive, or on the number of partitions.`,
  ),
  idleTimeout: idleTimeoutFlag,
  registry: applicationFlags.registry,
  schemas: multiple(option("--schema", valueOf("SUBJECT=FILE", parsePair), {
    description: message`The schema file of a subject, as in orders-value=order.avsc. May be repeated.`,
  })),
  format: withDefault(
    option("--format", template, {
      description: message`The output format, as for sluice consume: json, or a template such as %k: %v.`,
    }),
    "json",
  ),
};

type Options = ValuesOf<typeof flags> & ConnectionOptions;

export const testCommand = defineCommand({
  options: flags,
  sharedOptions: connectionFlags,
  description:
    message`Runs an application over records, one JSON object per line as sluice consume --format json prints them, and prints what it writes to topics. No broker is needed. Schemas come from --schema, or from the cluster or registry that you name. The clock follows the timestamp of the newest record. Exits with 1 when the application fails on a record.`,
  examples: [
    ["sluice stream test app.ts --input orders.jsonl", "Run the application on records from a file"],
    ["sluice stream test app.ts --order", "Explain what may depend on the order of records"],
    [
      "sluice consume orders --format json --exit | sluice stream test app.ts",
      "Run it on the records of a topic",
    ],
  ],
  run: async (options, context) => {
    let schemas: TestSchemas | undefined;
    try {
      const topology = topologyOf(await loadApplication(options.file, context), "test");
      schemas = await TestSchemas.open(topology, options, context);
      return await run({ topology, schemas }, options, context);
    } catch (error) {
      throw placed(error);
    } finally {
      await schemas?.close();
    }
  },
});

async function* inputLines(file: string | undefined, { process, platform }: CliContext) {
  if (file === undefined) yield* linesOf(withoutMark(process.stdin));
  else yield* savedText(file, platform.disk.readFile(process.absolutePath(file))).split(/\r\n?|\n/);
}

function topicNamedIn(line: string): unknown {
  try {
    return JSON.parse(line)?.topic;
  } catch {
    // The line is invalid JSON. Calls `jsonRecord` only so that it throws an error with a better message.
    return void jsonRecord(line);
  }
}

/**
 * Returns a function that finds the topic of a line. A line may name its topic, as the lines of `sluice consume
 * --format json` do.
 */
function topicFinder(topology: Topology, otherwise: string | undefined): (line: string) => string {
  const internal = internalTopics(topology);
  const topics = [...topicsRead(topology)].filter((topic) => !internal.has(topic));
  const patterns = topology.subtopologies.flatMap((one) => one.patterns);
  const isRead = (topic: string) =>
    topics.includes(topic) || patterns.some((one) => matches(topology, one, topic));
  return (line) => {
    const named = topicNamedIn(line);
    const topic = typeof named === "string"
      ? named
      : otherwise ?? (topics.length === 1 && patterns.length === 0 ? topics[0] : undefined);
    if (topic !== undefined && isRead(topic)) return topic;
    const found = topic === undefined
      ? "the record has no topic"
      : `the application does not read "${topic}"`;
    throw new UsageError(
      `${found}; the input topics of the application are ${[...topics, ...patterns].join(", ")}`,
    );
  };
}

/**
 * Returns whether the application uses a schema for a topic's keys, and whether it uses one for the values.
 *
 * If it does, the test input must contain that key or value as JSON, as `sluice consume --format json` prints it in
 * `decodedKey` or `decodedValue`.
 */
function schemasOf(topic: string, topology: Topology): WithSchemas {
  const serdes = serdesOfSource(topology, topic);
  const hasSchema = (serde: AnySerde | undefined) => serde?.beforeReading !== undefined;
  return { key: hasSchema(serdes?.keySerde), value: hasSchema(serdes?.valueSerde) };
}

/**
 * Prints which results may depend on record order, assuming the worst case: several partitions, equal timestamps within
 * a partition and across partitions, out-of-order records, and arbitrary user code.
 */
async function explainOrder(topology: Topology, context: CliContext): Promise<number> {
  const notes = orderNotes(topology, {
    partitionsOf: () => 3,
    hasNonIncreasingTimes: true,
    hasTies: true,
    hasDisorder: true,
    hasAnyCode: true,
  });
  const paragraphs = notes.map((note) =>
    note.replace(/^./, (first) => first.toUpperCase()).replace(": it ", ".\n  It ").replace(
      ", but ",
      ",\n  but ",
    )
      .replace(/; (?!.*; )/, ".\n  What helps: ") + ".\n"
  );
  await print(
    context,
    paragraphs.join("\n") || "The final results do not depend on the order of the records.\n",
  );
  return ExitCode.DONE;
}

async function run(
  { topology, schemas }: { readonly topology: Topology; readonly schemas: TestSchemas },
  options: Options,
  context: CliContext,
): Promise<number> {
  if (options.order) return await explainOrder(topology, context);
  const internal = internalTopics(topology);
  const topicOf = topicFinder(topology, options.topic);
  const printRecord = recordPrinter({
    format: options.format,
    nullMarker: "",
    isTerminal: context.process.stdout.isTerminal,
  });
  const output = new ByteWriter();
  const problems: unknown[] = [];
  const warnings: string[] = [];
  topology.schemas.warn = (text) => void warnings.push(text);
  const offsets = new Map<string, number>();
  const application = new LocalRun(topology, {
    wallMs: 0,
    written(topic, record) {
      if (internal.has(topic)) return;
      const offset = offsets.get(topic) ?? 0;
      offsets.set(topic, offset + 1);
      printRecord(output, { offset, ...schemas.shown(record) }, { topic, partition: 0 });
    },
    failed: ({ error }) => void problems.push(error),
    late: (record) => void warnings.push(`the record is ${lateReason(record)}`),
    warn: ({ problem }) => void warnings.push(problem),
    idleTimeoutMs: options.idleTimeout ?? null,
  });

  for (const note of orderNotes(topology)) await sayLine(context, `note: ${note}`);

  let hasFailed = false;
  /** Runs one step of the test, then prints the records, warnings and errors that it produced. */
  const attempt = async (what: string, act: () => Promise<void>) => {
    await act().catch((error) => problems.push(error));
    await context.process.stdout.write(output.toBytes());
    output.reset();
    await warn(context, Array.from(new Set(warnings.splice(0)), (warning) => `${what}: ${warning}`));
    hasFailed ||= problems.length > 0;
    for (const problem of problems.splice(0)) {
      await complain(context, `${what}: ${messageOf(problem)}`);
      for (const call of callsIn(problem)) await sayLine(context, call);
    }
  };
  let number = 0;
  for await (const line of inputLines(options.input, context)) {
    number++;
    if (line.trim() === "") continue;
    await attempt(`line ${number}`, async () => {
      const topic = topicOf(line);
      const draft = jsonRecord(line, schemasOf(topic, topology));
      const { key, value, timestamp = application.wallMs } = draft;
      // Newly encoded bytes begin with their schema id, so a header must not name another schema.
      const obsolete: string[] = RECORD_PARTS.filter((part) => draft[part] instanceof JsonPart).map((part) =>
        SCHEMA_HEADERS[part]
      );
      const headers = draft.headers.filter((header) => !obsolete.includes(header.key));
      if (timestamp > application.wallMs) await application.tick(Number(timestamp));
      const { keySerde, valueSerde } = serdesOfSource(topology, topic)!;
      await application.process(topic, {
        key: await schemas.bytesOf(key, { line, topic, part: "key", serde: keySerde }),
        value: await schemas.bytesOf(value, { line, topic, part: "value", serde: valueSerde }),
        headers,
        timestamp,
      });
    });
  }
  await attempt("--advance", () => application.tick(application.wallMs + options.advance));
  return hasFailed ? ExitCode.FAILED : ExitCode.DONE;
}

/**
 * Runs `sluice produce`: prepares the topic, the schemas and the producer, has feed.ts send the input, and reports the
 * result. A file is checked first, and an invalid one stores nothing. Otherwise a failed record does not stop the
 * others, but fails the command. The topic is created, and a schema registered, only for a valid record. With --transaction, any failure or interrupt aborts the transaction.
 */

import { newTopicDefaults, readableTopicConfigs } from "../../tools/admin/configs/operations.ts";
import { isCompacted } from "../../tools/admin/records/input/target.ts";
import type { Cluster } from "../../client/cluster.ts";
import { isRetriable } from "../../client/errors.ts";
import { GROWN_BATCH_BYTES, type ProducerOptions } from "../../client/producer/options.ts";
import { Producer } from "../../client/producer/producer.ts";
import { Transaction } from "../../client/transactions/transaction.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf } from "../../common/core/errors.ts";
import { counted, humanBytes, withCommas } from "../../common/core/text/amounts.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import { withCluster } from "../../tools/access/connect.ts";
import type { Random } from "../../common/platform/platform.ts";
import { type CliContext, complain, ExitCode, say, sayLine, sayOnTerminal } from "../context.ts";
import { openSource, type Source } from "../shared/terminal/input.ts";
import { listenForInterrupts } from "../shared/terminal/interrupt.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { BrokerRules, Feeder, type Input, type Sending, Tally } from "./feed.ts";
import { checkOptionCombinations } from "./input_flags.ts";
import type { ProduceOptions } from "./command.ts";
import { givenLines, readLines } from "./input.ts";
import type { Lines } from "../shared/records/lines.ts";
import { producerOptions } from "../shared/records/producer_flags.ts";
import { noWarnings, printWarnings, recordMaker, type WarningCounts } from "./records.ts";
import { Placing } from "./placing.ts";

/** The transaction timeout in milliseconds. It equals the brokers' default `transaction.max.timeout.ms`. */
const TRANSACTION_TIMEOUT_MS = 900_000;

/**
 * The producer's batch size if the topic's limits are unknown, and its maximum. Both are above the client library's
 * default, because a tool in a pipe needs throughput more than low latency.
 */
const DEFAULT_BATCH_BYTES = 131_072;
const MAX_BATCH_BYTES = 524_288;
/** The maximum record size to assume when the topic's `max.message.bytes` is unknown. */
const MAX_RECORD_BYTES = 1_048_576;
/**
 * A line may be this many times larger than its record if it is converted: JSON, CSV, or any input with a schema. For
 * example, JSON writes bytes as `\u0001` or base64, and includes field names, which a schema encoding omits.
 */
const CONVERTED_LINE_FACTOR = 16;
/** How long an interrupted command waits for the acknowledgement of records already sent, in milliseconds. */
const GRACE_MS = 3_000;
const LINGER_MS = 5;

export async function runProduce(options: ProduceOptions, context: CliContext): Promise<number> {
  checkOptionCombinations(options);
  const given = givenLines(options, context);
  const source = openSource(options.file, context);
  const tally = new Tally();
  // Without acknowledgements, the command cannot know whether a broker has stored a record.
  const done = options.acks === "0" ? "sent" : "stored";
  const startMs = context.platform.clock.monotonicMs();
  const isInterrupted = await withCluster(options, context, async (cluster) => {
    // The progress line is not shown while the user types records into the terminal.
    const progress = isTyped(options, context) ? null : showProgress(context, () => {
      const seconds = (context.platform.clock.monotonicMs() - startMs) / 1000;
      const rate = withCommas(tally.stored / seconds);
      const part = source.part();
      const read = humanBytes(tally.bytes) + (part === null ? "" : ` (${Math.floor(part * 100)}%)`);
      return `${withCommas(tally.stored)} records ${done}, ${read} read, ${rate} records/s`;
    });
    try {
      return await sendAll({ cluster, options, context, tally }, given ?? source);
    } finally {
      await progress?.stop();
      source.close();
    }
  });
  const { inputError } = tally;
  const ofAll = (count: number) => `${withCommas(count)} of ${withCommas(tally.stored + tally.failed)}`;
  // An aborted transaction leaves no doubt.
  const unconfirmedCount = options.transaction ? 0 : tally.unconfirmed;
  const unconfirmed = unconfirmedCount === 0 ? [] : [
    `${
      ofAll(unconfirmedCount)
    } records are unconfirmed: they may be stored, so sending them again may duplicate them`,
  ];
  if (inputError !== null) {
    // The records before the error remain stored, except in a transaction.
    const end = options.transaction
      ? "the transaction was aborted"
      : tally.stored + tally.failed === 0
      ? `no record was ${done}`
      : `${ofAll(tally.stored)} earlier records were ${done}`;
    return await complain(context, ...tally.reasons, inputError, ...unconfirmed, end);
  }
  if (tally.failed > 0) {
    const count = tally.failed - unconfirmedCount;
    const end = options.transaction ? ", so the transaction was aborted" : "";
    const refused = count === 0 ? [] : [`${ofAll(count)} records were not ${done}${end}`];
    return await complain(context, ...tally.reasons, ...unconfirmed, ...refused);
  }
  if (tally.isAborted) {
    throw new CommandError(
      "interrupted before the transaction was committed, so none of its records is committed",
      ExitCode.INTERRUPTED,
    );
  }
  const tombstones = tally.tombstones === 0 ? "" : `, including ${counted(tally.tombstones, "tombstone")}`;
  await sayOnTerminal(context, `${counted(tally.stored, "record")} ${done}${tombstones}`);
  return isInterrupted ? ExitCode.INTERRUPTED : ExitCode.DONE;
}

/** Returns true if the user types the records into a terminal, so they do not come from a file or a pipe. */
function isTyped({ file, values, template, whole }: ProduceOptions, { process }: CliContext): boolean {
  return (file ?? values[0] ?? template) === undefined && !whole && process.stdin.isTerminal;
}

/** Whether the input is a file of known size. Unlike a pipe, such a file can be checked before it is sent. */
function isRereadableFile(source: Source | Lines): boolean {
  return "part" in source && source.part() !== null;
}

/** Sends all lines. Resolves with true if the user interrupted the command. */
async function sendAll(sending: Sending, source: Source | Lines): Promise<boolean> {
  const { cluster, options, context } = sending;
  const schemas = { key: options.keySchema !== undefined, value: options.schema !== undefined };
  // The schema code is loaded only when needed, because most users have no schemas.
  const hasRegistry = await (await import("../../tools/access/schemas/registry.ts")).hasNamedRegistry(
    options,
    context,
  );
  const isConverted = schemas.key || schemas.value || options.format !== "line";
  const writer = isConverted || hasRegistry
    ? new (await import("./schemas.ts")).RecordWriter(cluster, options, context)
    : null;
  const interrupts = listenForInterrupts(context);
  const warningCounts = noWarnings();
  let placing: Placing | undefined;
  try {
    if (writer !== null) await interrupts.unlessInterrupted(writer.open());
    const topic = await interrupts.unlessInterrupted(lookUpTopic(sending));
    if (topic === undefined) {
      await complain(context, "interrupted before a broker responded; nothing was sent");
      return true;
    }
    const { configs, isMissing } = topic;
    const maxRecordBytes = Number(configs.get("max.message.bytes") ?? MAX_RECORD_BYTES);
    const maxLineBytes = maxRecordBytes * (isConverted ? CONVERTED_LINE_FACTOR : 1);
    const hasSubject = hasRegistry ? (subject: string) => writer!.hasSubject(subject) : undefined;
    placing = await interrupts.unlessInterrupted(
      Placing.open({ cluster, options, configs, hasSubject, interrupts }),
    );
    const types = options.format === "csv"
      ? await interrupts.unlessInterrupted(writer!.cellTypes())
      : undefined;
    if (placing === undefined || interrupts.asked) return true;
    const maxRequestBytes = Math.max(maxRecordBytes, MAX_RECORD_BYTES);
    const prepare = lazily(async () => {
      // The topic comes first, so that no schema is registered for a topic that the brokers do not create.
      if (isMissing) {
        await cluster.topic(options.topic, { allowAutoCreate: true });
        await placing!.onCreated();
      }
      await writer?.register();
    });
    const shared = {
      prepare: isMissing || writer?.awaitsId("key") || writer?.awaitsId("value") ? prepare : null,
      maxLineBytes,
      rules: new BrokerRules(configs, { compression: options.compression, maxRequestBytes }),
      needsKeys: isCompacted(configs),
      writer,
      placing,
      interrupts,
    };
    const inputOf = async (from: Source | Lines, warningCounts: WarningCounts): Promise<Input> => {
      const csv = { types, onEmptyRow: () => void warningCounts.emptyRows++ };
      const lines = "read" in from ? await readLines(from, options, { maxBytes: maxLineBytes, csv }) : from;
      return { ...shared, lines, make: recordMaker(options, schemas, warningCounts), warningCounts };
    };
    // An exported record is checked against the partition of its key, which depends on the key's schema id.
    if (options.format === "json" && writer!.awaitsId("key")) await interrupts.unlessInterrupted(prepare());
    // A transaction needs no check of the file in advance, because an error aborts all its records.
    if (isRereadableFile(source) && !options.transaction) {
      await checkFile(sending, (file) => inputOf(file, noWarnings()));
    }
    if (interrupts.asked) return true;
    const sizes = { ...batchSizesFor(configs), maxRequestBytes };
    const isInterrupted = await sendLines(sending, sizes, await inputOf(source, warningCounts));
    if (sending.tally.failed > 0) sending.tally.reasons.push(...oldFormatAdvice(configs));
    return isInterrupted;
  } finally {
    interrupts.release();
    writer?.close();
    if (placing?.note !== undefined) await sayLine(context, placing.note);
    await printWarnings(warningCounts, context);
  }
}

/** Returns the configs of the topic. For a missing one, these are the configs that its creation would give it. */
async function lookUpTopic({ cluster, options: { topic, partition = 0 } }: Sending) {
  const [found] = (await cluster.refresh([topic])).topics;
  const isUnknown = found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const defaults = isUnknown ? await newTopicDefaults(cluster, topic) : null;
  if (defaults === null) {
    await cluster.topic(topic, { allowAutoCreate: true });
    return { configs: await readableTopicConfigs(cluster, topic), isMissing: false };
  }
  if (partition < defaults.partitions) return { configs: defaults.configs, isMissing: true };
  throw new CommandError(
    `topic "${topic}" does not exist, and would be created without a partition ${partition}; create it first`,
  );
}

/** Throws if a line of --file is invalid, because repeating a partly failed import would store the others twice. */
async function checkFile(sending: Sending, inputOf: (file: Source) => Promise<Input>): Promise<void> {
  const tally = new Tally();
  const file = openSource(sending.options.file, sending.context);
  try {
    await new Feeder({ ...sending, tally }, null, await inputOf(file)).run();
  } finally {
    file.close();
  }
  const problems = [...tally.reasons, ...tally.inputError === null ? [] : [tally.inputError]];
  if (problems.length > 0) {
    throw new CommandError([...problems, `nothing of ${sending.options.file} was stored`]);
  }
}

/** Kafka reports most of these refusals only as an unknown server error. */
function oldFormatAdvice(configs: ReadonlyMap<string, string | null>): string[] {
  const format = configs.get("message.format.version") ?? "";
  if (!/^0\.(8|9|10)\b/.test(format)) return [];
  return [
    `the topic has message.format.version=${format}; headers, zstd, transactions and idempotence need the format ` +
    "of Kafka 0.11 or later. --acks 1 turns idempotence off",
  ];
}

/** Larger batches save CPU time, but the topic must accept them: with --acks 0, a refusal goes unnoticed. */
function batchSizesFor(configs: ReadonlyMap<string, string | null>) {
  const limits = ["max.message.bytes", "segment.bytes"].map((name) =>
    Number(configs.get(name) ?? DEFAULT_BATCH_BYTES)
  );
  return {
    batchBytes: Math.min(MAX_BATCH_BYTES, ...limits),
    maxBatchBytes: Math.min(GROWN_BATCH_BYTES, ...limits),
  };
}

async function sendLines(
  sending: Sending,
  sizes: Pick<ProducerOptions, "batchBytes" | "maxBatchBytes" | "maxRequestBytes">,
  input: Input,
): Promise<boolean> {
  const { cluster, options, context, tally } = sending;
  const { interrupts } = input;
  const transaction = options.transaction
    ? await interrupts.unlessInterrupted(beginTransaction(cluster, context.platform.random))
    : undefined;
  if (interrupts.asked) return true;
  const producer = new Producer(cluster, {
    ...producerOptions(options),
    ...(transaction === undefined ? {} : { transaction }),
    ...sizes,
    lingerMs: LINGER_MS,
    onDelivery: tally.onDelivery,
  });
  if (isTyped(options, context)) {
    await say(context, "Type one record per line. Press Ctrl-D to finish.\n");
  }
  try {
    await orAbort(transaction, new Feeder(sending, producer, input).run());
    if (isTyped(options, context) && context.process.stdin.isLost()) interrupts.ask();
    const closed = producer.close();
    await interrupts.unlessInterrupted(closed);
    if (interrupts.asked) await Promise.race([closed, context.platform.timers.sleep(GRACE_MS)]);
    if (tally.underWay > 0) {
      const reason = "interrupted before the brokers had confirmed all records";
      producer.abort();
      producer.giveUp(options.topic, new Error(reason));
      // The producer has not yet accepted a record that waits for buffer space.
      tally.onFailure(reason, tally.underWay);
    }
    if (transaction !== undefined) {
      tally.isAborted = tally.failed > 0 || tally.inputError !== null || interrupts.asked;
      await endTransaction(transaction, !tally.isAborted);
    }
    return interrupts.asked;
  } finally {
    producer.abort();
  }
}

/** Starts a transaction with an unused id. */
async function beginTransaction(cluster: Cluster, random: Random): Promise<Transaction> {
  const transactionalId = `sluice-produce-${uuidFromRandom((length) => random.bytes(length))}`;
  return await Transaction.begin(cluster, { transactionalId, timeoutMs: TRANSACTION_TIMEOUT_MS });
}

/** Commits the transaction if `shouldCommit` is true, and aborts it otherwise. */
async function endTransaction(transaction: Transaction, shouldCommit: boolean): Promise<void> {
  if (shouldCommit) return await commit(transaction);
  // A failed abort is ignored: the coordinator aborts the transaction after the timeout, or has already done so.
  await transaction.abort().catch(() => {});
}

async function commit(transaction: Transaction): Promise<void> {
  try {
    await transaction.commit();
  } catch (error) {
    // The coordinator may have executed an attempt whose response was lost.
    if (!isRetriable(error) || transaction.failure !== null) throw error;
    throw new CommandError([
      `cannot confirm the commit: ${messageOf(error)}`,
      "the transaction is unconfirmed: it may be committed, so sending its records again may duplicate them",
    ]);
  }
}

/** Waits for `work`. If it fails, aborts the transaction and rethrows the error. */
async function orAbort(transaction: Transaction | undefined, work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (transaction !== undefined) await endTransaction(transaction, false);
    throw error;
  }
}

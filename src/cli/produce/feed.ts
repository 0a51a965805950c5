/** Turns the lines of the input into records, and hands them to the producer in their order. */

import type { Expiry } from "../../admin/records/expiry.ts";
import type { Copy } from "../../admin/records/originals.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { Producer } from "../../client/producer/producer.ts";
import { Delays } from "../../client/share/due_time.ts";
import { UsageError } from "../../core/errors.ts";
import { humanBytes } from "../../core/text/amounts.ts";
import type { CliContext } from "../context.ts";
import type { Draft } from "../shared/records/draft.ts";
import { type Lines, TOO_LONG, UnreadableRest } from "../shared/records/lines.ts";
import type { Interrupts } from "../shared/terminal/interrupt.ts";
import type { ProduceOptions } from "./command.ts";
import type { CopyCheck } from "./copies.ts";
import { countIfMoved, countWarning, type Oddities } from "./oddities.ts";
import type { Placing } from "./placing.ts";
import type { RecordMaker } from "./records.ts";
import type { RecordWriter } from "./schemas.ts";
import type { Tally } from "./tally.ts";

/** The command sends this many input lines, and then yields to the event loop. */
const LINES_PER_TURN = 5_000;
/** The most input that the first copies are held back with. */
const MAX_HELD_BYTES = 32 * 1024 * 1024;

const UNINTERRUPTED: Pick<Interrupts, "asked" | "orAsked"> = { asked: false, orAsked: (work) => work };

/** The objects that the functions for sending records share. */
export interface Sending {
  readonly cluster: Cluster;
  readonly options: ProduceOptions;
  readonly context: CliContext;
  readonly tally: Tally;
}

/** The input lines, and the helpers that turn them into records and detect an interrupt. */
export interface Input {
  readonly lines: Lines;
  readonly maxLineBytes: number;
  readonly make: RecordMaker;
  /** Whether the topic is compacted. A broker then refuses the whole batch of a record without a key. */
  readonly needsKeys: boolean;
  readonly expiry: Expiry;
  readonly oddities: Oddities;
  /** Encodes keys and values with their schemas; null if no schema is used. */
  readonly writer: RecordWriter | null;
  readonly copies: CopyCheck | null;
  readonly placing: Placing;
  readonly interrupts: Interrupts;
}

/** Sends lines until the input ends or the command is stopped. */
export async function feed(sending: Sending, producer: Producer, input: Input): Promise<void> {
  const { options: { rate }, context: { platform: { clock, timers } }, tally } = sending;
  const { lines, maxLineBytes, make, needsKeys, writer, placing, interrupts } = input;
  const send = senderOf(sending, producer, input);
  const startMs = clock.monotonicMs();
  /** Waits until `--rate` allows the record of a line. */
  const pace = async (number: number) => {
    const waitMs = startMs + ((number - 1) * 1000) / rate! - clock.monotonicMs();
    if (waitMs > 0) await interrupts.orAsked(timers.sleep(waitMs));
  };
  /** The records that still have to be checked or encoded with a schema, by line number. That is done for many at once. */
  const drafts = new Map<number, Draft>();
  /** Whether the drafts wait for more. Copies can, while other drafts may point into the read buffer. */
  const areHeld = () =>
    placing.isLearning && drafts.values().next().value?.origin !== undefined && tally.bytes < MAX_HELD_BYTES;
  const sendDrafts = async () => {
    if (drafts.size === 0) return;
    // Held copies may have been read long ago, and a group may have committed them since.
    const waiting = areHeld() && rate === undefined ? UNINTERRUPTED : interrupts;
    const [numbers, given] = [[...drafts.keys()], [...drafts.values()]];
    drafts.clear();
    for (const [index, record] of (await waiting.orAsked(prepared(given, input)) ?? []).entries()) {
      if (rate !== undefined && !interrupts.asked) await pace(numbers[index]!);
      if (typeof record === "string") tally.onFailure(`${lines.unit} ${numbers[index]}: ${record}`);
      const taken = typeof record === "string" || waiting.asked ? undefined : send(record);
      if (taken !== undefined) await waiting.orAsked(taken);
    }
  };
  const fill = async () => {
    if (!areHeld()) await sendDrafts();
    const filled = lines.fill();
    if (areHeld() && !await interrupts.orAsked(placing.waitForMore(drafts.values(), filled))) {
      await sendDrafts();
    }
    return await interrupts.orAsked(filled);
  };
  let number = 0;
  while (await fill()) {
    for (let line = lines.next(); line !== undefined; line = lines.next()) {
      number++;
      if (line === TOO_LONG) {
        tally.onFailure(`${lines.unit} ${number} is longer than ${humanBytes(maxLineBytes)}`);
        continue;
      }
      if (rate !== undefined && writer === null) await pace(number);
      if (interrupts.asked) return;
      let record: Draft | null;
      try {
        if (line instanceof UsageError) throw line;
        tally.bytes += line.length;
        record = make(line);
        if (needsKeys && record?.key === null) {
          throw new UsageError("missing key; a compacted topic needs one (INVALID_RECORD)");
        }
        if (record?.value === null) placing.checkKey(record.key);
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        if (!areHeld()) await sendDrafts();
        const reason = `${lines.unit} ${number}: ${error.message}`;
        if (error instanceof UnreadableRest) tally.unread = reason;
        else tally.onFailure(reason);
        continue;
      }
      if (record === null) continue;
      if (writer !== null) {
        if (drafts.set(number, record).size === LINES_PER_TURN) await sendDrafts();
        continue;
      }
      const taken = send(record as Copy);
      if (taken !== undefined) await interrupts.orAsked(taken);
      if (number % LINES_PER_TURN === 0) await timers.yield();
    }
  }
}

/** Checks, encodes and places drafts. The result has a record for each, or the reason why it is refused. */
async function prepared(
  drafts: readonly Draft[],
  { copies, writer, placing, oddities }: Input,
): Promise<(Copy | string)[]> {
  const refusals = await copies?.refusals(drafts, (text) => countWarning(oddities, text));
  const written = (await writer!.write(drafts)).map((one, index) => refusals?.get(drafts[index]!) ?? one);
  const placed = (await placing.placed(written.filter((one) => typeof one !== "string"))).values();
  return written.map((one) => typeof one === "string" ? one : placed.next().value!);
}

/** Returns a function that sends a record. The caller must wait for its promise. */
function senderOf(
  { cluster, options: { topic, delayMs }, context, tally }: Sending,
  producer: Producer,
  { expiry, oddities, placing }: Input,
): (record: Copy) => Promise<void> | undefined {
  const { clock } = context.platform;
  const delays = new Delays(cluster);
  const send = (record: Copy) => {
    const timed = delayMs === undefined ? record : delays.delayed(record, delayMs);
    tally.underWay++;
    if (timed.timestamp !== undefined && expiry.isExpired(timed.timestamp, clock.wallMs())) {
      oddities.expired.count++;
      oddities.expired.limit = expiry.limit;
    }
    return producer.send(
      topic,
      timed,
      placing.isRestored(record) ? countIfMoved(record.origin!, oddities) : undefined,
    );
  };
  const sendEverywhere = async (record: Copy) => {
    await send(record);
    for (const partition of record.alsoIn!) await send({ ...record, partition });
  };
  return (given) => {
    if (placing.isSuperseded(given)) return void oddities.superseded++;
    const record = placing.inTable(given);
    return record.alsoIn === undefined ? send(record) : sendEverywhere(record);
  };
}

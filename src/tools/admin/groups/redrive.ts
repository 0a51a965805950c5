/**
 * The operation that resends the dead-letter records ("letters") of a share group (KIP-1191) to their original topics.
 * Planning reads them once without producing; running the plan reads them again and produces.
 *
 * The dead-letter topic is not changed. The progress ("position") is a committed offset of the consumer group
 * `GROUP.redrive`. It is committed in the same transaction as the records, so no job is sent twice. A redrive
 * of selected jobs leaves the position at the first letter that remains, and lists the later letters that it has sent
 * in
 * the metadata of that offset.
 */

import { missingJobSupport } from "../../../client/admin/jobs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import { CONSUMER_PROTOCOL, NO_GENERATION } from "../../../client/group/consumer_protocol.ts";
import { GroupAdmin } from "../../../client/group/group_admin.ts";
import type { OffsetToCommit } from "../../../client/group/group_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { murmur2 } from "../../../client/murmur2.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import { Producer } from "../../../client/producer/producer.ts";
import { wrongRecordCodes } from "../../../client/producer/refusals.ts";
import { storeRecords } from "../../../client/producer/store_records.ts";
import { Transaction } from "../../../client/transactions/transaction.ts";
import { isSameList } from "../../../common/core/collections/lists.ts";
import { DeadLetterConfig } from "../../../common/core/dead_letters.ts";
import { asError, messageOf } from "../../../common/core/errors.ts";
import { counted, firstOf } from "../../../common/core/text/amounts.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../../common/records/due_time.ts";
import {
  GroupPermission,
  TopicPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import { type Change, offsetsText } from "../change.ts";
import { effect } from "../effects.ts";
import { OperationError } from "../errors.ts";
import { groupId, partitionIndex, position, warnings, warningsOf } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { type Attempt, type Step, step } from "../plan.ts";
import { statusOfCode } from "../problem.ts";
import { boolean, integer, list, optional, string, struct, withDefault } from "../schema.ts";
import { type Compression, Destination } from "./destination.ts";
import {
  type Content,
  contentOf,
  fullJobName,
  jobName,
  type Letter,
  type LetterRange,
  letterRanges,
  letterTopicOf,
  readLetters,
  readOriginals,
  redrivenMetadata,
} from "./letters.ts";
import { redriveGroupOf } from "./redrive_position.ts";

/** How far a producer's clock may be ahead of a broker's clock. */
const CLOCK_SKEW_MS = 1_000;
/** The most reasons for passing over letters that warnings name, and the most letters for each. */
const MAX_NAMED = 10;

export const redriveGroup = changeOperation({
  name: "redriveGroup",
  route: "POST /consumer-groups/{group}/redrive",
  tag: "Consumer groups",
  summary: "Sends the dead-letter records of a share group back to their topics",
  description: "Each is appended as a new record, which all readers of the topic see. The user needs " +
    "READ on the group `GROUP.redrive`, which stores the position in the dead-letter topic, and on " +
    "both topics, WRITE on the original topic and on the transactional id `GROUP.redrive`, and DESCRIBE_CONFIGS on the share group. It stops with an error at a record that it cannot send.",
  needs: [GroupPermission.DESCRIBE_CONFIGS],
  input: {
    group: groupId,
    job: optional(list(
      string({
        pattern: /^[\w.-]+-(0|[1-9]\d*)@(0|[1-9]\d*)(:\S*)?$/,
        expected: "a job as TOPIC-PARTITION@OFFSET, such as orders-0@7",
        examples: ["orders-0@7"],
      }),
      {
        description:
          "Only this dead job, as TOPIC-PARTITION@OFFSET; may be repeated. The others stay for a later redrive.",
        maxItems: 1_000,
      },
    )),
    from: optional(position("Where to begin in the dead-letter topic, instead of after the last redrive:")),
    limit: withDefault(
      integer({
        description: "The maximum number of dead-letter records to read.",
        minimum: 1,
        maximum: 1_000_000,
      }),
      100_000,
    ),
    skipUnsendable: withDefault(
      boolean({
        description: "Skip records whose topic is missing or rejects them, and count them as gone.",
      }),
      false,
    ),
    ends: optional(list(struct({ partition: partitionIndex, offset: integer({ minimum: 0 }) }), {
      description:
        "Leaves the dead-letter records from these offsets on for a later redrive. A plan's `input` has them.",
      maxItems: 10_000,
    })),
    dryRun: withDefault(boolean({ description: "Only count the dead letters." }), false),
  },
  output: struct({
    topic: string({ description: "The dead-letter topic." }),
    sent: integer(),
    gone: integer({
      description:
        "Dead-letter records that were skipped: the record is deleted and the dead-letter record has no copy, or `skipUnsendable` is set.",
    }),
    left: integer({
      description: "Offsets of the dead-letter topic that were not read because of the limit.",
    }),
    warnings,
  }),
  isDryRun: ({ dryRun }) => dryRun,
  waitsFor: "coordinator",
  async plan(cluster, { group, job = [], from, limit, skipUnsendable, ends, dryRun }) {
    if (job.length > 0 && from !== undefined) {
      throw new OperationError("invalid", '"job" and "from" cannot be combined');
    }
    const topic = await letterTopicOf(cluster, group);
    if (topic === "") {
      throw new OperationError("conflict", `group "${group}" has no ${DeadLetterConfig.topic}`);
    }
    const all = await letterRanges(cluster, { group, topic, from });
    const unsent = from === undefined ? all : await letterRanges(cluster, { group, topic });
    const ranges = all.map((range) => {
      const wanted = ends?.find(({ partition }) => partition === range.partition)?.offset ?? range.end;
      return { ...range, end: Math.min(range.end, wanted) };
    });
    const options = { group, limit, skipUnsendable, selected: job.length > 0 ? new Set(job) : null };
    const id = redriveGroupOf(group);
    const needs = [[GroupPermission.READ, id], [TransactionPermission.WRITE, id]] as const;
    const simulated = new Redrive(cluster, options);
    const real = new Redrive(cluster, options);
    const steps: Step[] = [];
    let left = 0;
    let isRefused = false;
    for (const [index, range] of ranges.entries()) {
      const obstacle = await simulated.run(range, null).then(() => null, (error) => {
        if (error instanceof CleanStopError) return error;
        throw error;
      });
      const { next } = simulated.progress;
      const writes = [...simulated.progress.topics].map((name) => [TopicPermission.WRITE, name] as const);
      left += Math.max(0, all[index]!.end - next);
      // The step that reaches the limit says so, because a plan has no other place for it.
      const isCut = obstacle === null && simulated.isAtLimit && job.length === 0 &&
        (next < range.end || ranges.slice(index + 1).some(({ begin, end }) => begin < end));
      const position = unsent.find(({ partition }) => partition === range.partition)?.begin ?? range.begin;
      const warning = [
        ...jumpWarning(range, position),
        ...next < position
          ? [`the next redrive sends ${offsetsText(next, position)} again, unless it begins at ${position}`]
          : [],
        ...range.repeats && [...range.redriven].some((at) => at >= range.begin && at < next)
          ? ["an earlier redrive of selected jobs has sent some of these records, so they arrive twice"]
          : [],
        ...caveatWarnings(simulated.progress),
        ...isCut
          ? [
            `the limit of ${
              counted(limit, "dead-letter record")
            } leaves the rest for another redrive, which sends a record again if it has a second dead-letter record there`,
          ]
          : [],
      ].join("; ");
      if (job.length > 0 ? simulated.progress.selectedOffsets.some((at) => at < next) : next > range.begin) {
        steps.push({
          changes: [{ ...changeSoFar(simulated.progress), ...warning !== "" && { warning } }],
          run: () => send(real, { ...range, end: next }, { resumes: from === undefined }),
          needs: () => [...needs, ...writes],
          idInput: [group, skipUnsendable, ...job],
        });
      } else if (job.length === 0 && next !== position && next <= all[index]!.end) {
        // `from` moves the position even if no letter is sent from there.
        const change = {
          action: "change",
          kind: "redrive position",
          name: `${group} ${keyOf(range)}`,
          details: [`${position} -> ${next}`],
          warning,
        } as const;
        const move = async () => await (await real.openWriter()).commit(positionAt(range, next));
        steps.push({ ...step(change, move), needs: () => needs });
      }
      if (obstacle === null) continue;
      const refuse = () => Promise.reject(obstacle);
      steps.push(step(changeOf(range, next, range.end), refuse, refuse));
      isRefused = true;
      break;
    }
    const missing = job.filter((name) => !simulated.found.has(name));
    if (missing.length > 0 && !isRefused) {
      const among = simulated.isAtLimit ? ` among the first ${counted(limit, "dead-letter record")}` : "";
      throw new OperationError(
        "missing",
        `group "${group}" has no dead job ${firstOf(missing, MAX_NAMED)}${among}`,
      );
    }
    for (const [name, matches] of simulated.found) {
      if (matches.size === 1) continue;
      const choices = firstOf([...matches], MAX_NAMED);
      throw new OperationError(
        "conflict",
        `${matches.size} dead jobs have the name ${name}, because its offset was used again; choose among ${choices}`,
      );
    }
    const idle = all.filter(({ begin, end }, at) => begin > end && unsent[at]!.begin < end).map((range) =>
      `no dead-letter record of ${
        keyOf(range)
      } is at or after that position, so the earlier ones remain for the next redrive`
    );
    const pinned = ranges.map(({ partition, end }) => ({ partition, offset: end }));
    return {
      steps,
      stop: () => real.stop(),
      // With `from`, a second try would begin there again, so only the stored position is repeatable.
      ...from === undefined &&
        { pinnedInput: { ...job.length > 0 && { job }, limit, skipUnsendable, ends: pinned } },
      output() {
        const { sent, passedOver } = dryRun ? simulated : real;
        const texts = [...all.map(deletionWarning), ...idle, ...passedOverWarnings(passedOver)];
        return { topic, sent, gone: passedOver.length, left, ...warningsOf(texts) };
      },
    };
  },
});

/**
 * Warns of a range that does not begin at the stored position. The warning is part of the plan's id, so a plan that has
 * moved the position cannot run twice.
 */
function jumpWarning({ begin, end }: LetterRange, position: number): string[] {
  if (begin === position) return [];
  return begin < position
    ? [
      `an earlier redrive has passed ${
        offsetsText(begin, Math.min(position, end))
      }, so records may arrive twice`,
    ]
    : [`this redrive and later ones skip ${offsetsText(position, begin)}`];
}

/** Warns of letters whose records may come back incomplete or wrong, or may replace others. */
function caveatWarnings({ caveats, next }: Progress): string[] {
  const kinds = Map.groupBy(caveats.filter(({ at }) => at < next), ({ why }) => why);
  return Array.from(kinds, ([why, { length }]) => `${counted(length, "dead-letter record")} ${why}`);
}

/** A letter that was not sent, and that later redrives do not read again. */
interface SkippedLetter {
  readonly place: string;
  readonly why: string;
}

function passedOverWarnings(letters: readonly SkippedLetter[]): string[] {
  const texts = Array.from(Map.groupBy(letters, ({ why }) => why), ([why, same]) => {
    const places = same.slice(0, MAX_NAMED).map(({ place }) => place).join(", ");
    return `skipped ${counted(same.length, "dead-letter record")} (${places}${
      same.length > MAX_NAMED ? ", ..." : ""
    }): ${why}`;
  });
  return texts.length <= MAX_NAMED
    ? texts
    : [...texts.slice(0, MAX_NAMED), "skipped more dead-letter records for other reasons"];
}

function deletionWarning({ deleted = 0, deletedRedriven = 0, ...range }: LetterRange): string | undefined {
  if (deleted === deletedRedriven) return undefined;
  const offsets = offsetsText(range.begin - deleted, range.begin);
  const unread = deletedRedriven === 0 ? "which" : `${deleted - deletedRedriven} of which`;
  return `retention or a trim has deleted ${offsets} of ${keyOf(range)}, ${unread} no redrive had read`;
}

/** Stops a redrive at a known offset, from which nothing was produced. The outcome is "refused", not "unknown". */
class CleanStopError extends OperationError {}

/** How far a redrive has come in one range. */
interface Progress {
  readonly range: LetterRange;
  /** The letters before this offset are handled. */
  next: number;
  sent: number;
  /** The offsets of the letters that were passed over. */
  readonly skippedOffsets: number[];
  /** The letters that need a warning, each with a text that follows "N dead-letter records". */
  readonly caveats: { readonly at: number; readonly why: string }[];
  /** In a redrive of selected jobs: the offsets of their letters, and that of the first other letter. */
  readonly selectedOffsets: number[];
  firstLeft: number;
  /** The topics that letters go back to. */
  readonly topics: Set<string>;
}

/** The offset to commit for a position. It keeps the later letters that are redriven, and adds those of `more`. */
function positionAt(
  { topic, partition, redriven }: LetterRange,
  offset: number,
  more: readonly number[] = [],
) {
  const metadata = redrivenMetadata([...redriven, ...more].filter((at) => at >= offset));
  return { topic, partition, offset, metadata };
}

function changeOf(range: LetterRange, begin: number, end: number): Change {
  return {
    action: "create",
    kind: "records",
    name: `from ${keyOf(range)}`,
    details: [offsetsText(begin, end)],
  };
}

function changeSoFar({ range, next, sent, skippedOffsets, selectedOffsets }: Progress): Change {
  const { details, ...change } = changeOf(range, range.begin, next);
  const selected = selectedOffsets.filter((at) => at < next).map(String);
  const gone = skippedOffsets.filter((at) => at < next).length;
  return {
    ...change,
    details: [
      ...selected.length > 0
        ? [`offset${selected.length > 1 ? "s" : ""} ${firstOf(selected, MAX_NAMED)}`]
        : details,
      `${counted(sent, "dead-letter record")} sent back`,
      ...gone > 0 ? [`${gone} skipped`] : [],
    ],
    ...sent + gone > 0 && { effects: [...effect("jobs-redriven", sent), ...effect("jobs-skipped", gone)] },
  };
}

/** Sends the letters of a range. After a failure, it reports the sent letters and the rest apart. */
async function send(
  redrive: Redrive,
  range: LetterRange,
  { resumes }: { readonly resumes: boolean },
): Promise<Attempt[]> {
  const writer = await redrive.openWriter();
  // Another redrive may have committed since the plan was made. It is fenced now, so this offset is final.
  const stored = await redrive.storedRange(range);
  const begin = resumes ? Math.min(stored.begin, range.end) : range.begin;
  const error = await redrive.run({ ...range, begin, redriven: stored.redriven }, writer).then(
    () => null,
    (error: Error) => error,
  );
  const { next } = redrive.progress;
  const done = next > begin || error === null ? [{ change: changeSoFar(redrive.progress), error: null }] : [];
  if (error === null) return done;
  return [...done, {
    change: changeOf(range, next, range.end),
    error,
    hasBegun: !(error instanceof CleanStopError),
  }];
}

function kindOf(cause: unknown): "forbidden" | "conflict" {
  return cause instanceof BrokerError && statusOfCode(cause.code) === 403 ? "forbidden" : "conflict";
}

function isRefusalOfRecord(error: unknown): boolean {
  return error instanceof BrokerError &&
    (error.code === ErrorCode.MESSAGE_TOO_LARGE || error.code === ErrorCode.RECORD_LIST_TOO_LARGE ||
      error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED ||
      wrongRecordCodes.has(error.code));
}

function fingerprintOf({ key, value, headers }: Content): string {
  return [key, value, ...headers.map(({ value }) => value)].map((bytes) => bytes && murmur2(bytes)).join();
}

interface Original {
  readonly content: Content;
  readonly timestamp: number;
}

/** Consecutive letters whose records are sent together. */
interface SendBatch {
  readonly destination: Destination;
  /** The records, each with the offset of its letter. */
  readonly records: { readonly at: number; readonly record: ProducerRecord }[];
  /** Why the topic would refuse the first record. */
  readonly refusal: string | null;
  readonly compression: Compression;
}

interface RedriveOptions {
  readonly group: string;
  readonly limit: number;
  readonly skipUnsendable: boolean;
  /** The names of the jobs to send; null for all. */
  readonly selected: ReadonlySet<string> | null;
}

class Redrive {
  sent = 0;
  readonly passedOver: SkippedLetter[] = [];
  /** The full names of the jobs that each selected name has matched. */
  readonly found = new Map<string, Set<string>>();
  /** The progress in the range of the last run. */
  progress!: Progress;
  readonly #cluster: Cluster;
  readonly #options: RedriveOptions;
  #lettersRead = 0;
  #isStopped = false;
  #writer: Promise<RedriveWriter> | null = null;
  /**
   * The original records that were already handled. This set prevents resending a record twice, because a leader change
   * can create two dead letters for one record.
   *
   * An entry holds the record's position, its origin and hashes of its content. The position alone is not unique,
   * because a recreated topic reuses offsets.
   */
  readonly #seen = new Set<string>();
  /** Caches the most recently fetched original records, by offset. They all come from one partition. */
  #originals = { key: "", records: new Map<number, Original>() };

  constructor(cluster: Cluster, options: RedriveOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  get isAtLimit(): boolean {
    return this.#lettersRead >= this.#options.limit;
  }

  /** Ends the run before its next batch. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Fences every earlier redrive of the group. */
  openWriter(): Promise<RedriveWriter> {
    return this.#writer ??= RedriveWriter.open(this.#cluster, this.#options.group);
  }

  /** Returns the range that a redrive without `from` reads in a partition of the dead-letter topic. */
  async storedRange({ topic, partition }: LetterRange): Promise<LetterRange> {
    const ranges = await letterRanges(this.#cluster, { group: this.#options.group, topic });
    return ranges.find((one) => one.partition === partition)!;
  }

  /** Sends the dead letters of one range back, until the limit is reached. Without a writer, only counts them. */
  async run(range: LetterRange, writer: RedriveWriter | null): Promise<void> {
    const { group, limit } = this.#options;
    this.progress = {
      range,
      next: range.begin,
      sent: 0,
      skippedOffsets: [],
      selectedOffsets: [],
      firstLeft: Infinity,
      caveats: [],
      topics: new Set(),
    };
    const wanted = { group, limit: limit - this.#lettersRead };
    for await (const { letters, next } of readLetters(this.#cluster, range, wanted)) {
      this.#lettersRead += letters.length;
      const batches = await this.#batchesOf(this.#select(letters));
      for (const [index, batch] of batches.entries()) {
        await this.#send(batch, batches[index + 1]?.records[0]?.at ?? next, writer);
      }
      await this.#advance(next, writer);
    }
  }

  /** Returns the letters to send, and notes which ones remain. */
  #select(letters: readonly Letter[]): readonly Letter[] {
    const { selected } = this.#options;
    if (selected === null) return letters;
    return letters.filter((letter) => {
      const fullName = fullJobName(letter);
      const names = [jobName(letter), fullName].filter((name) => selected.has(name));
      if (names.length === 0) {
        this.progress.firstLeft = Math.min(this.progress.firstLeft, letter.at);
        return false;
      }
      for (const name of names) this.found.set(name, new Set(this.found.get(name)).add(fullName));
      this.progress.selectedOffsets.push(letter.at);
      return true;
    });
  }

  /** The offset to commit when the letters before `next` are handled. */
  #positionBefore(next: number) {
    const { range, firstLeft, selectedOffsets } = this.progress;
    return positionAt(range, Math.min(next, firstLeft), selectedOffsets.filter((at) => at < next));
  }

  /** Moves the position past letters that are not sent. */
  async #advance(next: number, writer: RedriveWriter | null): Promise<void> {
    if (next <= this.progress.next) return;
    const [before, after] = [this.#positionBefore(this.progress.next), this.#positionBefore(next)];
    if (after.offset !== before.offset || after.metadata !== before.metadata) await writer?.commit(after);
    this.progress.next = next;
  }

  #passOver(at: number, why: string): void {
    this.passedOver.push({ place: `${keyOf(this.progress.range)}@${at}`, why });
    this.progress.skippedOffsets.push(at);
  }

  async #batchesOf(letters: readonly Letter[]): Promise<SendBatch[]> {
    const batches: SendBatch[] = [];
    const destinations = new Map<string, Destination>();
    for (const letter of letters) {
      const { topic, partition } = letter;
      if (!destinations.has(topic)) destinations.set(topic, await Destination.of(this.#cluster, topic));
      const destination = destinations.get(topic)!;
      const hasPartition = partition < (destination.partitionCount ?? 0);
      const content = destination.partitionCount === null
        ? letter.copy
        : await this.#contentOf(letter, hasPartition);
      const id = `${jobName(letter)} ${letter.origin} ${content && fingerprintOf(content)}`;
      if (this.#seen.has(id)) {
        if (letter.origin === "" && content !== null) {
          const why =
            "without an origin: an earlier dead-letter record has the same offset and content, so only that one is sent";
          this.progress.caveats.push({ at: letter.at, why });
        }
        continue;
      }
      this.#seen.add(id);
      if (content === null) {
        this.#passOver(letter.at, "its record is deleted, and it has no copy");
        continue;
      }
      // A job that was run before its due time must not wait for that time again.
      const headers = content.headers.filter(({ key, value }) =>
        key !== DELIVER_AT_HEADER || dueTimeOf(value) <= this.#cluster.brokerWallMs()
      );
      // In a topic that was made again with fewer partitions, the key chooses one.
      const record = { ...content, headers, partition: hasPartition ? partition : undefined };
      const last = batches.at(-1);
      const refusal = destination.whyRefused(record);
      const compression = destination.compressionOf(record);
      const entry = { at: letter.at, record };
      const joinsLast = last?.destination === destination && last.compression === compression &&
        last.refusal === null && refusal === null;
      if (joinsLast) last.records.push(entry);
      else batches.push({ destination, records: [entry], refusal, compression });
    }
    return batches;
  }

  /** Commits a batch, and `next` as the position. Throws if the redrive must stop at one of its letters. */
  async #send(batch: SendBatch, next: number, writer: RedriveWriter | null): Promise<void> {
    const { destination: { topic, partitionCount }, records, compression } = batch;
    const { progress } = this;
    const { at } = records[0]!;
    if (this.#isStopped) {
      const message = `interrupted after ${
        counted(this.sent, "dead-letter record")
      }; the next redrive begins at offset ${progress.next} of ${keyOf(progress.range)}`;
      throw new CleanStopError("conflict", message);
    }
    let refusal: unknown = batch.refusal;
    if (refusal === null) {
      progress.topics.add(topic);
      try {
        const contents = records.map(({ record }) => record);
        await writer?.commit(this.#positionBefore(next), { topic, compression, records: contents });
        this.sent += records.length;
        progress.sent += records.length;
        progress.next = next;
        return;
      } catch (error) {
        if (!isRefusalOfRecord(error)) throw error;
        refusal = error;
      }
    }
    if (records.length > 1) {
      // The transaction was aborted. Sending each record alone finds the one that the topic refuses.
      for (const [index, one] of records.entries()) {
        await this.#send({ ...batch, records: [one] }, records[index + 1]?.at ?? next, writer);
      }
    } else if (this.#options.skipUnsendable) this.#passOver(at, messageOf(refusal));
    else {
      await this.#advance(at, writer);
      throw new CleanStopError(
        partitionCount === null ? "forbidden" : kindOf(refusal),
        `cannot send back the dead letter at offset ${at}, after ${this.sent} others: ${
          messageOf(refusal)
        }; ` +
          "the next redrive begins with it, unless it is told to skip unsendable dead-letter records",
      );
    }
  }

  /**
   * Returns the key, value and headers to resend, or null if they are no longer available.
   *
   * Unless the letter is whole, this reads the original record, because Kafka does not copy the record by default.
   */
  async #contentOf(letter: Letter, hasPartition: boolean): Promise<Content | null> {
    const { copy } = letter;
    if (letter.isWhole) return copy;
    const original = hasPartition ? await this.#original(letter) : undefined;
    const addCaveat = (why: string) => this.progress.caveats.push({ at: letter.at, why });
    if (copy.key === null && copy.value === null) {
      // A record that is newer than its dead letter cannot be the original record. The topic must have been recreated.
      if (original === undefined || original.timestamp > letter.timestamp + CLOCK_SKEW_MS) return null;
      addCaveat(
        "without a copy: the record at the same offset is sent, which is a different record if the topic was recreated",
      );
      return original.content;
    }
    const isSame = (part: "key" | "value") => isSameList(original!.content[part] ?? [], copy[part] ?? []);
    if (original !== undefined && isSame("key") && isSame("value")) return original.content;
    addCaveat("without headers: the original record is gone, so only its key and value are sent");
    return copy;
  }

  async #original(letter: Letter): Promise<Original | undefined> {
    const key = keyOf(letter);
    if (this.#originals.key !== key || !this.#originals.records.has(letter.offset)) {
      const records = new Map<number, Original>();
      try {
        const fetched = await readOriginals(this.#cluster, letter);
        for (const record of fetched?.records() ?? []) {
          records.set(record.offset, { content: contentOf(record), timestamp: Number(record.timestamp) });
        }
      } catch (error) {
        if (!(error instanceof BrokerError) || error.code !== ErrorCode.OFFSET_OUT_OF_RANGE) throw error;
      }
      this.#originals = { key, records };
    }
    return this.#originals.records.get(letter.offset);
  }
}

// Commits the records of a redrive together with its offset in the dead-letter topic. All redrives of a group use the
// transactional id `GROUP.redrive`, so a new redrive fences an earlier one and aborts its unfinished transaction.

/** The size limit is high, so that only the broker's limit rejects a record. */
const PRODUCER = { createsTopics: false, maxRequestBytes: 104_857_600, deliveryTimeoutMs: 30_000 } as const;
const TRANSACTION_TIMEOUT_MS = 60_000;
const CENTURY_MS = 100 * 365 * 86_400_000;

export interface RedrivenRecords {
  readonly topic: string;
  readonly compression: Compression;
  readonly records: readonly ProducerRecord[];
}

class RedriveWriter {
  readonly #cluster: Cluster;
  #transaction: Transaction;

  private constructor(cluster: Cluster, transaction: Transaction) {
    this.#cluster = cluster;
    this.#transaction = transaction;
  }

  /** Resolves when every earlier redrive of the group is fenced. */
  static async open(cluster: Cluster, group: string): Promise<RedriveWriter> {
    const options = { transactionalId: redriveGroupOf(group), timeoutMs: TRANSACTION_TIMEOUT_MS };
    return new RedriveWriter(cluster, await Transaction.begin(cluster, options));
  }

  /** Commits the offset and the records, or neither. Throws `BrokerError` if another redrive has fenced this one. */
  async commit(offset: OffsetToCommit, batch?: RedrivenRecords): Promise<void> {
    const { id, identity: previous } = this.#transaction;
    // Each transaction has a new producer, whose sequence numbers need a new epoch.
    const options = { transactionalId: id, timeoutMs: TRANSACTION_TIMEOUT_MS, previous };
    const transaction = this.#transaction = await Transaction.begin(this.#cluster, options);
    const producer = new Producer(this.#cluster, {
      ...PRODUCER,
      compression: batch?.compression ?? "none",
      transaction,
    });
    try {
      const committer = { groupId: id, memberId: "", generationId: NO_GENERATION, groupInstanceId: null };
      await transaction.commitOffsets(committer, [offset]);
      if (batch !== undefined) await storeRecords(producer, batch.topic, batch.records);
    } catch (error) {
      transaction.failure ??= asError(error);
      await producer.flush();
      // If the abort fails too, the next redrive or the timeout aborts the transaction.
      await transaction.abort().catch(() => {});
      throw transaction.failure;
    } finally {
      producer.abort();
    }
    await transaction.commit();
    await this.#keepFromExpiring(offset);
  }

  /** Sluice never expires these offsets. Apache Kafka does, and only a plain commit can ask it for a longer time. */
  async #keepFromExpiring(offset: OffsetToCommit): Promise<void> {
    const cluster = this.#cluster;
    if (await missingJobSupport(cluster, [...cluster.brokers.keys()][0]!) === null) return;
    const { id } = this.#transaction;
    const options = { retentionMs: CENTURY_MS };
    const [result] = await new GroupAdmin(cluster, id).commit([offset], CONSUMER_PROTOCOL, options);
    mustSucceed(`cannot store the offset of the redrive in group "${id}"`, result!);
  }
}

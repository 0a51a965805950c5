/**
 * Counts and formats the records of `sluice consume`, with or without a group. A key or value with a
 * schema is decoded to JSON, unless the user asks for raw bytes. Output is buffered until `flush`.
 */

import type { Filter } from "../../tools/admin/records/filter.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { ByteWriter } from "../../common/core/bytes/bytes.ts";
import { UsageError } from "../../common/core/errors.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { PLAIN_TYPES } from "../../tools/registry/reading/plain_types.ts";
import type { Decoded, ReadableRecord, ReadAs } from "../../tools/registry/reading/readable_records.ts";
import { SchemaError } from "../../common/schemas/schema.ts";
import { RECORD_PARTS, type RecordPart } from "../../common/schemas/wire_format.ts";
import { type CliContext, complain, ExitCode, sayLine } from "../context.ts";
import { openSchemasLazily } from "../../tools/access/schemas/later_sources.ts";
import { readableRecordsOf } from "../shared/schemas/readable.ts";
import type { ConsumeOptions } from "./command.ts";
import type { LatestSelection } from "./latest_per_key.ts";
import type { RecordPrinter } from "../shared/records/format.ts";
import {
  addUnreadable,
  type UnreadableRecords,
  unreadableText,
} from "../../tools/admin/records/unreadable.ts";
import { TopicReader } from "../../tools/admin/records/topic_reader.ts";
import { isolationOf } from "./start.ts";
import { consumerKeyHasherOf } from "../../tools/admin/records/key_hash.ts";

const OUTPUT_BYTES = 256 * 1024;
/** The maximum number of different record problems to report. */
const MAX_WARNINGS = 20;

/** Warns that the offset `from` no longer exists, and that reading continues at `to`. */
export function tellReset(
  context: CliContext,
  place: TopicPartition,
  { from, to }: { readonly from: number; readonly to: number },
): void {
  const line = `${keyOf(place)}: offset ${from} no longer exists; continuing at ${to}`;
  sayLine(context, line).catch(() => {});
}

/**
 * The parts whose decoded form is requested: by an option, or by a template that prints it. JSON output has the bytes of
 * a key in any case, and a binary key often only looks like a schema id.
 */
function decodedPartsOf({ format, keyAs, valueAs }: ConsumeOptions): RecordPart[] {
  const placeholders: readonly string[] = format.match(/%%|%[kv](?!\{(hex|base64)\})/g) ?? [];
  return [
    ...keyAs !== undefined || placeholders.includes("%k") ? ["key" as const] : [],
    ...valueAs !== undefined || placeholders.includes("%v") || format === "json" ? ["value" as const] : [],
  ];
}

interface Destination {
  readonly print: RecordPrinter;
  readonly to: { write(bytes: Uint8Array): Promise<void> };
}

export class RecordOutput {
  /** The offset after the last record that the latest {@link take} has buffered or skipped because of --filter. */
  printedUpTo = 0;
  /** For --latest-per-key: the only records to print. */
  selection: LatestSelection | null = null;
  readonly #print: RecordPrinter;
  readonly #to: Destination["to"];
  readonly #options: ConsumeOptions;
  readonly #context: CliContext;
  readonly #schemas: ReturnType<typeof openSchemasLazily>;
  /** Whether records are decoded with their schemas, instead of being printed as bytes. */
  readonly #decodes: boolean;
  /** Filled by {@link open}. */
  readonly #readAs: Partial<Record<RecordPart, ReadAs | undefined>> = {};
  readonly #reader: TopicReader;
  #buffer = new ByteWriter(OUTPUT_BYTES);
  #spare: ByteWriter | null = null;
  readonly #warnedKinds = new Set<string>();
  /** How many records may still be printed. */
  #left: number;
  #isClosed = false;
  #filter: Filter | undefined;
  /** The records that --filter could not evaluate. They are not printed, and {@link close} warns of them. */
  #unreadable: UnreadableRecords | undefined;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, { print, to }: Destination, options: ConsumeOptions, context: CliContext) {
    this.#cluster = cluster;
    this.#print = print;
    this.#to = to;
    this.#options = options;
    this.#context = context;
    this.#schemas = openSchemasLazily(cluster, options, context);
    this.#left = options.count ?? Infinity;
    const { format, group, noCommit } = options;
    this.#decodes = !options.undecoded && (format !== "raw" || options.filter !== undefined);
    this.#reader = new TopicReader({
      readable: this.#decodes ? readableRecordsOf(this.#schemas, context) : null,
      isolation: isolationOf(options),
      readAs: this.#readAs,
      keyHasherOf: format === "json"
        ? (topic) => consumerKeyHasherOf(cluster, topic, () => !this.#isClosed)
        : undefined,
      requiredParts: group === undefined || noCommit ? undefined : decodedPartsOf(options),
      onProgress: () => this.flush(),
      onRead: ({ offset, decodedKey, decodedValue }, place) => {
        this.printedUpTo = offset + 1;
        if (decodedKey?.problem) this.#warnOnce(decodedKey, "key", { ...place, offset });
        if (decodedValue?.problem) this.#warnOnce(decodedValue, "value", { ...place, offset });
      },
    });
  }

  /** Reads the schema files of --key-as and --value-as, and parses --filter. */
  async open(): Promise<void> {
    const { filter } = this.#options;
    if (filter !== undefined) {
      this.#filter = await (await import("../../tools/admin/records/filter.ts")).parseFilter(filter);
    }
    for (const part of RECORD_PARTS) this.#readAs[part] = await this.#readAsOf(part);
  }

  async #readAsOf(part: RecordPart): Promise<ReadAs | undefined> {
    const text = this.#options[`${part}As`];
    const [flag, message] = part === "key"
      ? ["--key-message", this.#options.keyMessage]
      : ["--message", this.#options.message];
    const needsProtobuf = () => new UsageError(`${flag} requires --${part}-as with a .proto file`);
    if (text === undefined && message !== undefined) throw needsProtobuf();
    if (text === undefined) return undefined;
    if (!this.#decodes) {
      throw new UsageError(`--${part}-as has no effect with --no-decode or --format raw`);
    }
    const type = PLAIN_TYPES.find((one) => one === text.toLowerCase());
    if (type !== undefined && message !== undefined) throw needsProtobuf();
    if (type !== undefined) return type;
    if (!this.#context.platform.disk.exists(text)) {
      throw new UsageError(
        `--${part}-as: "${text}" is neither a known type nor an existing schema file; the types are ` +
          `${PLAIN_TYPES.join(", ")}`,
      );
    }
    const { schemaOfFile } = await import("../shared/schemas/file_schema.ts");
    const { schema } = await schemaOfFile(text, this.#schemas.sandbox, this.#context);
    if (message === undefined) {
      // Protobuf data do not name their type, and usually parse as any other.
      if (!(await schema.facts()).hasSeveralMessages) {
        return { schema, fingerprint: await schema.textIn("fingerprint") };
      }
      throw new UsageError(`--${part}-as: ${text} has several messages; name one with ${flag}`);
    }
    if (schema.source.type !== "PROTOBUF") throw needsProtobuf();
    const indexes = await schema.indexesOf(message).catch((error) => {
      throw error instanceof SchemaError ? new UsageError(`${flag}: ${error.message}`) : error;
    });
    return { schema, indexes };
  }

  /** Whether no further record will be printed: --count is reached, or a record could not be read for a group. */
  get isFull(): boolean {
    return this.#left <= 0 || this.#reader.stoppedAt !== null;
  }

  /** Reports missing records after reading has stopped by itself, and resolves with the exit code. */
  async finish(): Promise<number> {
    if (this.#reader.stoppedAt !== null) {
      return await complain(
        this.#context,
        this.#reader.stoppedAt,
        'the record was not committed; change --key-as or --value-as, pass --no-decode, or skip it with "sluice group reset"',
      );
    }
    if (this.isFull) return ExitCode.DONE;
    const { count, idleTimeoutMs } = this.#options;
    const unseen = this.selection?.unseen ?? 0;
    if (unseen > 0) {
      return await complain(
        this.#context,
        `the output lacks ${
          counted(unseen, "key")
        }, because compaction or retention removed records while they were read; run the command again`,
      );
    }
    if (count === undefined || idleTimeoutMs === undefined) return ExitCode.DONE;
    return await complain(this.#context, `got ${count - this.#left} of ${counted(count, "record")}`);
  }

  /**
   * Adds the records that match --filter to the output buffer. Stops when --count is reached, the output is closed, or
   * `isWanted` returns false. Resolves with the offset of the first record that it has not handled.
   */
  async take(fetched: FetchedRecords, isWanted: (record: ReadableRecord) => boolean): Promise<number> {
    this.printedUpTo = fetched.fromOffset;
    const isSelected = this.selection?.selectorFor(fetched);
    return await this.#reader.read(fetched, {
      cluster: this.#cluster.forSlowRequests,
      filter: this.#filter,
      wants: (record) => !this.isFull && !this.#isClosed && isWanted(record),
      skips: isSelected && ((offset) => !isSelected(offset)),
      take: (record, origin) => {
        this.#left--;
        this.#print(this.#buffer, record, origin);
      },
      onUnreadable: (one) => this.#unreadable = addUnreadable(this.#unreadable, one),
    });
  }

  /**
   * Warns about a key or value that cannot be decoded properly. Each warning is printed only once. Warnings that differ
   * only in values, numbers or UUIDs count as the same warning.
   */
  #warnOnce(
    { json, schema, problem }: Decoded,
    part: RecordPart,
    place: TopicPartition & { readonly offset: number },
  ): void {
    const kind = `${place.topic} ${part} ${schema?.id} ${
      problem!.replace(/ is .*, but |[\da-f-]{36}|\d+/gs, "")
    }`;
    if (this.#warnedKinds.size > MAX_WARNINGS || this.#warnedKinds.has(kind)) return;
    const hint = schema === null && json === null && this.#readAs[part] === undefined
      ? `; set a type with --${part}-as`
      : "";
    const line = this.#warnedKinds.add(kind).size > MAX_WARNINGS
      ? "further record warnings are suppressed; --format json shows all of them"
      : `${keyOf(place)} offset ${place.offset}: the ${part} ${
        json === null ? "is shown as bytes" : "has a warning"
      }: ${problem!.replaceAll("\n", "; ")}${hint}`;
    sayLine(this.#context, line).catch(() => {});
  }

  async flush(): Promise<void> {
    if (this.#buffer.position === 0) return;
    // Switches to a spare buffer while the full buffer is being written. After Ctrl-C, `take` may still add output
    // during this write.
    const full = this.#buffer;
    this.#buffer = this.#spare ?? new ByteWriter(OUTPUT_BYTES);
    this.#spare = null;
    await this.#to.write(full.written);
    full.reset();
    // Returning to the same buffer keeps the other one from growing too.
    if (this.#buffer.position === 0) [this.#buffer, this.#spare] = [full, this.#buffer];
    else this.#spare = full;
  }

  /** Closes the output without flushing it. A running {@link take} stops at the next record. */
  close(): void {
    if (this.#unreadable !== undefined && !this.#isClosed) {
      sayLine(this.#context, `warning: ${unreadableText(this.#unreadable)}`).catch(() => {});
    }
    this.#isClosed = true;
    this.#schemas.close();
  }
}

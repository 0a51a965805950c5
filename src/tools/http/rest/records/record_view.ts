/**
 * Converts records to the output format of one request. A record is decoded with its schema only if the sender may see
 * that schema. This requires the Describe permission on the topic of one of the schema's subjects. The view also counts
 * the size of the response; callers must stop when `isFull` is set.
 */

import type { Isolation } from "../../../../client/offsets.ts";
import type { FoundSchema } from "../../../registry/reading/found_schemas.ts";
import type { PlainType } from "../../../registry/reading/plain_types.ts";
import {
  type Decoded,
  type ReadableRecord,
  ReadableRecords,
} from "../../../registry/reading/readable_records.ts";
import { Span } from "../../../registry/reading/span.ts";
import { findNamed, foundSchema, type SchemaFinder } from "../../../registry/schema_finder.ts";
import { parseSubject } from "../../../registry/subjects.ts";
import type { RecordPart } from "../../../../common/schemas/wire_format.ts";
import { maySee, maySeeSchema } from "../../registry/permissions.ts";
import type { RouteContext } from "../../context.ts";
import type { Sender } from "../../sender.ts";
import { JsonPrinter, type ValueFormat } from "../../../admin/records/json_printer.ts";
import {
  type ReaderOptions,
  type RecordOrigin,
  type RecordPage,
  TopicReader,
} from "../../../admin/records/topic_reader.ts";
import { JsonPieces, type Piece, PieceWriter } from "../../json.ts";
import type { RecordJson } from "./record_json.ts";

/** The timeout for looking up the schema of a record, in milliseconds. */
const TIMEOUT_MS = 2_000;
/**
 * The maximum length of the decoded records in one response, in characters. A few bytes can decode to very many
 * characters.
 */
const MAX_DECODED_LENGTH = 4_194_304;
/**
 * The maximum bytes of keys and values in one response. They may be much larger than their compressed size in the log.
 */
const MAX_STORED_BYTES = 16_777_216;
/** The maximum size of one key or value after decoding to JSON, in bytes. */
const MAX_JSON_BYTES = 16_777_216;

/** Creates a record decoder that uses this node's schema registry, or the registry of a remote cluster. */
export function readableRecords(http: RouteContext): ReadableRecords {
  const find: SchemaFinder["find"] = "schemas" in http ? http.schemas.find : async (name, { topic }) => {
    const registry = await http.registry();
    return foundSchema(
      await findNamed(name, topic, registry),
      registry.known.schemas,
      () => registry.known.state,
    );
  };
  return new ReadableRecords({
    clock: http.clock,
    timers: http.timers,
    timeoutMs: TIMEOUT_MS,
    maxJsonBytes: MAX_JSON_BYTES,
    find,
  });
}

/** The output format that a request has selected for records. */
export interface ViewChoice {
  readonly format: ValueFormat;
  readonly keyAs?: PlainType | undefined;
  readonly valueAs?: PlainType | undefined;
  readonly isolation: Isolation;
}

type ViewOptions = Required<Pick<ReaderOptions, "readable" | "keyHasherOf" | "work">> & {
  readonly sender: Sender;
};

export class RecordView implements RecordPage {
  readonly reader: TopicReader;
  readonly output = new PieceWriter();
  readonly #sender: Sender;
  readonly #printer: JsonPrinter;
  /** The last `keySchema` and `valueSchema` of this response. Most records have the same as the one before. */
  #schemas: { [part in RecordPart]?: { readonly decoded: Decoded; readonly json: string } } = {};
  readonly #span = new Span();
  #decodedLength = 0;
  #storedBytes = 0;

  constructor(
    { format, keyAs, valueAs, isolation }: ViewChoice,
    { sender, readable, ...options }: ViewOptions,
  ) {
    this.#sender = sender;
    this.#printer = new JsonPrinter(format, {
      defer: (text) => this.output.add(text),
      schemaJsonOf: (decoded, topic, part) => this.#schemaJsonOf(decoded, topic, part),
    });
    this.reader = new TopicReader({
      ...options,
      readable: format === "base64" && (keyAs ?? valueAs) === undefined ? null : readable,
      isolation,
      maySee: (schema) => maySeeSchema(sender, schema),
      namesMessages: true,
      readAs: { key: keyAs, value: valueAs },
      // If the decoder hit its limit, the next record may be equally slow, so it is left for the next response.
      onRead: ({ decodedKey, decodedValue }) => {
        if (decodedKey?.isAtLimit || decodedValue?.isAtLimit) this.#decodedLength = Infinity;
      },
    });
  }

  /** Whether the response has reached a size limit. Remaining records must go into the next response. */
  get isFull(): boolean {
    return this.#decodedLength >= MAX_DECODED_LENGTH || this.#storedBytes >= MAX_STORED_BYTES;
  }

  /** Writes a record after the text `before`. By default, the record becomes the next item of a list. */
  take(record: ReadableRecord, origin: RecordOrigin, before = this.output.isEmpty ? "[" : ","): void {
    const { decodedKey, decodedValue } = record;
    this.#storedBytes += (this.#span.select(record, "key")?.length ?? 0) +
      (this.#span.select(record, "value")?.length ?? 0);
    this.#decodedLength += (decodedKey?.json?.length ?? 0) + (decodedValue?.json?.length ?? 0);
    this.output.bytes.writeUtf8(before);
    this.#printer.print(this.output.bytes, record, origin);
    this.output.cutIfFull();
  }

  /** Returns the output so far, and starts the next response. */
  takePieces(): Piece[] {
    this.#decodedLength = this.#storedBytes = 0;
    this.#schemas = {};
    return this.output.takePieces();
  }

  /** Returns the list of records for the body of a response. It is already JSON, and has this type only for a client. */
  takeList(): RecordJson[] {
    this.output.bytes.writeUtf8(this.output.isEmpty ? "[]" : "]");
    return new JsonPieces(this.takePieces()) as unknown as RecordJson[];
  }

  #schemaJsonOf(decoded: Decoded, topic: string, part: RecordPart): string | null {
    const { schema, message } = decoded;
    if (schema === null) return null;
    const last = this.#schemas[part];
    if (last?.decoded.schema === schema && last.decoded.message === message) return last.json;
    const json = JSON.stringify({ ...this.#schemaJson(schema, topic, part), ...message && { message } });
    this.#schemas[part] = { decoded, json };
    return json;
  }

  /**
   * Returns the type, id, subject and version of a schema. Prefers the topic's own subject, and falls back to another
   * subject that the sender may see.
   */
  #schemaJson(found: FoundSchema, topic: string, part: RecordPart) {
    const versions = this.#versionsOf(found);
    const isOwn = ({ subject }: { readonly subject: string }) =>
      parseSubject(subject).name === `${topic}-${part}`;
    return { type: found.schema.source.type, id: found.id, ...versions.findLast(isOwn) ?? versions[0] };
  }

  #versionsOf(schema: FoundSchema): readonly { readonly subject: string; readonly version?: number }[] {
    const all = schema.versions?.().map(({ subject, version }) => ({ subject, version })) ??
      schema.subjects().map((subject) => ({ subject }));
    return all.filter(({ subject }) => maySee(this.#sender, subject));
  }
}

/**
 * Converts records to the output format of one request. A record is decoded with its schema only if the sender may see
 * that schema. This requires the Describe permission on the topic of one of the schema's subjects. The view also counts
 * the size of the response; callers must stop when `isFull` is set.
 */

import type { TransactionState } from "../../../admin/records/fetch_with_states.ts";
import type { FetchedRecords } from "../../../../client/consumer/fetched.ts";
import type { TopicPartition } from "../../../../client/leaders.ts";
import { charged } from "../../../../common/core/work/meter.ts";
import type { Loop } from "../../../../common/core/work/runner.ts";
import type { FoundSchema } from "../../../registry/reading/found_schemas.ts";
import type { PlainType } from "../../../registry/reading/plain_types.ts";
import {
  decodedFields,
  type ReadableRecord,
  ReadableRecords,
} from "../../../registry/reading/readable_records.ts";
import { findNamed, foundSchema, type SchemaFinder } from "../../../registry/schema_finder.ts";
import { parseSubject } from "../../../registry/subjects.ts";
import type { RecordPart } from "../../../../common/schemas/wire_format.ts";
import { maySee, maySeeSchema } from "../../registry/permissions.ts";
import type { RouteContext } from "../../context.ts";
import type { Sender } from "../../sender.ts";
import type { ValueFormat } from "./write/json_values.ts";
import { type RecordJson, recordJson } from "./record_json.ts";
import type { KeyHasher } from "../../../admin/records/key_hash.ts";
import { checksumField } from "../../../admin/records/export_checksum.ts";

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
  readonly filter?: string | undefined;
}

export interface ViewOptions extends ViewChoice {
  readonly readable: ReadableRecords;
  readonly sender: Sender;
  readonly keyHasherOf: (topic: string) => KeyHasher | Promise<KeyHasher>;
}

export class RecordView {
  readonly #options: ViewOptions;
  #decodedLength = 0;
  #storedBytes = 0;
  readonly #keyHashers = new Map<string, KeyHasher>();

  constructor(options: ViewOptions) {
    this.#options = options;
  }

  /** Whether the response has reached a size limit. Remaining records must go into the next response. */
  get isFull(): boolean {
    return this.#decodedLength >= MAX_DECODED_LENGTH || this.#storedBytes >= MAX_STORED_BYTES;
  }

  /** Resets the size counters for the next response. */
  restart(): void {
    this.#decodedLength = this.#storedBytes = 0;
  }

  /** Calls `visit` for each record until `visit` returns false. `what` is the name of the work in metrics. */
  async forEach(
    fetched: FetchedRecords,
    visit: (record: ReadableRecord) => boolean,
    work: { readonly loop: Loop; readonly what: string },
  ): Promise<void> {
    const { format, readable, keyAs, valueAs, keyHasherOf } = this.#options;
    const { topic } = fetched;
    // The field `keyHash` needs the topic's partitioner, which is looked up at the first record with a key.
    const walk = (visitEach: Parameters<FetchedRecords["forEachInSlices"]>[0]) =>
      fetched.forEachInSlices((record) => {
        if (record.key === null || this.#keyHashers.has(topic)) return visitEach(record);
        return Promise.resolve(keyHasherOf(topic)).then((hasher) => {
          this.#keyHashers.set(topic, hasher);
          return visitEach(record);
        });
      }, work);
    if (format === "base64" && (keyAs ?? valueAs) === undefined) {
      return await walk(visit);
    }
    await readable.forEach(fetched, (record) => {
      // A record with a schema is visited after its decoding, outside the slices of `walk`.
      const goesOn = charged(work.loop.meter, () => visit(record));
      // Marks the response as full if the decoder hit its limit on this record. The next record may be equally slow to
      // decode, so it is left for the next response.
      if (record.decodedKey?.isAtLimit || record.decodedValue?.isAtLimit) this.#decodedLength = Infinity;
      return goesOn;
    }, {
      walk,
      meter: work.loop.meter,
      maySee: (schema) => maySeeSchema(this.#options.sender, schema),
      namesMessages: true,
      isFiltered: this.#options.filter !== undefined,
      readAs: { key: keyAs, value: valueAs },
    });
  }

  /** Converts a record to the JSON value that `jsonPieceSteps` serializes, and counts its size. */
  jsonOf(
    record: ReadableRecord,
    place: TopicPartition,
    transaction: TransactionState | undefined,
  ): RecordJson {
    this.#storedBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
    const { topic, partition } = place;
    return {
      ...recordJson(
        record,
        { topic, partition, keyHashOf: this.#keyHashers.get(topic) },
        this.#options.format,
      ),
      ...this.#decodedFields(record, place.topic, "key"),
      ...this.#decodedFields(record, place.topic, "value"),
      ...transaction && { transaction },
    };
  }

  #decodedFields(record: ReadableRecord, topic: string, part: RecordPart): object | undefined {
    const decoded = part === "key" ? record.decodedKey : record.decodedValue;
    this.#decodedLength += decoded?.json?.length ?? 0;
    if (!decoded?.json) return decodedFields(part, decoded);
    const fields = { ...checksumField(part, record[part]!, decoded.json), ...decodedFields(part, decoded) };
    if (decoded.schema === null) return fields;
    return {
      ...fields,
      [`${part}Schema`]: {
        ...this.#schemaJson(decoded.schema, topic, part),
        ...decoded.message && { message: decoded.message },
      },
    };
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
    return all.filter(({ subject }) => maySee(this.#options.sender, subject));
  }
}

/**
 * For topics that require it, checks that each record of a batch refers to a schema that is registered for the topic.
 * With `schema.data.validation`, the data must also match the schema. Null keys and values need no schema. One invalid
 * record rejects the whole produced batch.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { type Loop, runSteps } from "../../../common/core/work/runner.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import type { AppendRefused, RefusedRecord } from "../../log/append/append_result.ts";
import { MAX_NAMED, refuseNamed } from "../../log/append/sent_records.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import { discard } from "../../../common/records/compression/codec.ts";
import { decompressInSlices } from "../../../common/records/compression/in_slices.ts";
import {
  compressionOf,
  type KafkaRecord,
  MAX_DECOMPRESSED_BYTES,
  recordsOf,
} from "../../../common/records/record.ts";
import type { RegisteredSchemas } from "../../../common/schemas/registered.ts";
import { type SchemaData, schemaDataOf } from "../../../common/schemas/wire_format.ts";
import type { PartRule, SchemaRules } from "./schema_rules.ts";

/** How many keys and values are checked together. */
const GROUP_SIZE = 2_048;

/** The name of the topic whose records are checked, and the schema rules of that topic. */
export interface CheckedTopic {
  readonly topic: string;
  readonly rules: SchemaRules;
}

export class SchemaChecks {
  readonly #open: () => Promise<RegisteredSchemas>;
  readonly #work: { readonly loop: Loop; readonly what: string };

  /** `open` opens the schema registry. It is called only when a batch has to be checked. */
  constructor(open: () => Promise<RegisteredSchemas>, loop: Loop) {
    this.#open = open;
    this.#work = { loop, what: "checking schemas" };
  }

  /**
   * Checks a valid batch. Returns the reason to reject it, or null if it may be stored. `bytes` must not change during
   * the check.
   */
  async check(bytes: Uint8Array, place: CheckedTopic): Promise<AppendRefused | null> {
    const batch = new BatchCursor(bytes);
    batch.next();
    const payload = await decompressInSlices(compressionOf(batch), batch.payload, {
      ...this.#work,
      maxOutputBytes: MAX_DECOMPRESSED_BYTES,
    });
    try {
      const refused = await runSteps(this.#refusedOf(recordsOf(batch, { payload }), place), this.#work);
      return refused.length === 0 ? null : refuseNamed(refused, "invalid-record");
    } catch (error) {
      // The schemas could not be read. The producer gets a retriable error, because the batch itself may be valid.
      return { error: "storage-error", message: `produce: the schemas cannot be read: ${messageOf(error)}` };
    } finally {
      discard(payload, batch.payload);
    }
  }

  *#refusedOf(records: Iterable<KafkaRecord>, { topic, rules }: CheckedTopic): Steps<RefusedRecord[]> {
    const check = new BatchCheck(topic, rules, yield* outcomeOf(this.#open()));
    let index = 0;
    for (const record of records) {
      for (const rule of rules.parts) check.add(record, index, rule);
      if (check.isGroupFull) yield check.finishGroup();
      if (check.isOver) break;
      yield;
      index++;
    }
    yield check.finishGroup();
    return check.refused.sort((a, b) => a.index - b.index).slice(0, MAX_NAMED);
  }
}

/** A key or value that cannot be validated from the cache alone. */
interface PendingCheck extends SchemaData {
  readonly index: number;
  readonly rule: PartRule;
}

/**
 * Checks the keys and values of one batch. Checks that need the registry or a parser are collected and then run several
 * at a time.
 */
class BatchCheck {
  readonly refused: RefusedRecord[] = [];
  readonly #topic: string;
  readonly #checksData: boolean;
  readonly #schemas: RegisteredSchemas;
  #group: PendingCheck[] = [];
  /**
   * Whether the schema cache was refreshed for this batch. If so, the cache has all schemas that were registered before
   * the batch arrived.
   */
  #isFresh = false;
  #isAtLimit = false;

  constructor(topic: string, rules: SchemaRules, schemas: RegisteredSchemas) {
    this.#topic = topic;
    this.#checksData = rules.isDataChecked;
    this.#schemas = schemas;
  }

  get isGroupFull(): boolean {
    return this.#group.length >= GROUP_SIZE;
  }

  /** Whether checking can stop early, because the batch is already rejected and no more errors would be reported. */
  get isOver(): boolean {
    return this.#isAtLimit || this.refused.length >= MAX_NAMED;
  }

  add(record: KafkaRecord, index: number, rule: PartRule): void {
    const { part } = rule;
    if (record[part] === null) return;
    const named = schemaDataOf(part, record[part], record.headers);
    if (named === null) {
      const message = `the ${part} has no schema id; expected a zero byte and a 4-byte id at its start`;
      this.refused.push({ index, message });
    } else if (this.#needsParser(rule) || !this.#isRegistered(named, `${this.#topic}-${part}`)) {
      this.#group.push({ ...named, index, rule });
    }
  }

  async finishGroup(): Promise<void> {
    const items = [];
    for (const open of this.#group.splice(0)) {
      const { part, strategy } = open.rule;
      const subject = strategy === "TopicNameStrategy" ? `${this.#topic}-${part}` : null;
      const schema = this.#isRegistered(open, subject) || await this.#recheckOrReject(open, subject)
        ? this.#schemas.find(open.schema)
        : null;
      if (schema !== null && this.#needsParser(open.rule)) items.push({ schema, data: open.data, open });
    }
    let done = 0;
    for await (
      const results of this.#schemas.inspect(items, { topic: this.#topic, checksData: this.#checksData })
    ) {
      for (const result of results) {
        const { open } = items[done++]!;
        const { part, strategy } = open.rule;
        if ("problem" in result) {
          const what = result.isAtLimit
            ? `cannot be checked with schema ${open.schema}`
            : `does not match schema ${open.schema}`;
          this.refused.push({ index: open.index, message: `the ${part} ${what}: ${result.problem}` });
          this.#isAtLimit ||= result.isAtLimit;
        } else if (strategy !== "TopicNameStrategy") {
          const subject = strategy === "RecordNameStrategy"
            ? result.recordName
            : `${this.#topic}-${result.recordName}`;
          if (!this.#isRegistered(open, subject)) await this.#recheckOrReject(open, subject);
        }
      }
      if (this.isOver) return;
    }
  }

  #needsParser({ strategy }: PartRule): boolean {
    return this.#checksData || strategy !== "TopicNameStrategy";
  }

  /** Whether the schema is known to be registered under `subject`. If `subject` is null, any subject counts. */
  #isRegistered({ schema: name }: SchemaData, subject: string | null): boolean {
    const schema = this.#schemas.find(name);
    return schema !== null && (subject === null || schema.isOf(subject));
  }

  /**
   * Refreshes the schema cache, then checks whether the schema is registered under `subject`. If the schema is not
   * registered there, rejects the record and returns false.
   */
  async #recheckOrReject(open: PendingCheck, subject: string | null): Promise<boolean> {
    if (!this.#isFresh) await this.#schemas.refresh();
    this.#isFresh = true;
    if (typeof open.schema === "string") await this.#schemas.indexGuids();
    if (this.#isRegistered(open, subject)) return true;
    const where = this.#isRegistered(open, null) ? ` under "${subject}"` : "";
    const message = `the ${open.rule.part} refers to schema ${open.schema}, which is not registered${where}`;
    this.refused.push({ index: open.index, message });
    return false;
  }
}

/**
 * Parses the body of a produce request (JSON or NDJSON) into records, and encodes their keys and values, with a schema
 * if they name one. One invalid record rejects the whole request.
 */

import type { Long } from "../../../../../common/core/bytes/long.ts";
import { decodeUncached, encodeUtf8 } from "../../../../../common/core/bytes/utf8.ts";
import { OPEN_ARRAY, OPEN_OBJECT } from "../../../../../common/core/text/json_characters.ts";
import { JsonScanner } from "../../../../../common/core/text/json_scanner.ts";
import { charged } from "../../../../../common/core/work/meter.ts";
import { type Loop, runSteps } from "../../../../../common/core/work/runner.ts";
import { mapSteps, type PlainSteps } from "../../../../../common/core/work/steps.ts";
import { noJson } from "../../body/body.ts";
import { MAX_BATCH_RECORDS } from "../../context.ts";
import { Problem } from "../../../../admin/problem.ts";
import { InvalidValue, list, named, optional, type Schema, struct } from "../../../../admin/schema.ts";
import { readValue } from "../../serve.ts";
import {
  emptyRecord,
  mustBeCommitted,
  type NewRecord,
  recordFormat,
} from "../../../../admin/records/new_record.ts";
import { schemaChoice } from "../../../../admin/records/schema_choice.ts";
import { type Destination, encodingFor } from "./schema_writer.ts";
import { produceRecords } from "../../../../admin/records/operations.ts";
import { draftOf } from "../../../../admin/records/input/draft.ts";
import { encodeDrafts } from "../../../../admin/records/input/encode.ts";
import { parseRecord, smallValue } from "../../../../admin/records/input/record_parser.ts";
import { type InputRecord, isEncoded, NO_SCHEMAS } from "../../../../admin/records/input_record.ts";
import { OPTION_NAMES } from "./topic_writers.ts";

/** The label under which metrics report the time spent on parsing records. */
const WORK = "reading records";

/** A record that an HTTP client has sent to be produced, with its timestamp. */
export type SentRecord = InputRecord & { readonly timestamp: Long };

/** A record that {@link bodyWithRecords} has parsed. Its fault is thrown here, so that the error gets its path. */
export const newRecord: Schema<NewRecord> = {
  json: recordFormat.json,
  read(parsed) {
    if (parsed instanceof InvalidValue) throw parsed;
    return parsed as NewRecord;
  },
};

/** The schema of a request body with several records to produce. */
export const newRecords = named(
  "NewRecords",
  struct(
    {
      records: list(newRecord, { minItems: 1, maxItems: MAX_BATCH_RECORDS }),
      keySchema: optional(schemaChoice),
      valueSchema: optional(schemaChoice),
    },
    { description: "Records to store. The schemas apply to records without their own." },
  ),
);

/**
 * Reads the records of a JSON body. The body is either one record or an object with the field `records`. The topic is
 * checked first, because reading may register a schema.
 */
export function recordsOf(
  utf8: Uint8Array,
  to: Destination,
): SentRecord | SentRecord[] | Promise<SentRecord | SentRecord[]> {
  produceRecords.check(to.topic);
  const parser = new BodyParser(utf8);
  if (!parser.hasRecords()) {
    const given = charged(to.rest.http.meter, () => readValue(newRecord, parser.one()));
    return andThen(encodedRecords([given], to, (_, make) => checked(make)), ([one]) => one!);
  }
  return andThen(runSteps(parser.whole(1), { loop: to.rest.http, what: WORK }), (body) => {
    const { records, keySchema, valueSchema } = readValue(newRecords, body);
    for (const record of records) {
      record.keySchema ??= keySchema;
      record.valueSchema ??= valueSchema;
    }
    return encodedRecords(records, to, (index, make) => checked(() => inRecords(index, make)));
  });
}

/** Parses a JSON body in which the lists that are `levels` objects deep hold records. */
export async function bodyWithRecords(utf8: Uint8Array, levels: number, loop: Loop): Promise<unknown> {
  return await runSteps(new BodyParser(utf8).whole(levels), { loop, what: WORK });
}

/** Most requests have one record and wait for nothing, so they are spared a promise. */
function andThen<T, R>(value: T | Promise<T>, next: (value: T) => R): R | Promise<Awaited<R>> {
  return value instanceof Promise ? value.then(next) as Promise<Awaited<R>> : next(value);
}

/** Converts JSON records to bytes. `at` runs a step for one record, and adds the record's position to its error. */
export function encodedRecords(
  given: readonly NewRecord[],
  to: Destination,
  at: <T>(index: number, step: () => T) => T,
): SentRecord[] | Promise<SentRecord[]> {
  const { http } = to.rest;
  const nowMs = http.clock.wallMs();
  const reading = { names: OPTION_NAMES, schemas: NO_SCHEMAS, hasRegistry: true, nowMs };
  const steps = mapSteps(given, (one, index) =>
    at(index, () => {
      mustBeCommitted(one);
      return draftOf(one, reading);
    }));
  const orThrow = (result: InputRecord | Error, index: number) =>
    !(result instanceof Error) ? result : at(index, () => {
      throw result;
    });
  return andThen(
    runSteps(steps, { loop: http, what: WORK }),
    (drafts) =>
      drafts.every(isEncoded)
        ? drafts
        : encodeDrafts<never>(drafts, encodingFor(to)).then((all) => all.map(orThrow)),
  ) as SentRecord[] | Promise<SentRecord[]>;
}

/** Calls `make`, and converts an `InvalidValue` that it throws to a {@link Problem}. */
function checked<T>(make: () => T): T {
  return readValue({ json: {}, read: make }, undefined);
}

function inRecords<T>(index: number, make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw error instanceof InvalidValue ? error.inside(index).inside("records") : error;
  }
}

/** Parses a text with one JSON record per line (NDJSON). */
export async function recordsOfLines(utf8: Uint8Array, to: Destination): Promise<SentRecord[]> {
  produceRecords.check(to.topic);
  const lines = decodeUncached(utf8).split("\n").map((line, index) => ({
    text: line.trim(),
    number: index + 1,
  }))
    .filter((line) => line.text !== "");
  if (lines.length === 0) throw new Problem(422, "the request body has no records; send one record per line");
  if (lines.length > MAX_BATCH_RECORDS) {
    throw new Problem(413, `the request has ${lines.length} records; the limit is ${MAX_BATCH_RECORDS}`);
  }
  const scanner = new JsonScanner();
  const read = (line: Line) =>
    inLine(line, () => readValue(newRecord, new BodyParser(encodeUtf8(line.text), scanner).one()));
  const given = await runSteps(mapSteps(lines, read), { loop: to.rest.http, what: WORK });
  return await encodedRecords(given, to, (index, make) => inLine(lines[index]!, () => checked(make)));
}

interface Line {
  readonly text: string;
  /** The line number in the body, starting at 1. */
  readonly number: number;
}

/** Calls `read`. If it throws a {@link Problem}, adds the line number to the message. */
function inLine<T>({ number }: Line, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    throw new Problem(error.status, `line ${number}: ${error.message}`, error.facts);
  }
}

/** Stands for a record that was not parsed, because its request is certain to be refused. */
const SKIPPED = emptyRecord();

/**
 * Parses a body, and yields between its records. An invalid record becomes its `InvalidValue`, so that a syntax error
 * anywhere in the body is reported first. Throws a {@link Problem}.
 */
class BodyParser {
  readonly #scanner: JsonScanner;
  #recordsLeft = MAX_BATCH_RECORDS;

  constructor(utf8: Uint8Array, scanner = new JsonScanner()) {
    this.#scanner = scanner;
    scanner.restart(utf8);
  }

  one(): NewRecord | InvalidValue {
    try {
      const record = this.#record();
      this.#scanner.end();
      return record;
    } catch (error) {
      throw problemFor(error);
    }
  }

  *whole(levels: number): PlainSteps<unknown> {
    try {
      const body = yield* this.#value(levels);
      this.#scanner.end();
      return body;
    } catch (error) {
      throw problemFor(error);
    }
  }

  /** Whether the body is an object with the field `records`. It must be the first call. */
  hasRecords(): boolean {
    const scanner = this.#scanner;
    if (scanner.peek() !== OPEN_OBJECT) return false;
    try {
      for (scanner.open(); scanner.hasMember(); scanner.skipValue()) {
        if (scanner.name() === "records") return true;
      }
      return false;
    } catch (error) {
      throw problemFor(error);
    } finally {
      scanner.rewind(0, 0);
    }
  }

  *#value(levels: number): PlainSteps<unknown> {
    const scanner = this.#scanner;
    if (scanner.peek() !== (levels === 0 ? OPEN_ARRAY : OPEN_OBJECT)) return smallValue(scanner);
    scanner.open();
    if (levels === 0) {
      const records = [];
      for (; scanner.hasItem(); yield) records.push(this.#record());
      return records;
    }
    const members = new Map<string, unknown>();
    for (; scanner.hasMember(); yield) {
      const name = scanner.name();
      if (members.has(name)) {
        throw new Problem(422, `the body has "${name}" twice; send one list of records for each topic`);
      }
      members.set(name, yield* this.#value(levels - 1));
    }
    return Object.fromEntries(members);
  }

  #record(): NewRecord | InvalidValue {
    const scanner = this.#scanner;
    const { position, depth } = scanner;
    let result: NewRecord | InvalidValue = SKIPPED;
    try {
      if (this.#recordsLeft-- > 0) return parseRecord(scanner);
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      this.#recordsLeft = 0;
      scanner.rewind(position, depth);
      result = error;
    }
    scanner.skipValue();
    return result;
  }
}

function problemFor(error: unknown): unknown {
  if (error instanceof InvalidValue) return new Problem(422, `invalid body: a field ${error.message}`);
  return error instanceof SyntaxError ? noJson(error) : error;
}

/**
 * Parses the body of a produce request (JSON or NDJSON) into records, and encodes their keys and values, with a schema
 * if they name one. One invalid record rejects the whole request.
 */

import { parseGiven } from "../../../../common/core/text/exact_json.ts";
import { runSteps } from "../../../../common/core/work/runner.ts";
import { mapSteps } from "../../../../common/core/work/steps.ts";
import { parseJson } from "../body/body.ts";
import { MAX_BATCH_RECORDS } from "../context.ts";
import { Problem } from "../../../admin/problem.ts";
import { InvalidValue, list, named, optional, struct } from "../../../admin/schema.ts";
import { readValue } from "../serve.ts";
import { type NewRecord, newRecord } from "../../../admin/records/new_record.ts";
import { schemaChoice } from "../../../admin/records/schema_choice.ts";
import { recordOf, type SentRecord } from "./record_json.ts";
import { type Destination, encodingFor } from "./write/schema_writer.ts";
import { produceRecords } from "../../../admin/records/operations.ts";
import { encodeDrafts } from "../../../admin/records/input/encode.ts";
import { isEncoded } from "../../../admin/records/input_record.ts";

/** The label under which metrics report the time spent on parsing records. */
const WORK = "reading records";

/** The schema of a request body with several records to produce. */
export const newRecords = named(
  "NewRecords",
  struct({
    records: list(newRecord, { minItems: 1, maxItems: MAX_BATCH_RECORDS }),
    keySchema: optional(schemaChoice),
    valueSchema: optional(schemaChoice),
  }, { description: "Records to store. The schemas apply to records without their own." }),
);

/**
 * Reads the records of a JSON body. The body is either one record or an object with the field `records`. The topic is
 * checked first, because reading may register a schema.
 */
export function recordsOf(
  body: unknown,
  to: Destination,
): SentRecord | SentRecord[] | Promise<SentRecord | SentRecord[]> {
  produceRecords.check(to.topic);
  if (typeof body !== "object" || body === null || !("records" in body)) {
    const given = readValue(newRecord, body);
    const draft = checked(() => recordOf(given, to.rest.http.clock.wallMs()));
    if (isEncoded(draft)) return draft as SentRecord;
    return encodedRecords([given], to, (_, make) => checked(make)).then(([record]) => record!);
  }
  const { records, keySchema, valueSchema } = readValue(newRecords, body);
  const given = keySchema === undefined && valueSchema === undefined ? records : records.map((one) => ({
    ...one,
    keySchema: one.keySchema ?? keySchema,
    valueSchema: one.valueSchema ?? valueSchema,
  }));
  return encodedRecords(given, to, (index, make) => checked(() => inRecords(index, make)));
}

/** Converts JSON records to bytes. `at` runs a step for one record, and adds the record's position to its error. */
export async function encodedRecords(
  given: readonly NewRecord[],
  to: Destination,
  at: <T>(index: number, step: () => T) => T,
): Promise<SentRecord[]> {
  const { http } = to.rest;
  const nowMs = http.clock.wallMs();
  const steps = mapSteps(given, (one, index) => at(index, () => recordOf(one, nowMs)));
  const drafts = await runSteps(steps, { loop: http, what: WORK });
  if (drafts.every(isEncoded)) return drafts as SentRecord[];
  const results = await encodeDrafts(drafts, encodingFor(to));
  return results.map((result, index) =>
    at(index, () => {
      if (result instanceof Error) throw result;
      return result as SentRecord;
    })
  );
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
export async function recordsOfLines(text: string, to: Destination): Promise<SentRecord[]> {
  produceRecords.check(to.topic);
  const { http } = to.rest;
  const lines = text.split("\n").map((line, index) => ({ text: line.trim(), number: index + 1 }))
    .filter((line) => line.text !== "");
  if (lines.length === 0) throw new Problem(422, "the request body has no records; send one record per line");
  if (lines.length > MAX_BATCH_RECORDS) {
    throw new Problem(413, `the request has ${lines.length} records; the limit is ${MAX_BATCH_RECORDS}`);
  }
  const work = { loop: http, what: WORK };
  const read = (line: Line) => inLine(line, () => readValue(newRecord, parseJson(line.text, parseGiven)));
  const given = await runSteps(mapSteps(lines, read), work);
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

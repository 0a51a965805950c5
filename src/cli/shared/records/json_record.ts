/** Parses a line of JSON, in the form that `sluice consume --format json` prints. */

import { draftOf, type OptionNames } from "../../../tools/admin/records/input/draft.ts";
import { NO_SCHEMAS } from "../../../tools/admin/records/input_record.ts";
import { mustBeCommitted, newRecord } from "../../../tools/admin/records/new_record.ts";
import { InvalidValue } from "../../../tools/admin/schema.ts";
import { isFields, parseGiven } from "../../../common/core/text/exact_json.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { notJson } from "../../../common/core/text/text_file.ts";

export const OPTION_NAMES: OptionNames = {
  key: "--key-schema",
  value: "--schema",
  partitioner: "--partitioner ",
};

type JsonDraft = ReturnType<typeof draftOf> & { readonly transaction?: unknown };

/** Parses a record from JSON. Throws {@link UsageError} with the reason. */
export function jsonRecord(text: string, schemas = NO_SCHEMAS, { hasRegistry = false } = {}): JsonDraft {
  const parsed = parseLine(text);
  if (!isFields(parsed)) throw new UsageError('expected an object such as {"key":"a","value":"b"}');
  try {
    const given = newRecord.read(parsed);
    // The caller leaves out an aborted record. A pending one may yet be committed, so a copy would be incomplete.
    if (given.transaction !== "aborted") mustBeCommitted(given);
    const draft = draftOf(given, { names: OPTION_NAMES, schemas, hasRegistry, encodesJson: hasRegistry });
    return given.transaction === undefined ? draft : { ...draft, transaction: given.transaction };
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    const isRecord = ["value", "valueBase64", "decodedValue", "offset"].some((name) => name in parsed);
    const hint = isRecord
      ? ""
      : '. To send the object as a value, wrap it: {"value": ...}; null is a tombstone';
    throw new UsageError(fieldError(error) + hint);
  }
}

export const fieldError = ({ pointer, message }: InvalidValue) => `field "${pointer.slice(1)}" ${message}`;

function parseLine(text: string): unknown {
  try {
    return parseGiven(text);
  } catch (error) {
    // Detects the start of pretty-printed JSON, or of a list of records that spans many lines.
    if (!/^\s*[[{]\s*$/.test(text)) throw new UsageError(notJson(text, error));
    throw new UsageError(
      `invalid JSON: "${text.trim()}" is incomplete; expected one JSON object per line, as jq -c writes it`,
    );
  }
}

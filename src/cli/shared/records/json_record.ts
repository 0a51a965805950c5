/** Parses a line of JSON, in the form that `sluice consume --format json` prints. */

import { isUtf8 } from "node:buffer";
import { draftOf, type OptionNames, type Reading } from "../../../tools/admin/records/input/draft.ts";
import { parseRecord } from "../../../tools/admin/records/input/record_parser.ts";
import { NO_SCHEMAS } from "../../../tools/admin/records/input_record.ts";
import { mustBeCommitted, type NewRecord } from "../../../tools/admin/records/new_record.ts";
import { InvalidValue } from "../../../tools/admin/schema.ts";
import { decodeUncached, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { isFields, parseExact } from "../../../common/core/text/exact_json.ts";
import { JsonScanner } from "../../../common/core/text/json_scanner.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { notJson } from "../../../common/core/text/text_file.ts";

export const OPTION_NAMES: OptionNames = { key: "--key-schema", value: "--schema" };

const scanner = new JsonScanner();

/** Converts a line to a record without a registry. Throws {@link UsageError} with the reason. */
export function jsonRecord(text: string, schemas = NO_SCHEMAS): ReturnType<typeof draftOf> {
  const reading = { names: OPTION_NAMES, schemas, hasRegistry: false };
  return checkedDraftOf(recordIn(encodeUtf8(text)), reading);
}

export function mustBeUtf8(json: Uint8Array): void {
  if (!isUtf8(json)) throw new UsageError("invalid UTF-8; expected JSON in UTF-8");
}

/** Throws {@link UsageError} unless the line is a record. */
export function recordIn(line: Uint8Array): NewRecord {
  mustBeUtf8(line);
  try {
    scanner.restart(line);
    const record = parseRecord(scanner);
    scanner.end();
    return record;
  } catch (error) {
    if (!(error instanceof InvalidValue || error instanceof SyntaxError)) throw error;
    throw new UsageError(whyNoRecord(decodeUncached(line), error));
  }
}

/** Throws {@link UsageError} if the fields of a record conflict. */
export function checkedDraftOf(given: NewRecord, reading: Reading): ReturnType<typeof draftOf> {
  try {
    // The caller leaves out an aborted record. A pending one may yet be committed, so a copy would be incomplete.
    if (given.transaction !== "aborted") mustBeCommitted(given);
    return draftOf(given, reading);
  } catch (error) {
    throw error instanceof InvalidValue ? new UsageError(fieldError(error)) : error;
  }
}

export const fieldError = ({ pointer, message }: InvalidValue) => `field "${pointer.slice(1)}" ${message}`;

/** The parser stops at the first fault, but the best advice depends on the whole line. */
function whyNoRecord(text: string, fault: InvalidValue | SyntaxError): string {
  // Detects the start of pretty-printed JSON, or of a list of records that spans many lines.
  if (/^\s*[[{]\s*$/.test(text)) {
    return `invalid JSON: "${text.trim()}" is incomplete; expected one JSON object per line, as jq -c writes it`;
  }
  if (fault instanceof SyntaxError) return notJson(text, fault);
  let parsed;
  try {
    parsed = parseExact(text);
  } catch (error) {
    return notJson(text, error);
  }
  if (!isFields(parsed)) return 'expected an object such as {"key":"a","value":"b"}';
  const isRecord = ["value", "valueBase64", "decodedValue", "offset"].some((name) => name in parsed);
  const hint = '. To send the object as a value, wrap it: {"value": ...}; null is a tombstone';
  return fieldError(fault) + (isRecord ? "" : hint);
}

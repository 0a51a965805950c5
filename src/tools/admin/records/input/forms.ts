/**
 * Reads the forms in which a JSON record shows a key, a value or a header value, and detects conflicting edits.
 * draft.ts states the rule. `valueText` is the exact stored text of a parsed `value`.
 */

import { fromBase64 } from "../../../../common/core/bytes/base64.ts";
import { encodeUtf8 } from "../../../../common/core/bytes/utf8.ts";
import { printExact } from "../../../../common/core/text/exact_json.ts";
import type { RecordPart } from "../../../../common/schemas/wire_format.ts";
import { InvalidValue, type Json } from "../../schema.ts";
import { BINARY_PLACEHOLDERS, placeholderIn } from "../binary_placeholders.ts";
import { hasEditedBytes, isUndecoded } from "../export_checksum.ts";
import { decodedField, type NewRecord } from "../new_record.ts";
import { unlessEdited } from "../same_json.ts";

/** The fields that describe one key or value; undefined if the record lacks them. */
export interface Forms {
  readonly part: RecordPart;
  /** Whether the field `key` or `value` has the placeholder for binary data. `value` is then undefined. */
  readonly isBinary: boolean;
  readonly value: Json | undefined;
  readonly base64: string | undefined;
  readonly text: string | undefined;
  readonly decoded: Json | undefined;
  readonly checksum: string | undefined;
}

/** jq gives null for a field that a record lacks. */
const ifText = (field: unknown) => typeof field === "string" ? field : undefined;

/**
 * `given` is a record or a header. Throws `InvalidValue` if a filter has put a placeholder into other data, or has added
 * a decoded form to an export that was not decoded.
 */
export function formsOf(given: NewRecord, part: RecordPart): Forms {
  const isKey = part === "key";
  const value = isKey ? given.key : given.value;
  const isBinary = value === (isKey ? BINARY_PLACEHOLDERS.key : BINARY_PLACEHOLDERS.value);
  const checksum = ifText(isKey ? given.keyChecksum : given.valueChecksum);
  const decoded = isKey ? given.decodedKey : given.decodedValue;
  if (isUndecoded(checksum) && (decoded ?? null) !== null) {
    throw new InvalidValue(
      `was added to an export that was not decoded; export the record with its schema, or set the whole "${part}"`,
    ).inside(decodedField(part));
  }
  const forms = {
    part,
    isBinary,
    value: isBinary ? undefined : value,
    base64: ifText(isKey ? given.keyBase64 : given.valueBase64),
    text: ifText(isKey ? given.keyText : given.valueText),
    decoded: isUndecoded(checksum) ? undefined : decoded,
    checksum,
  };
  // Binary data has no stored text.
  const placeholder = forms.text === undefined ? placeholderIn(forms.value) : undefined;
  if (placeholder === undefined) return forms;
  const field = forms.decoded === undefined ? `${part}Base64` : decodedField(part);
  throw new InvalidValue(
    `contains "${placeholder}", the placeholder for binary data; put the new ${part} in "${field}" instead`,
  ).inside(part);
}

/**
 * Throws `InvalidValue` if a read-only form conflicts with the first one. `isReplaced` stands in for a missing checksum,
 * and tells whether `value` was edited.
 */
export function checkReadOnlyForms(forms: Forms, isReplaced = false): void {
  const edited = editedForm(forms, isReplaced);
  if (edited === null) return;
  const { part, base64, decoded } = forms;
  const fields = [
    ...decoded === undefined ? [] : [decodedField(part)],
    ...base64 === undefined ? [] : [`${part}Base64`],
    part,
  ];
  const overriding = fields.slice(0, fields.indexOf(edited)).join('" and "');
  const other = overriding && `, or remove "${overriding}" to replace the whole ${part}`;
  throw new InvalidValue(`conflicts with another form of the ${part}; edit "${fields[0]}" instead${other}`)
    .inside(
      edited,
    );
}

/** Returns the name of a read-only field that is not as it was exported, or null. */
function editedForm(forms: Forms, isReplaced: boolean): string | null {
  const { part, value, base64, decoded, checksum } = forms;
  if (value !== undefined && base64 !== undefined) return part;
  if (checksum && hasEditedText(forms)) return `${part}Text`;
  if (decoded === undefined || (base64 ?? value) === undefined) return null;
  const isEdited = checksum === undefined ? isReplaced : hasEditedBytes(checksum, bytesOf(forms));
  if (!isEdited) return null;
  return base64 === undefined ? part : `${part}Base64`;
}

function hasEditedText({ text, checksum }: Forms): boolean {
  return text !== undefined && checksum !== undefined && hasEditedBytes(checksum, encodeUtf8(text));
}

/** Returns `value` if it is a string that begins like a JSON object or array; otherwise null. It is not parsed. */
export function jsonIn(value: unknown): string | null {
  return typeof value === "string" && /^\s*[[{]/.test(value) && value.isWellFormed() ? value : null;
}

/** The bytes that the forms other than the decoded one stand for. Throws `InvalidValue`. */
export function bytesOf({ part, isBinary, value, base64, text }: Forms): Uint8Array | null {
  if (base64 !== undefined) {
    const bytes = fromBase64(base64);
    if (bytes === null) throw new InvalidValue("is not base64").inside(`${part}Base64`);
    return bytes;
  }
  if (isBinary) {
    throw new InvalidValue(
      `stands for binary data, but its bytes are missing; keep the field "${part}Base64" of the export`,
    ).inside(part);
  }
  if (value === undefined) return null;
  let stored = value;
  try {
    if (text !== undefined) stored = unlessEdited(text, value);
  } catch (error) {
    throw error instanceof InvalidValue ? error.inside(part) : error;
  }
  if (stored === null) return null;
  const printed = typeof stored === "string" ? stored : printExact(stored);
  // JSON escapes can express half of a surrogate pair, but UTF-8 cannot.
  if (!printed.isWellFormed()) throw new InvalidValue("contains an unpaired surrogate").inside(part);
  return encodeUtf8(printed);
}

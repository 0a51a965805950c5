/**
 * Reads the JSON fields of a segment manifest, a partition summary or a write lease in tiered storage. Each field is
 * validated, because another program may have written the manifest.
 */

import { textOf } from "../../../common/core/bytes/bytes.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";

/** Converts a manifest value to a non-negative integer. Throws DecodeError if it is not one. */
export function wholeNumber(value: unknown): number {
  const number = Number(value);
  if (Number.isSafeInteger(number) && number >= 0) return number;
  throw new DecodeError(
    `cannot read manifest: invalid value "${String(value).slice(0, 40)}", expected a whole number`,
  );
}

/** Reads the fields of one JSON object in a segment manifest. */
export class ManifestFields {
  readonly all: Readonly<Record<string, unknown>>;

  constructor(value: unknown, name: string) {
    if (typeof value !== "object" || value === null) {
      throw new DecodeError(`cannot read manifest: missing ${name}`);
    }
    this.all = value as Readonly<Record<string, unknown>>;
  }

  static parse(bytes: Uint8Array): ManifestFields {
    let value: unknown;
    try {
      value = JSON.parse(textOf(bytes) ?? "");
    } catch (error) {
      throw new DecodeError(`cannot read manifest: ${messageOf(error)}`);
    }
    return new ManifestFields(value, "manifest");
  }

  value(name: string): unknown {
    return this.all[name];
  }

  number(name: string): number {
    return wholeNumber(this.all[name]);
  }

  fields(name: string): ManifestFields {
    return new ManifestFields(this.all[name], name);
  }
}

/**
 * Reads DER, the binary encoding of certificates. Supports only the subset that is needed to read the names in a
 * certificate and the encrypted keys of a JKS store.
 */

import { DecodeError } from "../../core/errors.ts";

/** One DER value: its tag, its content, and its complete encoding (`whole`). */
export interface DerValue {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly whole: Uint8Array;
}

export const DerTag = {
  objectIdentifier: 0x06,
  utf8String: 0x0c,
  sequence: 0x30,
  set: 0x31,
  /** The tag of a certificate's version field, which version 1 certificates omit. */
  version: 0xa0,
} as const;

/** Parses the consecutive DER values in `bytes`. Throws {@link DecodeError} if a value is truncated. */
export function derValues(bytes: Uint8Array): DerValue[] {
  const found: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const value = derValue(bytes.subarray(at));
    found.push(value);
    at += value.whole.length;
  }
  return found;
}

function derValue(bytes: Uint8Array): DerValue {
  const [tag = 0, first = 0] = bytes;
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  let length = first;
  if (lengthBytes > 0) {
    length = 0;
    for (const byte of bytes.subarray(2, 2 + lengthBytes)) length = length * 256 + byte;
  }
  const start = 2 + lengthBytes;
  // In a certificate, a length field is never indefinite and never longer than four bytes.
  if (lengthBytes > 4 || first === 0x80 || start + length > bytes.length) {
    throw new DecodeError("cannot read certificate: it is truncated");
  }
  return { tag, content: bytes.subarray(start, start + length), whole: bytes.subarray(0, start + length) };
}

/** An object identifier as text, such as "2.5.4.3". */
export function objectIdentifier(content: Uint8Array): string {
  const numbers: number[] = [];
  let number = 0;
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f);
    if (byte < 0x80) {
      numbers.push(number);
      number = 0;
    }
  }
  const [first = 0, ...rest] = numbers;
  const root = Math.min(Math.floor(first / 40), 2);
  return [root, first - root * 40, ...rest].join(".");
}

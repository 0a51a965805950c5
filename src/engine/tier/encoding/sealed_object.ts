/**
 * Encrypts and decrypts objects as a whole, such as backups.
 *
 * An encrypted object has three parts: a fixed prefix, a line with the encrypted data key, and the encrypted content.
 * The object's name is authenticated too, so that one object cannot be substituted for another.
 */

import { concatenate, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Loop } from "../../../common/core/work/runner.ts";
import type { KeyRing } from "./key_ring.ts";
import { KEY_BYTES, NONCE_BYTES, seal, unseal } from "./segment_cipher.ts";

const MARK = encodeUtf8("sluice-sealed-1 ");
const LINE_END = 10;

export interface ObjectSeal {
  readonly keys: KeyRing;
  readonly loop: Loop;
  readonly randomBytes: (length: number) => Uint8Array;
}

/** The data key of an object could be decrypted, so its content has changed. No other key would help. */
export class ChangedContentError extends DecodeError {}

export const isSealed = (object: Uint8Array): boolean => MARK.every((byte, index) => object[index] === byte);

export async function sealObject(
  key: string,
  bytes: Uint8Array,
  { keys, loop, randomBytes, keyPairId }: ObjectSeal & { readonly keyPairId: string },
): Promise<Uint8Array> {
  const dataKey = randomBytes(KEY_BYTES);
  const line = encodeUtf8(`${keys.wrap(keyPairId, dataKey)}\n`);
  const sealed = await seal({ dataKey, aad: encodeUtf8(key) }, randomBytes(NONCE_BYTES), bytes, loop);
  return concatenate([MARK, line, sealed]);
}

/** Decrypts an object, or returns it unchanged if it is not encrypted. Throws DecodeError. */
export async function openObject(
  key: string,
  object: Uint8Array,
  { keys, loop }: Pick<ObjectSeal, "keys" | "loop">,
): Promise<Uint8Array> {
  if (!isSealed(object)) return object;
  const end = object.indexOf(LINE_END);
  if (end < 0) throw new DecodeError("the header of the encrypted object is incomplete");
  const dataKey = keys.unwrap(new TextDecoder().decode(object.subarray(MARK.length, end)));
  return await unseal({ dataKey, aad: encodeUtf8(key) }, object.subarray(end + 1), loop).catch((error) => {
    throw error instanceof DecodeError ? new ChangedContentError(error.message) : error;
  });
}

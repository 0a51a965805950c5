/**
 * Encrypts the pieces of a segment with AES-GCM and the segment's data key. An encrypted piece consists of the nonce,
 * the ciphertext and the tag.
 */

import { createCipheriv, createDecipheriv } from "node:crypto";
import { DecodeError } from "../../../common/core/errors.ts";
import { type Loop, runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";

const ALGORITHM = "aes-256-gcm";
/** The length in bytes of a segment's AES key. The additional authenticated data (AAD) has the same length. */
export const KEY_BYTES = 32;
export const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** Encryption adds a nonce and an authentication tag to each piece of a segment. This is their total size in bytes. */
export const SEAL_BYTES = NONCE_BYTES + TAG_BYTES;
const STEP_BYTES = 128 * 1024;

/** The AES key and the additional authenticated data with which all pieces of a segment are encrypted. */
export interface SegmentCipher {
  readonly dataKey: Uint8Array;
  readonly aad: Uint8Array;
}

/** Encrypts `bytes` with AES-GCM. The caller must never use the same nonce for different contents. */
export async function seal(
  cipher: SegmentCipher,
  nonce: Uint8Array,
  bytes: Uint8Array,
  loop: Loop,
): Promise<Uint8Array> {
  return await runSteps(sealing(cipher, nonce, bytes), { loop, what: "tier: encrypt", hasShortTurns: true });
}

function* sealing({ dataKey, aad }: SegmentCipher, nonce: Uint8Array, bytes: Uint8Array): Steps<Uint8Array> {
  const cipher = createCipheriv(ALGORITHM, dataKey, nonce).setAAD(aad);
  const sealed = new Uint8Array(bytes.length + SEAL_BYTES);
  sealed.set(nonce);
  for (let at = 0; at < bytes.length; at += STEP_BYTES) {
    sealed.set(cipher.update(bytes.subarray(at, at + STEP_BYTES)), NONCE_BYTES + at);
    yield;
  }
  cipher.final();
  sealed.set(cipher.getAuthTag(), NONCE_BYTES + bytes.length);
  return sealed;
}

/** Decrypts a piece. Throws DecodeError if it was modified or encrypted with another key. */
export async function unseal(cipher: SegmentCipher, sealed: Uint8Array, loop: Loop): Promise<Uint8Array> {
  return await runSteps(unsealing(cipher, sealed), { loop, what: "tier: decrypt", hasShortTurns: true });
}

function* unsealing({ dataKey, aad }: SegmentCipher, sealed: Uint8Array): Steps<Uint8Array> {
  if (sealed.length < SEAL_BYTES) {
    throw new DecodeError(`the encrypted data is too short: it has only ${sealed.length} bytes`);
  }
  const end = sealed.length - TAG_BYTES;
  const cipher = createDecipheriv(ALGORITHM, dataKey, sealed.subarray(0, NONCE_BYTES))
    .setAAD(aad)
    .setAuthTag(sealed.subarray(end));
  const bytes = new Uint8Array(end - NONCE_BYTES);
  for (let at = NONCE_BYTES; at < end; at += STEP_BYTES) {
    bytes.set(cipher.update(sealed.subarray(at, Math.min(end, at + STEP_BYTES))), at - NONCE_BYTES);
    yield;
  }
  try {
    cipher.final();
  } catch {
    throw new DecodeError("the data was changed, or was encrypted with another key");
  }
  return bytes;
}

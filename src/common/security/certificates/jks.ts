/**
 * Reads Java's JKS key stores. A store is a sequence of keys and certificates. It ends with a SHA-1 digest that covers
 * the password and all content. Keys are encrypted with a keystream of SHA-1 digests, which is seeded with a salt.
 */

import { createHash } from "node:crypto";
import { ByteReader } from "../../core/bytes/bytes.ts";
import { DecodeError, UsageError } from "../../core/errors.ts";
import { isSameList } from "../../core/collections/lists.ts";
import { derValues } from "./der.ts";
import type { StoreContent, StorePasswords } from "./key_store.ts";
import { pemOf } from "./pem.ts";

const MAGIC = 0xfeedfeed;
const DIGEST_PHRASE = new TextEncoder().encode("Mighty Aphrodite");
const DIGEST_BYTES = 20;
const KEY_ENTRY = 1;

export function isJks(bytes: Uint8Array): boolean {
  return bytes.length > 12 && new DataView(bytes.buffer, bytes.byteOffset).getUint32(0) === MAGIC;
}

/**
 * Reads the keys and certificates of a JKS store. Without any password, the keys are skipped. Throws {@link UsageError}
 * if a password is wrong or the key store is corrupt.
 */
export function readJks(bytes: Uint8Array, passwords: StorePasswords): StoreContent {
  const body = bytes.subarray(0, bytes.length - DIGEST_BYTES);
  // As in Java, the certificates can be read without a password. The integrity check is then skipped.
  if (passwords.store !== null) {
    const integrityDigest = sha1(passwordBytes(passwords.store), DIGEST_PHRASE, body);
    if (!isSameList(integrityDigest, bytes.subarray(body.length))) {
      throw new UsageError("the store password is wrong, or the file is corrupt");
    }
  }
  try {
    const keyPassword = passwords.key === undefined ? null : passwords.key ?? passwords.store;
    return readEntries(new ByteReader(body), keyPassword);
  } catch (error) {
    if (error instanceof DecodeError) throw new UsageError("the file is corrupt");
    throw error;
  }
}

function readEntries(reader: ByteReader, keyPassword: string | null): StoreContent {
  const keys: string[] = [];
  const certificates: string[] = [];
  const trustedEntries: string[] = [];
  const leafCertificates: string[] = [];
  reader.readInt32();
  const hasTypes = reader.readInt32() === 2;
  const certificate = () => {
    if (hasTypes) reader.readString();
    const text = pemOf("CERTIFICATE", reader.readBytes());
    certificates.push(text);
    return text;
  };
  for (let left = reader.readInt32(); left > 0; left--) {
    const isKey = reader.readInt32() === KEY_ENTRY;
    reader.readString();
    reader.readInt64();
    if (!isKey) trustedEntries.push(certificate());
    else {
      const encrypted = reader.readBytes();
      if (keyPassword !== null) keys.push(pemOf("PRIVATE KEY", decryptKey(encrypted, keyPassword)));
      const chain = Array.from({ length: reader.readInt32() }, certificate);
      leafCertificates.push(...chain.slice(0, 1));
    }
  }
  return { keys, certificates, trusted: [...trustedEntries, ...leafCertificates] };
}

/**
 * Decrypts a private key of a JKS store. The last field of the stored DER structure holds the salt, the encrypted key
 * and a checksum.
 */
function decryptKey(stored: Uint8Array, password: string): Uint8Array {
  const [outer] = derValues(stored);
  const encrypted = derValues(outer?.content ?? stored)[1]?.content ?? stored;
  const secret = passwordBytes(password);
  const key = encrypted.slice(DIGEST_BYTES, encrypted.length - DIGEST_BYTES);
  let stream = encrypted.subarray(0, DIGEST_BYTES);
  for (let at = 0; at < key.length; at += DIGEST_BYTES) {
    stream = sha1(secret, stream);
    for (let index = 0; index < DIGEST_BYTES && at + index < key.length; index++) {
      key[at + index]! ^= stream[index]!;
    }
  }
  if (isSameList(sha1(secret, key), encrypted.subarray(encrypted.length - DIGEST_BYTES))) return key;
  throw new UsageError("the password of the private key is wrong");
}

/** Encodes a password as JKS does: UTF-16, big-endian. */
function passwordBytes(password: string): Uint8Array {
  const bytes = new Uint8Array(password.length * 2);
  const view = new DataView(bytes.buffer);
  for (let at = 0; at < password.length; at++) view.setUint16(at * 2, password.charCodeAt(at));
  return bytes;
}

function sha1(...parts: readonly Uint8Array[]): Uint8Array {
  const hash = createHash("sha1");
  for (const part of parts) hash.update(part);
  return new Uint8Array(hash.digest());
}

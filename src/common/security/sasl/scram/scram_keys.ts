/**
 * The keys of SCRAM (RFC 5802, RFC 7677). A server stores two of the keys and the salt; none of these reveals the
 * password. The salted password is deliberately slow to compute, so it is computed on another thread.
 */

import { createHash, createHmac, pbkdf2, pbkdf2Sync, timingSafeEqual } from "node:crypto";
import { encodeUtf8 } from "../../../core/bytes/bytes.ts";

/** Kafka's ids of the mechanisms, as in UserScramCredentialRecord. */
const ScramType = { SHA_256: 1, SHA_512: 2 } as const;

/** A mechanism of the SCRAM family. */
export interface ScramMechanism {
  readonly name: "SCRAM-SHA-256" | "SCRAM-SHA-512";
  readonly type: number;
  readonly hash: "sha256" | "sha512";
  readonly keyBytes: number;
}

export const SCRAM_MECHANISMS: readonly ScramMechanism[] = [
  { name: "SCRAM-SHA-256", type: ScramType.SHA_256, hash: "sha256", keyBytes: 32 },
  { name: "SCRAM-SHA-512", type: ScramType.SHA_512, hash: "sha512", keyBytes: 64 },
];

/** The minimum, maximum and default SCRAM iteration counts, as in Kafka. */
export const MIN_ITERATIONS = 4_096;
export const MAX_ITERATIONS = 16_384;
export const DEFAULT_ITERATIONS = MIN_ITERATIONS;
export const SALT_BYTES = 20;

/** A stored SCRAM credential. */
export interface ScramCredential {
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  readonly iterations: number;
}

export function scramMechanism(name: string): ScramMechanism | undefined {
  return SCRAM_MECHANISMS.find((one) => one.name === name);
}

export function scramMechanismOfType(type: number): ScramMechanism | undefined {
  return SCRAM_MECHANISMS.find((one) => one.type === type);
}

/**
 * Computes the salted password, Hi(password, salt, iterations) in RFC 5802. As in Kafka, the password is not normalized
 * with SASLprep.
 */
export function saltPassword(
  { hash, keyBytes }: ScramMechanism,
  password: string,
  { salt, iterations }: Pick<ScramCredential, "salt" | "iterations">,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    pbkdf2(encodeUtf8(password), salt, iterations, keyBytes, hash, (error, key) => {
      if (error === null) resolve(new Uint8Array(key));
      else reject(error);
    });
  });
}

/**
 * A synchronous version of {@link saltPassword}. It is meant for cluster start-up, because no other work is waiting for
 * the thread then.
 */
export function saltPasswordNow(
  { hash, keyBytes }: ScramMechanism,
  password: string,
  { salt, iterations }: Pick<ScramCredential, "salt" | "iterations">,
): Uint8Array {
  return new Uint8Array(pbkdf2Sync(encodeUtf8(password), salt, iterations, keyBytes, hash));
}

export function hmac({ hash }: ScramMechanism, key: Uint8Array, text: string): Uint8Array {
  return createHmac(hash, key).update(text).digest();
}

/** The key with which a client proves that it knows the password. */
export function clientKeyOf(mechanism: ScramMechanism, saltedPassword: Uint8Array): Uint8Array {
  return hmac(mechanism, saltedPassword, "Client Key");
}

export function storedKeyOf({ hash }: ScramMechanism, clientKey: Uint8Array): Uint8Array {
  return createHash(hash).update(clientKey).digest();
}

/** The credential that a server stores for a salted password. */
export function credentialOf(
  mechanism: ScramMechanism,
  saltedPassword: Uint8Array,
  { salt, iterations }: Pick<ScramCredential, "salt" | "iterations">,
): ScramCredential {
  return {
    salt,
    iterations,
    storedKey: storedKeyOf(mechanism, clientKeyOf(mechanism, saltedPassword)),
    serverKey: hmac(mechanism, saltedPassword, "Server Key"),
  };
}

/** Returns the bytewise XOR of two arrays, which must have the same length. */
export function xor(one: Uint8Array, other: Uint8Array): Uint8Array {
  return one.map((byte, index) => byte ^ (other[index] ?? 0));
}

/** Compares bytes in constant time. */
export function isSameKey(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && timingSafeEqual(one, other);
}

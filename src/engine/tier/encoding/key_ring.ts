/**
 * The RSA key pairs that protect the data keys of encrypted segments. A manifest names a pair and contains the data
 * key, encrypted with that pair. As in Aiven's plugin, the encryption is OAEP with SHA3-512.
 */

import {
  constants,
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  privateDecrypt,
  publicEncrypt,
} from "node:crypto";
import { fromBase64 } from "../../../common/core/bytes/base64.ts";
import { DecodeError, messageOf, UsageError } from "../../../common/core/errors.ts";

/** The keys of one pair as PEM: the public key in SubjectPublicKeyInfo format, and the private key in PKCS #8. */
export interface KeyPairTexts {
  readonly publicKey: string;
  readonly privateKey: string;
}

interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

const OAEP = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha3-512" };

export class KeyRing {
  readonly #pairs: ReadonlyMap<string, KeyPair>;

  /** `pairs` maps each key pair id to its PEM texts. Throws UsageError if a text is not a valid key. */
  constructor(pairs: ReadonlyMap<string, KeyPairTexts>) {
    this.#pairs = new Map([...pairs].map(([id, texts]) => [id, keyPairOf(id, texts)]));
  }

  /** Encrypts a data key with the pair `id`, and returns it in the form used in manifests. */
  wrap(id: string, dataKey: Uint8Array): string {
    return `${id}:${publicEncrypt({ key: this.#pairOf(id).publicKey, ...OAEP }, dataKey).toBase64()}`;
  }

  /** Throws DecodeError if the encrypted data key `text` names a key pair that is not configured. */
  check(text: string): void {
    this.#pairOf(idIn(text));
  }

  /** Decrypts the data key `text` from a manifest. Throws DecodeError. */
  unwrap(text: string): Uint8Array {
    const id = idIn(text);
    const { privateKey } = this.#pairOf(id);
    try {
      return privateDecrypt({ key: privateKey, ...OAEP }, fromBase64(text.slice(id.length + 1))!);
    } catch {
      throw new DecodeError(`failed to decrypt the data key with the key pair "${id}"`);
    }
  }

  #pairOf(id: string): KeyPair {
    const pair = this.#pairs.get(id);
    if (pair !== undefined) return pair;
    const known = [...this.#pairs.keys()].map((one) => `"${one}"`).join(", ") || "none";
    throw new DecodeError(
      `the object is encrypted with the key pair "${id}", which is not in ` +
        `rsm.config.encryption.key.pairs (configured: ${known})`,
    );
  }
}

function keyPairOf(id: string, { publicKey, privateKey }: KeyPairTexts): KeyPair {
  try {
    return { publicKey: createPublicKey(publicKey), privateKey: createPrivateKey(privateKey) };
  } catch (error) {
    throw new UsageError(
      `rsm.config.encryption.key.pairs: the key pair "${id}" is invalid (${messageOf(error)}); expected ` +
        "RSA keys in PEM format",
    );
  }
}

function idIn(text: string): string {
  return text.slice(0, Math.max(0, text.indexOf(":")));
}

/**
 * Reads key stores and trust stores in the formats that Kafka supports: PEM, PKCS#12 and JKS. The format is detected
 * from the content, as in Java, where a store of type JKS may be a PKCS#12 file.
 */

import { createPrivateKey, X509Certificate } from "node:crypto";
import { UsageError } from "../../core/errors.ts";
import { anyText } from "../../core/text/text_file.ts";
import { isJks, readJks } from "./jks.ts";
import { isPem, pemBlocks } from "./pem.ts";

/** The private keys and certificates of a key store or trust store, in PEM format. */
export interface StoreContent {
  /** Private keys, which may still be encrypted. */
  readonly keys: readonly string[];
  readonly certificates: readonly string[];
  /**
   * The certificates that Java would trust in this store:
   * - the entries that are marked as trusted;
   * - the first certificate in the chain of each private key.
   *
   * It is omitted for PEM, and for a PKCS#12 file with neither kind of entry. All their certificates are trusted.
   */
  readonly trusted?: readonly string[];
}

/** The passwords of a store. */
export interface StorePasswords {
  readonly store: string | null;
  /** The password of the private key. If null, the key store's password is used. If omitted, JKS keys are skipped. */
  readonly key?: string | null;
}

/**
 * An unencrypted private key and its certificate chain. The chain starts with the key's certificate, followed by the
 * issuers' certificates.
 */
export interface KeyWithChain {
  readonly key: string;
  readonly chain: string;
}

/** Opens a store of any format. Throws {@link UsageError} with the reason; the caller adds the file's name. */
export async function openStore(bytes: Uint8Array, passwords: StorePasswords): Promise<StoreContent> {
  if (isPem(bytes)) return pemContent(anyText(bytes));
  if (isJks(bytes)) return readJks(bytes, passwords);
  const { readPkcs12 } = await import("./pkcs12.ts");
  return readPkcs12(bytes, passwords.store);
}

export function pemContent(text: string): StoreContent {
  const blocks = pemBlocks(text);
  return {
    keys: blocks.filter(({ label }) => label.endsWith("PRIVATE KEY")).map((block) => block.text),
    certificates: blocks.filter(({ label }) => label === "CERTIFICATE").map((block) => block.text),
  };
}

/**
 * Returns the first private key of a store, decrypted, with its certificate chain. Throws {@link UsageError} if there
 * is no key, or if no certificate matches the key.
 */
export function keyWithChain({ keys, certificates }: StoreContent, password: string | null): KeyWithChain {
  const [text] = keys;
  if (text === undefined) throw new UsageError("the key store contains no private key");
  const key = privateKey(text, password);
  const all = certificates.map((one) => new X509Certificate(one));
  const own = all.find((one) => one.checkPrivateKey(key));
  if (own === undefined) throw new UsageError("no certificate in the key store matches the private key");
  const chain = [own];
  for (let next = issuerIn(all, own); next !== undefined; next = issuerIn(all, next)) {
    if (chain.includes(next)) break;
    chain.push(next);
  }
  return {
    key: key.export({ type: "pkcs8", format: "pem" }) as string,
    chain: chain.map((one) => `${one.toString().trim()}\n`).join(""),
  };
}

function privateKey(text: string, password: string | null) {
  try {
    return createPrivateKey({ key: text, ...(password === null ? {} : { passphrase: password }) });
  } catch {
    // Looks at the key's PEM text to find out whether the key is encrypted. The error message cannot be used for this,
    // because it differs between runtimes.
    const isEncrypted = text.includes("ENCRYPTED");
    if (!isEncrypted) throw new UsageError("the private key is corrupt or of an unknown kind");
    throw new UsageError(
      password === null
        ? "the private key is encrypted, and no password is set"
        : "the password of the private key is wrong",
    );
  }
}

function issuerIn(all: readonly X509Certificate[], one: X509Certificate): X509Certificate | undefined {
  return all.find((other) => other !== one && one.checkIssued(other));
}

/** Reads keys, certificates and TLS settings from Kafka's `ssl.*` configs, of a listener or a client. */

import type { BrokerConfigName, BrokerValues } from "../config/table.ts";
import type { UnsupportedInput } from "../config/unsupported_inputs.ts";
import { messageOf, UsageError } from "../core/errors.ts";
import { type Tls, TLS_VERSIONS, type TlsMaterial, type TlsVersion } from "../platform/network/tls.ts";
import {
  type KeyWithChain,
  keyWithChain,
  openStore,
  pemContent,
  type StoreContent,
} from "./certificates/key_store.ts";
import { isPem } from "./certificates/pem.ts";

/** Matches the TLS 1.3 cipher suites, which have the same names in Java and OpenSSL. */
const TLS13_SUITE = /^TLS_(AES|CHACHA20)_/;

export type SslName = Extract<BrokerConfigName, `ssl.${string}`>;

/** The configs that locate keys and certificates. */
export type StoreName = Extract<SslName, `ssl.${"keystore" | "truststore" | "key"}.${string}`>;

/** Provides the values of the `ssl.*` configs and the files that they refer to. */
export interface SslConfigs {
  get<Name extends SslName>(name: Name): BrokerValues[Name];
  /** Reads the whole file at `path`. */
  readFile(path: string): Uint8Array;
}

/** The configs of the key store and the trust store. */
export interface StoreConfigs {
  get<Name extends StoreName>(name: Name): BrokerValues[Name];
  readFile(path: string): Uint8Array;
}

/** Returns the paths of the key store and the trust store, so that callers can watch them for changes. */
export function storeFiles(configs: SslConfigs): string[] {
  return [configs.get("ssl.keystore.location"), configs.get("ssl.truststore.location")]
    .filter((path) => path !== null && path !== "") as string[];
}

/**
 * Loads the keys, certificates and TLS settings. Throws {@link UsageError}; its message names the invalid config and
 * contains no secret.
 */
export async function tlsMaterial(configs: SslConfigs): Promise<TlsMaterial> {
  return { ...await tlsStores(configs), ...versionsAndCiphers(configs) };
}

/** Loads the key store and the trust store. Throws like {@link tlsMaterial}. */
export async function tlsStores(
  configs: StoreConfigs,
): Promise<Pick<TlsMaterial, "key" | "chain" | "trusted">> {
  const own = await ownKey(configs);
  return { key: own?.key ?? null, chain: own?.chain ?? null, trusted: await trusted(configs) };
}

async function ownKey(configs: StoreConfigs): Promise<KeyWithChain | null> {
  const key = configs.get("ssl.keystore.key");
  const chain = configs.get("ssl.keystore.certificate.chain");
  const keyPassword = configs.get("ssl.key.password") || null;
  if (key !== null || chain !== null) {
    if (key === null || chain === null) {
      throw new UsageError("ssl.keystore.key and ssl.keystore.certificate.chain must be set together");
    }
    return withConfigName(
      "ssl.keystore.key",
      () => keyWithChain(pemContent(`${key}\n${chain}`), keyPassword),
    );
  }
  const path = configs.get("ssl.keystore.location");
  if (path === null || path === "") return null;
  const store = configs.get("ssl.keystore.password") || null;
  return await withConfigName(`ssl.keystore.location: "${path}"`, async () => {
    const bytes = checkStoreType(configs.readFile(path), configs.get("ssl.keystore.type"));
    return keyWithChain(await openStore(bytes, { store, key: keyPassword }), keyPassword);
  });
}

async function trusted(configs: StoreConfigs): Promise<string | null> {
  const text = configs.get("ssl.truststore.certificates");
  if (text !== null) {
    return await withConfigName("ssl.truststore.certificates", () => certificatesOf(pemContent(text)));
  }
  const path = configs.get("ssl.truststore.location");
  if (path === null || path === "") return null;
  const store = configs.get("ssl.truststore.password") || null;
  return await withConfigName(`ssl.truststore.location: "${path}"`, async () => {
    const bytes = checkStoreType(configs.readFile(path), configs.get("ssl.truststore.type"));
    return certificatesOf(await openStore(bytes, { store }));
  });
}

/**
 * Throws if the configured store type is PEM but the file is not PEM. Other types are not checked, because the format
 * is detected from the content, as in Java.
 */
function checkStoreType(bytes: Uint8Array, type: string): Uint8Array {
  if (type.toUpperCase() === "PEM" && !isPem(bytes)) {
    throw new UsageError("the store type is set to PEM, but the file is not a PEM file");
  }
  return bytes;
}

function certificatesOf({ certificates, trusted = certificates }: StoreContent): string {
  if (trusted.length === 0) throw new UsageError("the trust store contains no certificate");
  return trusted.join("");
}

/** Runs `task`, and rethrows any error as a `UsageError` prefixed with the name of the config. */
async function withConfigName<T>(config: string, task: () => T | Promise<T>): Promise<T> {
  try {
    return await task();
  } catch (error) {
    throw new UsageError(`${config}: ${messageOf(error)}`);
  }
}

/** Returns `ssl.cipher.suites` as an unsupported input if the runtime would also offer other suites. */
export function unsupportedCiphers(
  configs: Pick<SslConfigs, "get">,
  { name, fixedCiphers = {} }: { readonly name: string } & Pick<Tls, "fixedCiphers">,
): UnsupportedInput[] {
  if (configs.get("ssl.cipher.suites").length === 0) return [];
  const { minVersion, maxVersion, ciphers } = versionsAndCiphers(configs);
  const version = [maxVersion, minVersion].find((one) =>
    fixedCiphers[one]?.some((suite) => !ciphers.includes(suite))
  );
  if (version === undefined) return [];
  const others = fixedCiphers[version]!.filter((suite) => !ciphers.includes(suite));
  const instead = fixedCiphers["TLSv1.2"] === undefined
    ? "list only suites of TLS 1.2, or run Sluice on Node.js"
    : "or run Sluice on Node.js";
  return [{
    name,
    reason: `this runtime cannot turn off ${
      others.join(", ")
    } in ${version}; add them to the list, ${instead}`,
  }];
}

/**
 * Returns the TLS version range and the cipher suites from the configs. As in current Java, versions before TLS 1.2 are
 * unsupported, because they are insecure.
 */
function versionsAndCiphers(
  configs: Pick<SslConfigs, "get">,
): Pick<TlsMaterial, "minVersion" | "maxVersion" | "ciphers"> {
  const enabled = configs.get("ssl.enabled.protocols");
  const newest = configs.get("ssl.protocol");
  const suites = configs.get("ssl.cipher.suites");
  const allowed = TLS_VERSIONS.filter((version) => {
    if (!enabled.includes(version) || (newest === "TLSv1.2" && version !== newest)) return false;
    return suites.length === 0 || suites.some((suite) => isOfTls13(suite) === (version === "TLSv1.3"));
  });
  const [minVersion] = allowed;
  if (minVersion === undefined) {
    const set = `${enabled.join(",")} with ssl.protocol=${newest} and ssl.cipher.suites=${suites.join(",")}`;
    throw new UsageError(
      `no TLS version is usable with ssl.enabled.protocols=${set}; change these configs to allow ` +
        `${TLS_VERSIONS.join(" or ")}`,
    );
  }
  return { minVersion, maxVersion: allowed.at(-1) as TlsVersion, ciphers: suites.map(opensslName) };
}

/** Converts Java's name of a cipher suite to OpenSSL's. Other names are unchanged. */
function opensslName(suite: string): string {
  const match = /^TLS_(.+)_WITH_(.+)$/.exec(suite);
  if (match === null) return suite;
  const [, exchange = "", rest = ""] = match;
  const cipher = rest
    .replace(/^CHACHA20_POLY1305.*/, "CHACHA20_POLY1305")
    .replace(/^AES_(128|256)_GCM_/, "AES$1_GCM_")
    .replace(/^AES_(128|256)_CBC_/, "AES$1_");
  // An OpenSSL cipher name starts with the key exchange algorithm. For RSA key exchange, OpenSSL omits that prefix.
  return (exchange === "RSA" ? cipher : `${exchange}_${cipher}`).replaceAll("_", "-");
}

function isOfTls13(suite: string): boolean {
  return TLS13_SUITE.test(suite);
}

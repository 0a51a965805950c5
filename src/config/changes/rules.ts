/** Checks that ranges and choices cannot express. */

import type { ConfigValue } from "../definition.ts";

/** A list of `partition:broker` pairs, or `*` alone. */
export function throttledReplicas(value: ConfigValue): string | null {
  const entries = value as readonly string[];
  if (entries.length === 1 && entries[0] === "*") return null;
  if (entries.every((entry) => /^\d+:\d+$/.test(entry))) return null;
  return "expected the literal '*' or a list of [partitionId]:[brokerId] pairs";
}

const BY_DURATION = /^by_duration:P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/;

/** The duration in a value `by_duration:PnDTnHnMn.nS`, in milliseconds. */
export function isoDurationMs(value: string): number {
  const [days = 0, hours = 0, minutes = 0, seconds = 0] = BY_DURATION.exec(value)!.slice(1).map((n) =>
    Number(n ?? 0)
  );
  return Math.round((((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000);
}

/** Internal topics take no dead letters (KIP-1191). */
export function deadLetterTopic(value: ConfigValue): string | null {
  return String(value).startsWith("__") ? "DLQ topic name must not start with '__'" : null;
}

/** The start position of a share group: a name, or an ISO 8601 duration before now (KIP-932, KIP-1106). */
export function shareOffsetReset(value: ConfigValue): string | null {
  if (value === "latest" || value === "earliest" || BY_DURATION.test(String(value))) return null;
  return "expected latest, earliest or by_duration:PnDTnHnMn.nS";
}

/** Kafka's security protocols, indexed by their numbers. */
export const SECURITY_PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"] as const;
export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number];

/** Parses `text` as a security protocol, ignoring case. Returns undefined for an unknown protocol. */
export function securityProtocolNamed(text: string): SecurityProtocol | undefined {
  const name = text.trim().toUpperCase();
  return SECURITY_PROTOCOLS.find((protocol) => protocol === name);
}

/** `NAME:PROTOCOL` for each listener, separated by commas (KIP-103). */
export function protocolMap(value: ConfigValue): string | null {
  for (const entry of String(value).split(",")) {
    const [name, protocol, ...more] = entry.split(":");
    if (more.length > 0 || name?.trim() === "" || securityProtocolNamed(protocol ?? "") === undefined) {
      if (String(value).trim() === "") return null;
      return `expected NAME:PROTOCOL for each listener, the protocol one of ${SECURITY_PROTOCOLS.join(", ")}`;
    }
  }
  return null;
}

/** Kafka's authorizer for clusters without ZooKeeper, which is built in. */
const STANDARD_AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/** Custom authorizers are Java classes, which cannot run here. */
export function authorizer(value: ConfigValue): string | null {
  return value === "" || value === STANDARD_AUTHORIZER ? null : `expected ${STANDARD_AUTHORIZER}, or nothing`;
}

/** The principals of `super.users`. */
export function principals(value: ConfigValue): string | null {
  const wrong = String(value).split(";").map((one) => one.trim()).find((one) =>
    one !== "" && !/^[^:]+:.+$/.test(one)
  );
  return wrong === undefined ? null : `invalid principal "${wrong}"; expected TYPE:NAME, such as User:admin`;
}

/** A retention of 0 would delete each record at once; negative numbers mean for ever. */
export function someTime(value: ConfigValue): string | null {
  return value === 0 ? "expected a time above 0, or -1 for no limit" : null;
}

/** With 0 no follower could ever be in sync. */
export function aboveZero(value: ConfigValue): string | null {
  return Number(value) > 0 ? null : "expected a time above 0";
}

/** A list without empty elements, which are typing errors. */
export function noneEmpty(value: ConfigValue): string | null {
  const elements = value as readonly string[];
  return elements.length > 0 && !elements.includes("") ? null : "expected one or more comma-separated values";
}

/** Rejects 0: no client could connect, not even to change the value back. */
export function atLeastOne(value: ConfigValue): string | null {
  return value === 0 ? "expected at least 1; otherwise no client could connect" : null;
}

/** `HOST:COUNT` for each address, separated by commas. */
export function countsOfHosts(value: ConfigValue): string | null {
  const text = String(value).trim();
  const isRight = text === "" || text.split(",").every((entry) => /^\s*\S+:\d{1,10}\s*$/.test(entry));
  return isRight ? null : "expected HOST:COUNT for each address, separated by commas";
}

/** A bucket with a prefix for all object names, or a folder. */
export function storageUrl(value: ConfigValue): string | null {
  const isKnown = value === null ||
    /^(s3:\/\/[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](\/[\w.\/-]*)?|file:\/\/\/[^?#]+)$/.test(String(value));
  return isKnown ? null : "expected s3://BUCKET/PREFIX or file:///FOLDER";
}

/** The URL of an HTTP service. */
export function endpointUrl(value: ConfigValue): string | null {
  return value === null || /^https?:\/\/[^\/?#@\s]+\/?$/.test(String(value))
    ? null
    : "expected http(s)://HOST:PORT";
}

/**
 * Without TLS, credentials may come only from this machine or from the credentials endpoints of Amazon's containers.
 */
export function containerUrl(value: ConfigValue): string | null {
  const isNear =
    /^http:\/\/(127\.\d+\.\d+\.\d+|localhost|\[::1\]|169\.254\.170\.(2|23)|\[fd00:ec2::23\])([:\/]|$)/;
  return value === null || /^https:\/\/[^\/?#@\s]/.test(String(value)) || isNear.test(String(value))
    ? null
    : "expected https://HOST/PATH, or http:// with a loopback address, 169.254.170.2 or 169.254.170.23";
}

/** The limit on brokers on one machine. A higher value is assumed to be a mistake. */
const MAX_CORES = 1_024;

/** Validates the number of brokers: a number, or `all` for one broker per processor. */
export function coreCount(value: ConfigValue): string | null {
  const count = /^\d{1,4}$/.test(String(value)) ? Number(value) : 0;
  if (value === "all" || (count >= 1 && count <= MAX_CORES)) return null;
  return `expected a number from 1 to ${MAX_CORES}, or all`;
}

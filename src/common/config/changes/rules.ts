/**
 * Validation rules for config values that a range or a list of choices cannot express. Each rule returns an error
 * message, or null. The file also parses two of these values: security protocols and `by_duration` offset resets.
 */

import type { ConfigValue } from "../definition.ts";

/** Validates a list of throttled replicas: `partition:broker` pairs, or `*` alone. */
export function throttledReplicas(value: ConfigValue): string | null {
  const entries = value as readonly string[];
  if (entries.length === 1 && entries[0] === "*") return null;
  if (entries.every((entry) => /^\d+:\d+$/.test(entry))) return null;
  return "expected the literal '*' or a list of [partitionId]:[brokerId] pairs";
}

const BY_DURATION = /^by_duration:P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/;

/** Converts a value `by_duration:PnDTnHnMn.nS` to milliseconds. */
export function isoDurationMs(value: string): number {
  const [days = 0, hours = 0, minutes = 0, seconds = 0] = BY_DURATION.exec(value)!.slice(1).map((n) =>
    Number(n ?? 0)
  );
  return Math.round((((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000);
}

/** Rejects a dead-letter topic whose name starts with `__`, which marks internal topics (KIP-1191). */
export function deadLetterTopic(value: ConfigValue): string | null {
  return String(value).startsWith("__") ? "DLQ topic name must not start with '__'" : null;
}

/**
 * Validates the start position of a share group: `latest`, `earliest`, or an ISO 8601 duration before now (KIP-932,
 * KIP-1106).
 */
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

/** Validates a listener protocol map: comma-separated `NAME:PROTOCOL` pairs (KIP-103). */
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

/** Accepts only the built-in authorizer or none, because Sluice cannot run the Java class of a custom authorizer. */
export function authorizer(value: ConfigValue): string | null {
  return value === "" || value === STANDARD_AUTHORIZER ? null : `expected ${STANDARD_AUTHORIZER}, or nothing`;
}

/** Validates `super.users`: principals of the form TYPE:NAME, separated by semicolons. */
export function principals(value: ConfigValue): string | null {
  const wrong = String(value).split(";").map((one) => one.trim()).find((one) =>
    one !== "" && !/^[^:]+:.+$/.test(one)
  );
  return wrong === undefined ? null : `invalid principal "${wrong}"; expected TYPE:NAME, such as User:admin`;
}

/**
 * Rejects a retention time of 0, which would delete each record at once. Negative values are allowed, and mean no
 * limit.
 */
export function someTime(value: ConfigValue): string | null {
  return value === 0 ? "expected a time above 0, or -1 for no limit" : null;
}

/** Requires a time above 0. With a maximum replica lag of 0, no follower could ever be in sync. */
export function aboveZero(value: ConfigValue): string | null {
  return Number(value) > 0 ? null : "expected a time above 0";
}

/** Rejects an empty list, and a list with an empty element, which is most likely a typing error. */
export function noneEmpty(value: ConfigValue): string | null {
  const elements = value as readonly string[];
  return elements.length > 0 && !elements.includes("") ? null : "expected one or more comma-separated values";
}

/** Rejects a connection limit of 0, because no client could connect, not even to change the value back. */
export function atLeastOne(value: ConfigValue): string | null {
  return value === 0 ? "expected at least 1; otherwise no client could connect" : null;
}

/** Validates connection limits by address, written as comma-separated `HOST:COUNT` pairs. */
export function countsOfHosts(value: ConfigValue): string | null {
  const text = String(value).trim();
  const isValid = text === "" || text.split(",").every((entry) => /^\s*\S+:\d{1,10}\s*$/.test(entry));
  return isValid ? null : "expected HOST:COUNT for each address, separated by commas";
}

/** Validates the URL of tiered storage: an S3 bucket with an optional prefix, or a local directory. */
export function storageUrl(value: ConfigValue): string | null {
  const isKnown = value === null ||
    /^(s3:\/\/[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](\/[\w.\/-]*)?|file:\/\/\/[^?#]+)$/.test(String(value));
  return isKnown ? null : "expected s3://BUCKET/PREFIX or file:///DIRECTORY";
}

/** Validates the URL of an HTTP endpoint: scheme, host and optional port, without a path. */
export function endpointUrl(value: ConfigValue): string | null {
  return value === null || /^https?:\/\/[^\/?#@\s]+\/?$/.test(String(value))
    ? null
    : "expected http(s)://HOST:PORT";
}

/**
 * Validates the URL from which a container fetches its AWS credentials. Plain HTTP is allowed only for loopback
 * addresses and for Amazon's container credential endpoints.
 */
export function containerUrl(value: ConfigValue): string | null {
  const allowedHttpUrl =
    /^http:\/\/(127\.\d+\.\d+\.\d+|localhost|\[::1\]|169\.254\.170\.(2|23)|\[fd00:ec2::23\])([:\/]|$)/;
  return value === null || /^https:\/\/[^\/?#@\s]/.test(String(value)) || allowedHttpUrl.test(String(value))
    ? null
    : "expected https://HOST/PATH, or http:// with a loopback address, 169.254.170.2 or 169.254.170.23";
}

/** The maximum number of brokers on one machine. A higher value is assumed to be a mistake. */
const MAX_CORES = 1_024;

/** Validates the number of brokers: a number, or `all` for one broker per CPU core. */
export function coreCount(value: ConfigValue): string | null {
  const count = /^\d{1,4}$/.test(String(value)) ? Number(value) : 0;
  if (value === "all" || (count >= 1 && count <= MAX_CORES)) return null;
  return `expected a number from 1 to ${MAX_CORES}, or all`;
}

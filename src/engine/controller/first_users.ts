/**
 * Creates the initial users of a new cluster from the configs. Without these users, nobody could authenticate to create
 * other users.
 *
 * Only the cluster's first start creates users, so it is safe to leave the configs set. On an existing cluster without
 * users, the configs create nothing and a warning is logged.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import { savedText } from "../../common/core/text/text_file.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import type { Platform } from "../../common/platform/platform.ts";
import {
  credentialOf,
  DEFAULT_ITERATIONS,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SALT_BYTES,
  saltPasswordNow,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  scramMechanism,
} from "../../common/security/sasl/scram/scram_keys.ts";
import { decodeAttribute } from "../../common/security/sasl/scram/scram_messages.ts";

/** A user's credential for one mechanism, as configured. */
export interface FirstUser {
  readonly mechanism: ScramMechanism;
  readonly name: string;
  readonly password: string | null;
  /** A pre-salted password, given instead of `password`. */
  readonly saltedPassword: Uint8Array | null;
  readonly salt: Uint8Array | null;
  readonly iterations: number;
}

/**
 * Reads the initial users from `cluster.first.users` and its file. Throws {@link UsageError} for an invalid line; the
 * message does not quote the line.
 */
export function firstUsers(config: BrokerConfig, disk: Platform["disk"]): FirstUser[] {
  const file = config.get("cluster.first.users.file");
  const place = `cluster.first.users.file (${file})`;
  const inFile = file === null ? [] : parseFirstUsers(savedText(file, disk.readFile(file)), place);
  return [
    ...inFile,
    ...parseFirstUsers(config.get("cluster.first.users") ?? "", "cluster.first.users"),
  ];
}

/**
 * Returns the SCRAM credential records of the initial users. Throws the same errors as {@link firstUsers}, and also if
 * the users file is set but no user is configured.
 */
export function firstUserRecords(
  config: BrokerConfig,
  { disk, random }: Pick<Platform, "disk" | "random">,
): MetadataRecordDraft[] {
  const users = firstUsers(config, disk);
  const file = config.get("cluster.first.users.file");
  if (file !== null && users.length === 0) {
    throw new UsageError(
      `cluster.first.users.file: ${file} contains no user; add one NAME:PASSWORD line per user`,
    );
  }
  return users.map(
    ({ mechanism, name, password, saltedPassword, iterations, ...user }) => {
      const salted = { salt: user.salt ?? random.bytes(SALT_BYTES), iterations };
      const key = saltedPassword ?? saltPasswordNow(mechanism, password ?? "", salted);
      const data = { name, mechanism: mechanism.type, ...credentialOf(mechanism, key, salted) };
      return { type: "UserScramCredentialRecord", data };
    },
  );
}

/**
 * Logs a warning if initial users are configured for an existing cluster that has no users. Such users are not created,
 * so they cannot authenticate.
 */
export function tellLateUsers(
  config: BrokerConfig,
  { scramCredentials }: Pick<MetadataImage, "scramCredentials">,
  { disk, logger }: Pick<Platform, "disk"> & { readonly logger: Logger },
): void {
  if (scramCredentials.size > 0) return;
  let users: readonly FirstUser[];
  try {
    users = firstUsers(config, disk);
  } catch {
    // Ignores the error, because the users file may have been removed or changed since the cluster was created.
    return;
  }
  if (users.length === 0) return;
  logger.warn(
    "the configured initial users were not created, because the cluster already existed. The cluster " +
      'has no users yet; create them with "sluice user create"',
    {
      users: [...new Set(users.map(({ name }) => name))].join(", "),
      do: "sluice user create NAME, over a listener without authentication",
    },
  );
}

/**
 * Parses lines of `NAME:PASSWORD` or `SCRAM-SHA-256=[name=...,password=...]`. Skips empty lines and lines that start
 * with #.
 */
export function parseFirstUsers(text: string, source: string): FirstUser[] {
  return text.split(/\r\n?|\n/).flatMap((line, index) => {
    if (line.trim() === "" || line.startsWith("#")) return [];
    const users = /^\s*SCRAM-SHA-\d+=/.test(line) ? [parseAddScram(line.trim())] : parsePair(line);
    return users.map((user) => {
      if (typeof user !== "string") return user;
      throw new UsageError(`${source}: line ${index + 1}: ${user}`);
    });
  });
}

/** Parses `NAME:PASSWORD` into one entry per SCRAM mechanism. A string in the result is an error message. */
function parsePair(line: string): (FirstUser | string)[] {
  const colon = line.indexOf(":");
  const name = line.slice(0, colon).trim();
  const password = line.slice(colon + 1);
  if (colon < 0 || name === "" || password === "") return ["expected NAME:PASSWORD"];
  const user = { name, password, saltedPassword: null, salt: null, iterations: DEFAULT_ITERATIONS };
  return SCRAM_MECHANISMS.map((mechanism) => ({ ...user, mechanism }));
}

const PARTS = ["name", "password", "salt", "saltedpassword", "iterations"];

/**
 * Parses a line in the syntax of `kafka-storage format --add-scram` (KIP-900). Returns an error message if it is
 * invalid.
 */
function parseAddScram(line: string): FirstUser | string {
  const match = /^([^=]+)=\[(.*)\]$/.exec(line);
  const mechanism = scramMechanism(match?.[1] ?? "");
  if (match === null || mechanism === undefined) {
    return "expected SCRAM-SHA-256=[name=NAME,password=PASSWORD], or the same with SCRAM-SHA-512";
  }
  const parts = new Map(
    match[2]!.split(",").map((part) => {
      const at = part.indexOf("=");
      return [part.slice(0, at).trim(), part.slice(at + 1).replace(/^"(.*)"$/, "$1")] as const;
    }),
  );
  const unknown = [...parts.keys()].filter((part) => !PARTS.includes(part));
  if (unknown.length > 0) return `unknown field; expected ${PARTS.join(", ")}`;
  const name = parts.get("name") ?? "";
  const password = parts.get("password") ?? null;
  const salted = parts.get("saltedpassword");
  const salt = parts.get("salt");
  const iterations = Number(parts.get("iterations") ?? DEFAULT_ITERATIONS);
  if (name === "") return "the name is missing";
  if (!password && (salted === undefined || salt === undefined)) {
    return "missing password, or saltedpassword with salt";
  }
  if (!Number.isInteger(iterations) || iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
    return `iterations must be ${MIN_ITERATIONS} to ${MAX_ITERATIONS}`;
  }
  return {
    mechanism,
    name,
    password,
    saltedPassword: password || salted === undefined ? null : decodeAttribute(salted),
    salt: salt === undefined ? null : decodeAttribute(salt),
    iterations,
  };
}

/**
 * Translates the storage configs of Aiven's tiered storage plugin for Kafka into Sluice's configs. Sluice can then use
 * the unchanged config file of a Kafka broker that runs this plugin.
 */

import { UsageError } from "../../core/errors.ts";
import type { BrokerConfigName } from "../table.ts";

const PREFIX = "rsm.config.";

/** Maps the plugin's config names to the equivalent Sluice configs. */
const renamed: Readonly<Record<string, BrokerConfigName>> = {
  "storage.s3.region": "remote.storage.region",
  "storage.s3.endpoint.url": "remote.storage.endpoint",
  "storage.s3.path.style.access.enabled": "remote.storage.path.style",
  "storage.aws.access.key.id": "remote.storage.access.key.id",
  "storage.aws.secret.access.key": "remote.storage.secret.access.key",
  "storage.aws.session.token": "remote.storage.session.token",
  "storage.aws.credentials.file": "remote.storage.credentials.file",
};

/** The plugin's configs from which `remote.storage.url` is built. */
const URL_PARTS = ["storage.s3.bucket.name", "storage.root", "key.prefix", "storage.backend.class"];

/**
 * Whether `name` is a plugin config that says where the remote objects are stored or how to access them, such as the
 * bucket name or a credential.
 */
export function isPluginStorage(name: string): boolean {
  const own = name.slice(PREFIX.length);
  return name.startsWith(PREFIX) && (own in renamed || URL_PARTS.includes(own));
}

/**
 * Replaces the plugin's storage configs in `entries` with the equivalent Sluice configs. A Sluice config that is also
 * in `entries` wins. Throws UsageError.
 */
export function withoutPluginStorage(
  entries: Iterable<readonly [string, string]>,
): (readonly [string, string])[] {
  const all = [...entries];
  const found = new Map(
    all.filter(([name]) => isPluginStorage(name)).map(([name, text]) => [name.slice(PREFIX.length), text]),
  );
  if (found.size === 0) return all;
  const others = all.filter(([name]) => !isPluginStorage(name));
  const isSet = (name: string) => others.some(([other]) => other === name);
  const url = urlOf(found);
  const taken = [...found].flatMap(([name, text]): [string, string][] =>
    renamed[name] === undefined ? [] : [[renamed[name], text]]
  );
  if (url !== null) taken.push(["remote.storage.url", url]);
  return [...others, ...taken.filter(([name]) => !isSet(name))];
}

function urlOf(found: ReadonlyMap<string, string>): string | null {
  const prefix = found.get("key.prefix") ?? "";
  if (prefix !== "" && !prefix.endsWith("/")) {
    throw new UsageError(`rsm.config.key.prefix: invalid value "${prefix}"; it must end with a slash`);
  }
  const bucket = found.get("storage.s3.bucket.name");
  const folder = found.get("storage.root");
  if (bucket !== undefined) return `s3://${bucket}/${prefix.slice(0, -1)}`;
  if (folder !== undefined) return `file://${folder.replace(/\/$/, "")}/${prefix.slice(0, -1)}`;
  const backend = found.get("storage.backend.class");
  if (backend === undefined) return null;
  throw new UsageError(
    `rsm.config.storage.backend.class: unsupported backend "${backend}"; expected ` +
      "the S3 or file system backend",
  );
}

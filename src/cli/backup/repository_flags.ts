/** The argument and flags that locate a backup. */

import { pathToFileURL } from "node:url";
import { Repository } from "../../features/backup/repository.ts";
import { UsageError } from "../../common/core/errors.ts";
import { absolutePathOn } from "../../common/platform/disk.ts";
import { storeSettings } from "../../features/tier_recovery/store_settings.ts";
import { parseTime } from "../../tools/admin/positions.ts";
import type { ValuesOf } from "../command.ts";
import type { CliContext } from "../context.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import { loadFlags } from "../shared/node/settings.ts";
import {
  argument,
  message,
  multiple,
  option,
  optional,
  pair,
  string,
  valueOf,
} from "../shared/values/options.ts";

const STORE_CONFIG = /^(remote\.storage|rsm\.config)\./;

export const urlArgument = argument(string({ metavar: "URL" }), {
  description: message`The backup: a directory, or s3://BUCKET/PREFIX.`,
});

export const atFlag = optional(option("--at", valueOf("TIME", parseTime), {
  description:
    message`Use the newest point that is not later than this time, such as 2027-01-05T09:30:00Z or -2h.`,
}));

const { set: _, ...flagsWithoutSet } = connectionFlags;

/** The connection flags, whose --set is among {@link repositoryFlags}. */
export const clusterFlags = flagsWithoutSet;

export const repositoryFlags = {
  storeConfig: optional(option("--store-config", string({ metavar: "FILE" }), {
    description:
      message`A file with the broker configs for a bucket and its encryption, as for tiered storage.`,
  })),
  set: multiple(option("--set", pair, {
    description:
      message`Set such a config, as in remote.storage.endpoint=https://HOST, or a config of the client. May be repeated. Credentials come from AWS_ variables or the profiles in ~/.aws.`,
  })),
};

type Options = ValuesOf<typeof repositoryFlags> & { readonly url: string };

/** Returns the options without the configs of the object store, for the connection to a cluster. */
export function clientOptions<T extends Options>(options: T): T {
  return { ...options, set: options.set.filter(([name]) => !STORE_CONFIG.test(name)) };
}

/** Opens the backup. Unless the command `connects` to a cluster, it refuses the configs of a client. */
export async function openRepository(
  options: Options,
  context: CliContext,
  { connects = false } = {},
): Promise<Repository> {
  const { url: name, storeConfig, set } = options;
  const [unused] = connects ? [] : clientOptions(options).set;
  if (unused !== undefined) {
    throw new UsageError(
      `--set ${unused[0]}: expected a config that begins with remote.storage. or rsm.config.`,
    );
  }
  if (name === "" || /^\w{2,}:(?!\/\/)/.test(name)) {
    throw new UsageError(`invalid URL "${name}"; expected a directory or s3://BUCKET/PREFIX`);
  }
  const url = /^\w+:\/\//.test(name) ? name : pathToFileURL(absolutePathOn(context.platform.disk, name)).href;
  const ofStore = set.filter(([name]) => STORE_CONFIG.test(name));
  const { config } = await loadFlags([...ofStore, ["remote.storage.url", url]], storeConfig, context);
  return await Repository.open(name, { url, ...storeSettings(config) }, context.platform);
}

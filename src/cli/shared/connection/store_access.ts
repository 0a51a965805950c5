/** Access to a cluster's tiered storage, for commands that read the storage directly and not through the brokers. */

import { storeSettings } from "../../../features/tier_recovery/store_settings.ts";
import type { ObjectStore } from "../../../engine/tier/store/object_store.ts";
import { openStore } from "../../../engine/tier/store/open_store.ts";
import { loadFlags } from "../node/settings.ts";
import type { ValuesOf } from "../../command.ts";
import type { CliContext } from "../../context.ts";
import { message, multiple, option, optional, pair, string } from "../values/options.ts";

export const storeFlags = {
  config: optional(option("--config", string({ metavar: "FILE" }), {
    description: message`A broker config file with the settings to access the bucket.`,
  })),
  set: multiple(option("--set", pair, {
    description:
      message`Set a config to access the bucket, such as remote.storage.endpoint=https://HOST. May be repeated. As for brokers, credentials come from AWS_ variables or the profiles in ~/.aws.`,
  })),
};

/** Opens the object store at `s3://BUCKET/PREFIX` or `file:///DIRECTORY`. Throws `UsageError` for other URLs. */
export async function openStoreAt(
  url: string,
  { config: file, set }: ValuesOf<typeof storeFlags>,
  context: CliContext,
): Promise<ObjectStore> {
  const { config } = await loadFlags([...set, ["remote.storage.url", url]], file, context);
  return await openStore({ url, ...storeSettings(config) }, context.platform);
}

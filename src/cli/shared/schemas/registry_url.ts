/** The flags for reaching a schema registry. */

import { connectionFlags } from "../connection/flags.ts";
import { message, option, optional, valueOf } from "../values/options.ts";
import { parseUrl } from "../../../tools/admin/schemas/registry_url.ts";

export const registryFlag = optional(option("--registry", valueOf("URL", parseUrl), {
  description:
    message`The URL of the schema registry. Default: SLUICE_REGISTRY, or the cluster's own registry.`,
}));

export const registryFlags = { registry: registryFlag, ...connectionFlags };

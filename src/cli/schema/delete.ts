/** `sluice schema delete`. */

import { defineCommand } from "../command.ts";
import { tell } from "../context.ts";
import { message, toggle } from "../shared/values/options.ts";
import { openRegistry, registryFlags } from "../shared/schemas/registry.ts";
import { RegistryRefusal } from "../shared/schemas/registry_client.ts";
import { subject, versionFlag, versionsPath } from "../shared/schemas/schemas.ts";

/** The registry's error codes for a subject or version that is already soft-deleted. */
const DELETED_ALREADY: readonly number[] = [40404, 40406];

export const deleteCommand = defineCommand({
  options: {
    subject,
    version: versionFlag("all versions"),
    permanent: toggle(
      "--permanent",
      message`Delete the schemas permanently. Records that were written with them can then no longer be decoded.`,
    ),
  },
  sharedOptions: registryFlags,
  description:
    message`Deletes a subject, or one version of it. Its schemas can still be found by their ids, so that old records stay readable, unless they are deleted permanently.`,
  examples: [
    ["sluice schema delete orders-value", "Soft-delete a subject"],
    ["sluice schema delete orders-value --version 3 --permanent", "Delete one version permanently"],
  ],
  async run(options, context) {
    const registry = await openRegistry(options, context);
    const place = versionsPath(options.subject);
    const path = options.version === undefined
      ? place.replace(/\/versions$/, "")
      : `${place}/${options.version}`;
    try {
      await registry.ask("DELETE", path);
    } catch (error) {
      const isDone = options.permanent && error instanceof RegistryRefusal &&
        DELETED_ALREADY.includes(error.code);
      if (!isDone) throw error;
    }
    if (options.permanent) await registry.ask("DELETE", `${path}?permanent=true`);
    await tell(context, `deleted ${options.subject}`);
  },
});

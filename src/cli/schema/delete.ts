/** `sluice schema delete`. */

import { changesIn } from "../../tools/admin/plan.ts";
import { planDeletion } from "../../tools/admin/schemas/change.ts";
import { defineCommand } from "../command.ts";
import { sayOnTerminal } from "../context.ts";
import { dryRunFlag } from "../shared/connection/flags.ts";
import { runPlan } from "../shared/change.ts";
import { message, toggle } from "../shared/values/options.ts";
import { openRegistry } from "../../tools/access/schemas/registry.ts";
import { registryFlags } from "../shared/schemas/registry_url.ts";
import { subject, versionFlag } from "../shared/schemas/schemas.ts";
import { outputFlags } from "../shared/terminal/output.ts";

export const deleteCommand = defineCommand({
  options: {
    subject,
    version: versionFlag("all versions"),
    permanent: toggle(
      "--permanent",
      message`Delete the schemas permanently. Records that were written with them can then no longer be decoded.`,
    ),
    dryRun: dryRunFlag,
  },
  sharedOptions: { ...registryFlags, ...outputFlags },
  description:
    message`Deletes a subject, or one version of it. Its schemas can still be found by their ids, so that old records stay readable, unless they are deleted permanently.`,
  examples: [
    ["sluice schema delete orders-value", "Soft-delete a subject"],
    ["sluice schema delete orders-value --version 3 --permanent", "Delete one version permanently"],
  ],
  async run(options, context) {
    const plan = await planDeletion(await openRegistry(options, context), options);
    const show = () => sayOnTerminal(context, `deleted ${changesIn(plan)[0]!.name}`);
    return await runPlan(plan, { cluster: null, context, dryRun: options.dryRun, show });
  },
});

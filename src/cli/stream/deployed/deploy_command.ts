/** The flags of `sluice stream deploy`. */

import type { ConnectionOptions } from "../../../tools/access/options.ts";
import { defineCommand, type ValuesOf } from "../../command.ts";
import { connectionFlags, dryRunFlag } from "../../shared/connection/flags.ts";
import { argument, message, option, optional, string } from "../../shared/values/options.ts";
import { applicationFlags } from "../run_command.ts";

const flags = {
  file: argument(string({ metavar: "FILE" })),
  name: optional(option("--name", string({ metavar: "NAME" }), {
    description:
      message`The name of the deployment, which is also its application id. Default: the file name without its extension.`,
  })),
  ...applicationFlags,
  dryRun: dryRunFlag,
};

export type DeployOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const deployCommand = defineCommand({
  options: flags,
  sharedOptions: connectionFlags,
  description:
    message`Deploys a TypeScript stream application and its imports to the cluster. The brokers run it and share the work. Deploying it again replaces it.`,
  examples: [
    ["sluice stream deploy orders.ts", "Run orders.ts on the cluster"],
    ["sluice stream deploy orders.ts --name orders-eu", "Run it under another name"],
  ],
  run: async (options, context) => await (await import("./deploy.ts")).deployApplication(options, context),
});

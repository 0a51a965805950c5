/** Defines the commands `sluice apply` and `sluice export` and their flags. */

import { defineCommand, type ValuesOf } from "../command.ts";
import { yesFlag } from "../shared/change.ts";
import { argument, choice, message, multiple, option, string, toggle } from "../shared/values/options.ts";
import { outputFlags } from "../shared/terminal/output.ts";
import type { RegistryOptions } from "../../tools/access/schemas/registry.ts";
import { registryFlags } from "../shared/schemas/registry_url.ts";
import { forceFlag } from "../shared/connection/flags.ts";

const applyFlags = {
  file: argument(string({ metavar: "FILE" })),
  plan: toggle(["--plan", "--dry-run"], message`Only show the changes.`),
  prune: toggle(
    "--prune",
    message`Also delete resources that the file does not list, after a confirmation. Sections that the file omits are not pruned.`,
  ),
  scopes: multiple(option("--scope", string({ metavar: "PATTERN" }), {
    description:
      message`With --prune, delete only resources whose name matches, such as 'billing-*'. May be repeated.`,
  })),
  yes: yesFlag,
  force: forceFlag,
};

export type ApplyOptions = ValuesOf<typeof applyFlags> & RegistryOptions;

export const applyCommand = defineCommand({
  options: applyFlags,
  sharedOptions: { ...registryFlags, ...outputFlags },
  description:
    message`Makes topics, configs, users, ACLs, quotas and schemas match a YAML file, and prints the changes. The whole file is checked before anything changes. The file - is standard input. See "sluice help cluster-file".`,
  examples: [
    ["sluice apply cluster.yaml --plan", "Show the difference between the file and the cluster"],
    ["sluice apply cluster.yaml", "Create and change; nothing is deleted"],
    ["sluice apply cluster.yaml --prune", "Also delete resources that are not in the file"],
    ["sluice apply billing.yaml --prune --scope 'billing-*'", "Prune only what belongs to one team"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runApply(options, context),
});

const section = choice(["configs", "topics", "groups", "schemas", "quotas", "acls", "users"], {
  metavar: "SECTION",
});

const exportFlags = {
  only: multiple(option("--only", section, { description: message`Only this section. May be repeated.` })),
};

export type ExportOptions = ValuesOf<typeof exportFlags> & RegistryOptions;

export const exportCommand = defineCommand({
  options: exportFlags,
  sharedOptions: registryFlags,
  description:
    message`Prints the topics, configs, users, ACLs, quotas and schemas of any Kafka as a file for "sluice apply". Secrets are replaced by environment variables.`,
  examples: [
    ["sluice export > cluster.yaml", "Save the settings of a cluster"],
    ["sluice export --only topics --context production | sluice apply -", "Copy the topics, without records"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runExport(options, context),
});

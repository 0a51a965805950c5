/** `sluice context list | set | use | remove`: manages saved, named cluster connections. */

import type { AccessOptions } from "../../tools/access/options.ts";
import { formatProperties, parseProperties } from "../../common/config/sources/properties_file.ts";
import { UsageError } from "../../common/core/errors.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import { defineCommand } from "../command.ts";
import { withClientConfig } from "../../tools/access/connect.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import {
  contextFile,
  contextNames,
  currentContext,
  forgetBrokers,
  mustExist,
  savedContext,
  useContext,
} from "../../tools/access/context_files.ts";
import type { CliContext } from "../context.ts";
import { readTextFile } from "../../tools/access/files.ts";
import { argument, message, string } from "../shared/values/options.ts";
import { outputFlags, printResult } from "../shared/terminal/output.ts";
import { commandWords, hasPassword, readPassword } from "../../tools/access/password.ts";

const name = argument(string({ metavar: "CONTEXT" }));

function settingsOf(context: CliContext, name: string): Map<string, string> {
  return parseProperties(readTextFile(context.platform.disk, contextFile(name, context)));
}

export const listCommand = defineCommand({
  sharedOptions: outputFlags,
  description: message`Lists the saved contexts, and marks the one in use.`,
  examples: [["sluice context list", "Show the saved contexts"]],
  async run(_options, context) {
    const current = currentContext(context);
    const found = contextNames(context).map((name) => ({
      name,
      isCurrent: name === current,
      bootstrap: settingsOf(context, name).get("bootstrap.servers") ?? "",
    }));
    await printResult(context, found, {
      "": (one) => one.isCurrent ? "*" : "",
      CONTEXT: "name",
      BROKERS: "bootstrap",
    });
  },
});

/**
 * Converts the connection flags into the settings to save, including the password if there is one. Paths are made
 * absolute, so that they work from any directory.
 */
async function settingsToSave(options: AccessOptions, context: CliContext): Promise<Map<string, string>> {
  const { brokerSettings } = await import("../../tools/access/settings.ts");
  const settings = brokerSettings(options, context);
  for (const name of ["ssl.keystore.location", "ssl.truststore.location"]) {
    const path = settings.get(name);
    if (path) settings.set(name, context.process.absolutePath(path));
  }
  const { user } = options;
  const command = settings.get("sasl.password.command");
  if (command) {
    // Validates the command: this throws for unpaired quotes.
    commandWords(command);
    if (options.passwordFile === undefined) return settings;
    throw new UsageError("--password-file and sasl.password.command cannot be used together");
  }
  if (user === undefined) return settings;
  const { jaasOfUser, placeOfPassword } = await import("../../tools/access/login.ts");
  const place = placeOfPassword(user, options);
  if (!hasPassword(place, context)) return settings;
  return settings.set("sasl.jaas.config", jaasOfUser(user, await readPassword(place, context)));
}

export const setCommand = defineCommand({
  options: { name },
  sharedOptions: connectionFlags,
  description:
    message`Saves the addresses of a cluster and your credentials under a name, and makes it the current context. Only you can read the file. The password is saved if it came from --password-file or SLUICE_PASSWORD; otherwise each command prompts for it, or runs the program of sasl.password.command.`,
  examples: [
    [
      "sluice context set production -b kafka-1:9092 --config my.properties",
      "A cluster with client configs from a file",
    ],
    [
      "sluice context set trial -b kafka-2:9092 --user bob --password-file bob.txt",
      "A cluster with a user and password",
    ],
    [
      "sluice context set a -b a:9092 --user bob --set 'sasl.password.command=pass a'",
      "The password stays in a keyring or a password manager",
    ],
  ],
  async run(options, context) {
    const copied = options.context === undefined
      ? options
      : (await withClientConfig(options, context)).options;
    const settings = await settingsToSave(copied, context);
    if (options.bootstrap !== undefined) {
      settings.set("bootstrap.servers", options.bootstrap.map(formatAddress).join());
    }
    if (!settings.has("bootstrap.servers")) {
      throw new UsageError(
        "missing cluster address; pass --bootstrap, or set bootstrap.servers in the --config file",
      );
    }
    context.process.writeOwnFile(contextFile(options.name, context), formatProperties(settings));
    forgetBrokers(options.name, context);
    useContext(options.name, context);
  },
});

export const useCommand = defineCommand({
  options: { name },
  description: message`Switches the current context. --bootstrap and SLUICE_BOOTSTRAP override it.`,
  examples: [["sluice context use production", "Send all later commands to this cluster"]],
  run({ name }, context) {
    mustExist(name, context);
    useContext(name, context);
    return Promise.resolve();
  },
});

export const removeCommand = defineCommand({
  options: { name },
  description: message`Removes a saved context. The cluster itself does not change.`,
  examples: [["sluice context remove old", "Delete a context and its file"]],
  run(options, context) {
    mustExist(options.name, context);
    context.platform.disk.remove(contextFile(options.name, context));
    forgetBrokers(options.name, context);
    if (savedContext(context) === options.name) useContext("", context);
    return Promise.resolve();
  },
});

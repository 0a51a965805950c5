/** Parses the command-line flags that set or delete topic configs, such as `--config KEY=VALUE`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { topicTable } from "../../common/config/table.ts";
import { UsageError } from "../../common/core/errors.ts";
import { configName, parseConfig } from "../shared/values/config_values.ts";
import { type Message, message, multiple, option, valueOf } from "../shared/values/options.ts";

/**
 * The value of --config in topic commands: either a topic config or the path of a client config file. In other
 * commands, --config is always the path of a file.
 */
type ConfigOrFile = readonly [name: string, value: string] | { readonly file: string };

function parseConfigOrFile(text: string): ConfigOrFile {
  if (!text.includes("=") && !Object.hasOwn(topicTable, text)) return { file: text };
  return parseConfig(text, topicTable);
}

const configOrFile = valueOf("CONFIG=VALUE", parseConfigOrFile);

export const configFlag = (description: Message) =>
  multiple(option("-c", "--config", configOrFile, {
    description: message`${description} Also accepts a file of client configs, as in other commands.`,
  }));

export const deletedConfig = valueOf("CONFIG", (text) => configName(text, topicTable));

/** Splits the values of --config into topic configs and the client config file. */
export function splitConfigs<O extends ConnectionOptions & { readonly configs: readonly ConfigOrFile[] }>(
  options: O,
): { readonly configs: (readonly [string, string])[]; readonly connection: ConnectionOptions } {
  const configs = options.configs.flatMap((one) => "file" in one ? [] : [one]);
  const files = options.configs.flatMap((one) => "file" in one ? [one.file] : []);
  const [clientConfig = options.clientConfig] = files;
  if (files.length + (options.clientConfig === undefined ? 0 : 1) > 1) {
    throw new UsageError(`only one client config file is allowed, but "${files.at(-1)}" is a second one`);
  }
  return { configs, connection: { ...options, clientConfig } };
}

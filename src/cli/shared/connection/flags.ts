/** The flags that the commands which work on a cluster share. */

import { parseAddresses } from "../../../common/platform/network/address.ts";
import { outputFlags } from "../terminal/output.ts";
import {
  duration,
  message,
  multiple,
  option,
  optional,
  pair,
  string,
  toggle,
  valueOf,
} from "../values/options.ts";

const file = string({ metavar: "FILE" });
const configDescription =
  message`Read client configs from a file in Kafka's .properties format: security.protocol, ssl.*, sasl.* and so on. Default: SLUICE_CLIENT_CONFIG.`;

const accessFlags = {
  clientConfig: optional(option("--config", "--command-config", file, { description: configDescription })),
  set: multiple(option("--set", pair, {
    description:
      message`Set a client config by its Kafka name, such as security.protocol=SSL. May be repeated.`,
  })),
  ca: optional(option("--ca", file, {
    description: message`Use TLS, and trust broker certificates signed by this CA.`,
  })),
  user: optional(option("--user", string({ metavar: "NAME" }), {
    description:
      message`Authenticate as this user, with a mechanism that the cluster offers. The password comes from --password-file or SLUICE_PASSWORD; otherwise the command prompts for it.`,
  })),
  passwordFile: optional(option("--password-file", file, {
    description: message`Read the password from the first line of a file; - is standard input.`,
  })),
  cert: optional(option("--cert", file, {
    description:
      message`Use TLS with this client certificate. The file must contain its private key; other certificates in it are trusted.`,
  })),
};

/**
 * The connection flags for commands that use --config for topic configs. These commands take the client's config file
 * from --command-config.
 */
const accessFlagsOfTopics = {
  ...accessFlags,
  clientConfig: optional(option("--command-config", file, { description: configDescription })),
};

function timeoutFlag(name: `--${string}`) {
  const description =
    message`Timeout for reaching a broker, such as 500ms or 1m (default: 3s). It also shortens the 30s wait for a partition without a leader.`;
  return optional(option(name, duration, { description }));
}

const clusterFlags = {
  context: optional(option("--context", string({ metavar: "CONTEXT" }), {
    description:
      message`Use a saved context for this command. Default: SLUICE_CONTEXT, or the context in use.`,
  })),
  bootstrap: optional(
    option("-b", "--bootstrap", valueOf("HOST:PORT,...", parseAddresses), {
      description:
        message`Bootstrap brokers; one reachable broker is enough. Default: SLUICE_BOOTSTRAP, or 127.0.0.1:9092.`,
    }),
  ),
  timeout: timeoutFlag("--timeout"),
};

export const connectionFlags = { ...clusterFlags, ...accessFlags };

/** The connection flags for a command whose --timeout has another meaning. */
export function connectionFlagsWithTimeout(name: `--${string}`) {
  return { ...connectionFlags, timeout: timeoutFlag(name) };
}

/** The flags of commands that print data from a cluster. */
export const resultFlags = { ...connectionFlags, ...outputFlags };
/** The connection flags for commands in which --config sets a topic config. */
export const connectionFlagsOfTopics = { ...clusterFlags, ...accessFlagsOfTopics };

export const dryRunFlag = toggle("--dry-run", message`Only show what would change.`);
export const forceFlag = toggle(
  "--force",
  message`Allow a change that is refused as unsafe, such as one that destroys _schemas.`,
);

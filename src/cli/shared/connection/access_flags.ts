/** The connection and login flags of all commands that connect to a cluster. */

import { message, multiple, option, optional, pair, string } from "../values/options.ts";

const file = string({ metavar: "FILE" });
const description =
  message`Read client configs from a file in Kafka's .properties format: security.protocol, ssl.*, sasl.* and so on. Default: SLUICE_CLIENT_CONFIG.`;

export const accessFlags = {
  clientConfig: optional(option("--config", "--command-config", file, { description })),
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
export const accessFlagsOfTopics = {
  ...accessFlags,
  clientConfig: optional(option("--command-config", file, { description })),
};

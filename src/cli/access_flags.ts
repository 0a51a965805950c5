/** The connection and login flags that all commands for clusters share. */

import type { ValuesOf } from "./command.ts";
import { message, multiple, option, optional, pair, string } from "./options.ts";

const file = string({ metavar: "FILE" });
const description =
  message`Read client configs from a file in Kafka's .properties format: security.protocol, ssl.*, sasl.* and the like. Otherwise that of SLUICE_CLIENT_CONFIG.`;

export const accessFlags = {
  clientConfig: optional(option("--config", "--command-config", file, { description })),
  set: multiple(option("--set", pair, {
    description:
      message`Set a client config by Kafka's name, such as security.protocol=SSL. May be repeated.`,
  })),
  ca: optional(option("--ca", file, {
    description: message`Use TLS, and trust brokers with certificates of this authority.`,
  })),
  user: optional(option("--user", string({ metavar: "NAME" }), {
    description:
      message`Log in as this user, with the mechanism that the cluster offers. The password comes from --password-file or SLUICE_PASSWORD; otherwise you are asked for it.`,
  })),
  passwordFile: optional(option("--password-file", file, {
    description: message`The password is the first line of a file; - is standard input.`,
  })),
  cert: optional(option("--cert", file, {
    description:
      message`Use TLS, and present this certificate. The file also has its private key; other certificates in it are trusted.`,
  })),
};

/** The same for commands whose --config is that of a topic. */
export const accessFlagsOfTopics = {
  ...accessFlags,
  clientConfig: optional(option("--command-config", file, { description })),
};

/** The parsed flags. */
export type AccessOptions = ValuesOf<typeof accessFlags> & {
  /** Names the configs that the command uses itself. */
  readonly isOwnConfig?: (name: string) => boolean;
};

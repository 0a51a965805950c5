/** Sets up the network and the authentication of a command, as the plan of its connections says. */

import { ClientConfig, registryConfigOf } from "../../common/config/client_config.ts";
import type { Network } from "../../common/platform/network/network.ts";
import { clientNetwork, jaasOf } from "../../common/security/client_security.ts";
import { planConnection } from "../../common/security/connection_plan.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { unusedOptions } from "../../common/security/sasl/login_choice.ts";
import { type Caller, sayLine } from "./caller.ts";
import { warningLogger } from "./loggers.ts";
import { loginOf } from "./login.ts";
import { brokerSettings, fileSettings } from "./settings.ts";
import type { AccessOptions } from "./options.ts";

/** The connection settings of a client: network, login and bootstrap addresses. */
export interface Access {
  /** The network to connect through, wrapped with TLS if the security protocol requires it. */
  readonly network: Network;
  /** The SASL authentication; null if the security protocol has none. */
  readonly login: ClientLogin | null;
  /** Whether this client presents a TLS certificate to brokers. */
  readonly hasCertificate: boolean;
  /** The value of `bootstrap.servers`; null when it is not set. */
  readonly bootstrap: readonly string[] | null;
  /** The value of `client.rack`. */
  readonly rackId?: string | undefined;
}

/**
 * Parses the connection settings. Throws {@link UsageError} for an invalid setting. The error message names the
 * setting, but never contains a secret. `warn` is told of JAAS options that have no effect.
 */
export async function accessOf(
  options: AccessOptions,
  context: Caller,
  warn: (text: string) => unknown = (text) => sayLine(context, text),
): Promise<Access> {
  const { platform } = context;
  const config = await clientConfig(options, context);
  const bootstrap = config.get("bootstrap.servers");
  const login = planConnection(config).authenticates ? await loginOf(config, options, context) : null;
  const jaas = login === null || config.isMskIam ? null : jaasOf(config);
  const unused = jaas === null ? [] : unusedOptions(jaas, login!.mechanism);
  if (unused.length > 0) {
    await warn(`sasl.jaas.config: authentication ignores these options: ${unused.join(", ")}`);
  }
  return {
    ...await clientNetwork(config, platform, warningLogger(warn)),
    login,
    bootstrap,
    rackId: config.get("client.rack") ?? undefined,
  };
}

async function clientConfig(options: AccessOptions, context: Caller): Promise<ClientConfig> {
  const settings = brokerSettings(options, context);
  const config = new ClientConfig(settings);
  const file = options.clientConfig;
  for (const warning of file === undefined ? [] : fileSettings(file, context).warnings) {
    await sayLine(context, `${file}: ${warning}`);
  }
  // A line without a value may be a password that an editor has wrapped.
  const unused = config.unused.filter((name) => registryConfigOf(name) === null)
    .map((name) => settings.get(name) === "" ? "a line without a value" : name);
  if (unused.length > 0) {
    await sayLine(
      context,
      `${options.clientConfig ?? "--set"}: this command ignores these configs: ${unused.join(", ")}`,
    );
  }
  return config;
}

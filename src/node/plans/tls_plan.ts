/** The TLS part of a port's plan, from Kafka's `ssl.*` configs. */

import {
  listenerSetting,
  listenerSettingName,
  ownListenerSetting,
} from "../../common/config/listeners/listener_settings.ts";
import { securityProtocolOf } from "../../common/config/listeners/security_protocol.ts";
import { brokerTable } from "../../common/config/table.ts";
import { messageOf } from "../../common/core/errors.ts";
import { NameRules } from "../../common/security/certificates/name_rules.ts";
import { type SslName, unsupportedCiphers } from "../../common/security/ssl_configs.ts";
import type { TlsPlan } from "./plan.ts";
import type { Planning } from "./planning.ts";

const SSL_NAMES = Object.keys(brokerTable).filter((name) => name.startsWith("ssl.")) as SslName[];

export function tlsPlan({ config, mistakes, unsupported, runtime }: Planning, listener: string): TlsPlan {
  const scope = { listener };
  const settings = Object.fromEntries(
    SSL_NAMES.map((name) => [name, listenerSetting(config, name, scope)]),
  ) as TlsPlan["settings"];
  const name = listenerSettingName(config, "ssl.cipher.suites", scope);
  unsupported.push(...unsupportedCiphers({ get: (one) => settings[one] as never }, { ...runtime, name }));
  if (securityProtocolOf(config, listener) === "SASL_SSL") {
    // Such a listener ignores the broker-wide config (KIP-684).
    return { settings, clientAuth: ownListenerSetting(config, "ssl.client.auth", scope) ?? "none" };
  }
  try {
    new NameRules(settings["ssl.principal.mapping.rules"]);
  } catch (error) {
    mistakes.push(messageOf(error));
  }
  return { settings, clientAuth: settings["ssl.client.auth"] };
}

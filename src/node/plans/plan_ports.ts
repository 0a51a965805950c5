/**
 * Makes the plans of all ports from all inputs of a node. This is the only place that decides how a port is protected.
 * It is pure: it opens no file and no socket.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { securityProtocolNamed } from "../../common/config/changes/rules.ts";
import { mappedProtocol, securityProtocolOf } from "../../common/config/listeners/security_protocol.ts";
import { NO_OTHER_INPUTS, type OtherInputs } from "../../common/config/sources/other_inputs.ts";
import { refuseUnsupported } from "../../common/config/unsupported_inputs.ts";
import { UsageError } from "../../common/core/errors.ts";
import { authorizerRules } from "../../engine/server/access/access.ts";
import { type ConfiguredListener, configuredListeners, controllerListener } from "../listeners/listeners.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import { httpPlans } from "./http_plan.ts";
import type { ListenerPlan, PeerPlan, PortPlans } from "./plan.ts";
import { givenSettings, type Planning } from "./planning.ts";
import { saslPlan } from "./sasl_plan.ts";
import { tlsPlan } from "./tls_plan.ts";
import { asksForSecurity, findUnplannedInputs, LISTENER_CONFIGS, MAP } from "./unplanned_inputs.ts";

/**
 * Every input about security goes into a plan, or this function throws {@link UsageError} with a line that names it.
 * `config` has the dynamic configs, if the node knows them yet.
 */
export function planPorts(
  config: BrokerConfig,
  { others = NO_OTHER_INPUTS, runtime = {} }: {
    readonly others?: OtherInputs | undefined;
    readonly runtime?: Planning["runtime"] | undefined;
  } = {},
): PortPlans {
  const planning: Planning = { config, others, runtime, mistakes: [], unsupported: [] };
  checkProtocols(planning);
  const listeners = (["broker", "controller"] as const).flatMap((role) =>
    listenersOf(config, role).map((listener): ListenerPlan => ({
      ...listener,
      role,
      tls: listener.protocol.endsWith("SSL") ? tlsPlan(planning, listener.name) : null,
      sasl: listener.protocol.startsWith("SASL_") ? saslPlan(planning, listener.name) : null,
    }))
  );
  const peers = {
    brokers: peerPlan(planning, interBrokerListener(config)),
    controllers: peerPlan(planning, config.get("controller.listener.names")[0] ?? "CONTROLLER"),
  };
  checkInterBrokerProtocol(planning, peers.brokers);
  const authorizer = authorizerRules(config);
  const http = httpPlans(planning, { listeners, authorizer });
  const gossip = listeners.find(({ name }) => name === peers.brokers.name) ?? listeners[0];
  findUnplannedInputs(planning, { listeners, http, peers });
  const ignoredNames = config.get("security.ignored.inputs");
  if (planning.mistakes.length > 0) {
    // An unsupported input may be the cause, such as the misspelled name of a config that seems to be missing.
    const causes = planning.unsupported.filter(({ name }) => !ignoredNames.includes(name));
    const lines = [...causes.map(({ name, reason }) => `${name}: ${reason}`), ...planning.mistakes];
    throw new UsageError([...new Set(lines)].join("\n"));
  }
  const ignored = refuseUnsupported(planning.unsupported, ignoredNames);
  return {
    listeners,
    http,
    gossip: config.get("gossip.enable") && gossip || null,
    peers,
    authorizer,
    ignored,
  };
}

function listenersOf(config: BrokerConfig, role: ListenerPlan["role"]): ConfiguredListener[] {
  if (!config.get("process.roles").includes(role)) return [];
  const configured = configuredListeners(config, role);
  return role === "controller" && configured.length === 0 ? [controllerListener(config, 0)] : configured;
}

function peerPlan(planning: Planning, listener: string): PeerPlan {
  const name = listener.toUpperCase();
  const protocol = securityProtocolOf(planning.config, name);
  return { name, protocol, tls: protocol.endsWith("SSL") ? tlsPlan(planning, name) : null };
}

/** Kafka needs a protocol for each listener. Sluice assumes PLAINTEXT, but only if no input asks for TLS or SASL. */
function checkProtocols(planning: Planning): void {
  const { config, mistakes } = planning;
  if (!asksForSecurity(planning) && planning.others.jaasFile === null) return;
  const given = new Map(givenSettings(config));
  const seen = new Set<string>();
  for (const setting of LISTENER_CONFIGS) {
    for (const value of given.get(setting)?.split(",") ?? []) {
      const name = value.trim().replace(/:\/\/.*$/, "");
      if (name === "" || seen.has(name) || (mappedProtocol(config, name) ?? securityProtocolNamed(name))) {
        continue;
      }
      seen.add(name);
      mistakes.push(`${setting}: "${value}" has no security protocol; add ${name} to ${MAP}`);
    }
  }
}

function checkInterBrokerProtocol({ config, mistakes }: Planning, { name, protocol }: PeerPlan): void {
  const wanted = config.get("security.inter.broker.protocol");
  const isWeaker = (wanted.endsWith("SSL") && !protocol.endsWith("SSL")) ||
    (wanted.startsWith("SASL") && !protocol.startsWith("SASL"));
  if (!isWeaker || !config.get("process.roles").includes("broker")) return;
  mistakes.push(
    `security.inter.broker.protocol is "${wanted}", but the inter-broker listener ${name} uses ` +
      `${protocol}; choose an inter-broker listener that uses ${wanted}`,
  );
}

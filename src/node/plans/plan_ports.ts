/**
 * Makes the plans of all ports from all inputs of a node. This is the only place that decides how a port is protected.
 * It is pure: it opens no file and no socket.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { securityProtocolNamed } from "../../common/config/changes/rules.ts";
import { baseName } from "../../common/config/listeners/listener_prefix.ts";
import {
  isPerListener,
  type ListenerScope,
  listenerSetting,
  listenerSettingName,
  ownListenerSetting,
} from "../../common/config/listeners/listener_settings.ts";
import { mappedProtocol, securityProtocolOf } from "../../common/config/listeners/security_protocol.ts";
import { unresolvedVariable } from "../../common/config/sources/file_variables.ts";
import { mechanismsOf, saslListeners } from "../../common/config/sources/jaas_file.ts";
import { REVOCATION_PROPERTY } from "../../common/config/sources/java_properties.ts";
import {
  JAAS_FILE_PROPERTY,
  NO_OTHER_INPUTS,
  type OtherInputs,
  type UnknownSetting,
} from "../../common/config/sources/other_inputs.ts";
import { brokerTable, definitionIn } from "../../common/config/table.ts";
import {
  isSecurityConfig,
  refuseUnsupported,
  unsupportedCode,
  type UnsupportedInput,
} from "../../common/config/unsupported_inputs.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { nearest } from "../../common/core/input/suggest.ts";
import { httpAddress } from "../../tools/http/listen.ts";
import { registryListeners } from "../../tools/http/registry/listeners.ts";
import { isLoopback } from "../../common/platform/network/address.ts";
import type { Tls } from "../../common/platform/network/tls.ts";
import { NameRules } from "../../common/security/certificates/name_rules.ts";
import { type JaasEntry, parseJaas } from "../../common/security/sasl/jaas.ts";
import {
  isSaslMechanism,
  SASL_MECHANISMS,
  type SaslMechanism,
} from "../../common/security/sasl/mechanisms.ts";
import { plainUserCount } from "../../common/security/sasl/plain.ts";
import { type SslName, unsupportedCiphers } from "../../common/security/ssl_configs.ts";
import { authorizerRules } from "../../engine/server/access/access.ts";
import { type ConfiguredListener, configuredListeners, controllerListener } from "../listeners/listeners.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import {
  authenticates,
  hasTrustStore,
  HTTP_LISTENER,
  type HttpLoginPlan,
  type HttpPlan,
  type ListenerPlan,
  type PeerPlan,
  type PortPlans,
  type SaslPlan,
  type TlsPlan,
  type TokenPlan,
} from "./plan.ts";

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

/** The inputs and findings that the steps of `planPorts` share. */
export interface Planning {
  readonly config: BrokerConfig;
  readonly others: OtherInputs;
  /** What the TLS library of the runtime cannot be told. */
  readonly runtime: Pick<Tls, "fixedCiphers">;
  /** Mistakes that the operator must correct, a line each. */
  readonly mistakes: string[];
  /** Inputs that stop the start unless the operator gives up their protection. */
  readonly unsupported: UnsupportedInput[];
}

/** The static and dynamic configs that people have set, as names and values. */
function givenSettings({ statics, clusterDefaults, overrides }: BrokerConfig): [string, string][] {
  const given = [...statics].filter(([, { origin }]) => origin !== "node");
  return [
    ...given.map(([name, { text }]): [string, string] => [name, text]),
    ...clusterDefaults,
    ...overrides,
  ];
}

// The TLS part of a port's plan, from Kafka's `ssl.*` configs.

const SSL_NAMES = Object.keys(brokerTable).filter((name) => name.startsWith("ssl.")) as SslName[];

function tlsPlan({ config, mistakes, unsupported, runtime }: Planning, listener: string): TlsPlan {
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

// The SASL part of a listener's plan, from Kafka's `sasl.*` configs for that listener and its mechanisms.

/** The SASL mechanisms that a listener offers by default. Kafka's default is Kerberos instead. */
const DEFAULT_MECHANISMS: readonly SaslMechanism[] = ["SCRAM-SHA-256", "SCRAM-SHA-512"];
const JWKS_URL = "sasl.oauthbearer.jwks.endpoint.url";
const ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
/** The options of a JAAS entry that Sluice honours if it accepts unsigned tokens. */
const UNSIGNED_OPTION =
  /^unsecured(Login|Validator(PrincipalClaimName|AllowableClockSkewMs|ScopeClaimName)$)/;

/** A JAAS entry with the name of its config. */
type NamedJaas = JaasEntry & { readonly name: string };

function saslPlan(planning: Planning, listener: string): SaslPlan {
  const { config } = planning;
  const mechanisms = enabledMechanisms(planning, listener);
  const entries = new Map(
    mechanisms.map((mechanism) => [mechanism, jaasFor(planning, { listener, mechanism })]),
  );
  return {
    mechanisms,
    plainUsers: mechanisms.includes("PLAIN") ? plainUsers(planning, listener, entries) : null,
    tokens: mechanisms.includes("OAUTHBEARER")
      ? signedTokenPlan(planning, listener) ??
        unsignedTokenPlan(planning, listener, entries.get("OAUTHBEARER")!)
      : null,
    maxSessionMs: Object.fromEntries(
      mechanisms.map((
        mechanism,
      ) => [mechanism, listenerSetting(config, "connections.max.reauth.ms", { listener, mechanism })]),
    ),
    maxTokenBytes: listenerSetting(config, "sasl.server.max.receive.size", { listener }),
    refusalDelayMs: config.get("connection.failed.authentication.delay.ms"),
  };
}

function enabledMechanisms(
  { config, others, mistakes }: Planning,
  listener: string,
): readonly SaslMechanism[] {
  const configured = listenerSetting(config, "sasl.enabled.mechanisms", { listener });
  const expected = `one or more of ${SASL_MECHANISMS.join(", ")}`;
  if (configured !== config.defaultOf("sasl.enabled.mechanisms")) {
    const unknown = configured.find((one) => !isSaslMechanism(one));
    if (unknown !== undefined || configured.length === 0) {
      mistakes.push(
        `sasl.enabled.mechanisms: listener ${listener} does not support "${
          unknown ?? ""
        }"; expected ${expected}`,
      );
    }
    return configured.filter(isSaslMechanism);
  }
  // The default would admit other users than the inputs for another mechanism describe.
  const other = [
    ...["GSSAPI", "PLAIN", "OAUTHBEARER"]
      .map((mechanism) => listenerSettingName(config, "sasl.jaas.config", { listener, mechanism }))
      .filter((name) => /\.(gssapi|plain|oauthbearer)\.sasl\.jaas\.config$/.test(name)),
    ...[...config.statics.keys()].filter((name) => name.startsWith("sasl.kerberos.service.")),
    ...others.jaasFile?.modules.get(listener.toLowerCase())?.filter((module) => !mechanismsOf(module)) ?? [],
  ];
  if (other.length > 0) {
    mistakes.push(
      `sasl.enabled.mechanisms is not set, so listener ${listener} would offer SCRAM and ignore ${
        other[0]
      }; set it to ${expected}`,
    );
  }
  return DEFAULT_MECHANISMS;
}

/** Returns the JAAS entry of a listener for a mechanism; null if there is none. */
function jaasFor({ config, mistakes, unsupported }: Planning, scope: ListenerScope): NamedJaas | null {
  const text = listenerSetting(config, "sasl.jaas.config", scope);
  if (text === null) return null;
  const name = listenerSettingName(config, "sasl.jaas.config", scope);
  try {
    const entry = parseJaas(text, name);
    if (mechanismsOf(entry.module) === undefined) {
      const instead = "use Kafka's PlainLoginModule, ScramLoginModule or OAuthBearerLoginModule";
      unsupported.push({
        name,
        reason: `Sluice does not run Java, so it cannot use "${entry.module}"; ${instead}`,
      });
    }
    return { ...entry, name };
  } catch (error) {
    mistakes.push(messageOf(error));
    return null;
  }
}

/** PLAIN admits the users of the cluster only if no JAAS input could be meant to list its users. */
function plainUsers(
  { config, others, unsupported }: Planning,
  listener: string,
  entries: ReadonlyMap<SaslMechanism, NamedJaas | null>,
): JaasEntry | null {
  const jaas = entries.get("PLAIN") ?? null;
  if (jaas !== null && plainUserCount(jaas) > 0) return jaas;
  const instead =
    `list them as user_NAME="PASSWORD", because listener ${listener} would admit all users of the cluster`;
  const { jaasFile } = others;
  if (jaas !== null) unsupported.push({ name: jaas.name, reason: `it has no users for PLAIN; ${instead}` });
  else if (jaasFile?.problem === null) {
    const modules = jaasFile.modules.get(listener.toLowerCase()) ?? [];
    const found = modules.length === 0 ? "no section KafkaServer" : `only ${modules.join(" and ")}`;
    const reason =
      `the JAAS file ${jaasFile.path} has ${found}, and no PlainLoginModule with users; ${instead}`;
    unsupported.push({ name: JAAS_FILE_PROPERTY, reason });
  } else {
    for (const mechanism of SASL_MECHANISMS.filter((one) => !entries.has(one))) {
      const name = listenerSettingName(config, "sasl.jaas.config", { listener, mechanism });
      if (!name.includes(`.${mechanism.toLowerCase()}.`)) continue;
      const reason = `listener ${listener} offers PLAIN to all users of the cluster, and not ${mechanism}; ` +
        `add ${mechanism} to its sasl.enabled.mechanisms`;
      unsupported.push({ name, reason });
    }
  }
  return null;
}

/** Returns the plan for tokens that an identity provider has signed; null if the listener has no provider. */
function signedTokenPlan(planning: Planning, listener: string): TokenPlan | null {
  const scope = { listener, mechanism: "OAUTHBEARER" };
  const get = <Name extends Parameters<typeof listenerSetting>[1]>(name: Name) =>
    listenerSetting(planning.config, name, scope);
  const url = get(JWKS_URL);
  if (url === null) return null;
  const allowedUrls = planning.others.javaProperties.get(ALLOWED_URLS)?.split(",").map((one) => one.trim());
  if (!/^(https?|file):/i.test(url)) {
    planning.mistakes.push(`${JWKS_URL}: invalid URL "${url}"; expected https:, http: or file:`);
  } else if (allowedUrls?.includes(url) === false) {
    planning.mistakes.push(`${JWKS_URL}: "${url}" is not allowed; add it to ${ALLOWED_URLS}`);
  }
  const audiences = get("sasl.oauthbearer.expected.audience");
  const issuer = get("sasl.oauthbearer.expected.issuer");
  const unverified = {
    audience: audiences.length === 0 && !get("sasl.oauthbearer.allow.unverified.audience"),
    issuer: issuer === null && !get("sasl.oauthbearer.allow.unverified.issuer"),
  };
  for (const [claim, isMissing] of Object.entries(unverified)) {
    if (!isMissing) continue;
    planning.mistakes.push(
      `sasl.oauthbearer.expected.${claim} is not set, but OAUTHBEARER needs it to validate tokens; set it, or set ` +
        `sasl.oauthbearer.allow.unverified.${claim}=true`,
    );
  }
  return {
    isSigned: true,
    rules: {
      audiences,
      issuer,
      clockSkewSeconds: get("sasl.oauthbearer.clock.skew.seconds"),
      subjectClaim: get("sasl.oauthbearer.sub.claim.name"),
    },
    keys: {
      url,
      jaas: jaasFor(planning, scope),
      refreshMs: get("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
      backoffMs: get("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
      maxBackoffMs: get("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
    },
  };
}

/** Anyone can make an unsigned token, so only a listener's own OAuth module allows them, and only on its own. */
function unsignedTokenPlan(
  { config, mistakes }: Planning,
  listener: string,
  jaas: NamedJaas | null,
): TokenPlan | null {
  const scope = { listener, mechanism: "OAUTHBEARER" };
  const start =
    `listener ${listener}: OAUTHBEARER cannot get the keys of the identity provider; set ${JWKS_URL}.`;
  const isShared = jaas?.name === "sasl.jaas.config" && saslListeners(config).length > 1;
  if (jaas?.module !== "OAuthBearerLoginModule" || isShared) {
    mistakes.push(
      `${start} For tests only, you can allow unsigned tokens instead: put OAuthBearerLoginModule in ` +
        `listener.name.${listener.toLowerCase()}.oauthbearer.sasl.jaas.config`,
    );
    return null;
  }
  const handler = listenerSetting(config, "sasl.server.callback.handler.class", scope);
  const [obstacle] = [
    ...handler && !handler.endsWith(".OAuthBearerUnsecuredValidatorCallbackHandler")
      ? ["sasl.server.callback.handler.class"]
      : [],
    ...(["sasl.oauthbearer.expected.audience", "sasl.oauthbearer.expected.issuer"] as const)
      .filter((name) => listenerSetting(config, name, scope)?.length),
    ...[...jaas.options.keys()].filter((name) => !UNSIGNED_OPTION.test(name)).map((name) =>
      `the JAAS option ${name}`
    ),
  ];
  if (obstacle !== undefined) mistakes.push(`${start} Unsigned tokens would bypass ${obstacle}`);
  const subjectClaim = jaas.options.get("unsecuredValidatorPrincipalClaimName") ?? "sub";
  const allowedSkewMs = Number(jaas.options.get("unsecuredValidatorAllowableClockSkewMs") ?? 0);
  return { isSigned: false, rules: { subjectClaim, allowedSkewMs } };
}

// The plans of the HTTP port, and of the ports that serve only the schema registry.

function httpPlans(
  planning: Planning,
  { listeners, authorizer }: Pick<PortPlans, "listeners" | "authorizer">,
): HttpPlan[] {
  const { config, mistakes } = planning;
  // A node without a broker has no clients, but its HTTP port reaches the cluster with the node's credentials.
  const entrances = listeners.filter(({ role }) => role === listeners[0]!.role);
  const needsSasl = entrances.length > 0 && entrances.every(({ sasl }) => sasl !== null);
  const planOf = (role: HttpPlan["role"], address: HttpPlan["address"], isSecure: boolean): HttpPlan => {
    const tls = isSecure ? tlsPlan(planning, HTTP_LISTENER) : null;
    const login = loginPlan(planning, { tls, entrances, address });
    const allowsAccessChanges = login !== null || !needsSasl || authorizer?.allowsUnruled === false;
    return { role, address, tls, login, open: config.get("http.open"), allowsAccessChanges };
  };
  const registries = registryListeners(config).map(({ address, isSecure }) =>
    planOf("registry", address, isSecure)
  );
  const address = httpAddress(config);
  if (address === null) return registries;
  const main = planOf("http", address, config.get("http.tls"));
  const wantsCertificates =
    ownListenerSetting(config, "ssl.client.auth", { listener: HTTP_LISTENER }) === "required";
  if (wantsCertificates && !config.statics.has("http.tls") && registries.every(({ tls }) => tls === null)) {
    mistakes.push("listener.name.http.ssl.client.auth: HTTP has no TLS; set http.tls=true");
  }
  const isProtected = main.tls !== null && (main.login !== null || main.tls.clientAuth === "required");
  if (!isLoopback(address.host) && !isProtected && !config.get("http.allow.remote")) {
    mistakes.push(
      `http.listen: "${
        config.get("http.listen").trim()
      }" is reachable from other machines, but HTTP lacks TLS or ` +
        "authentication. Do one of these: (1) use a loopback address such as 127.0.0.1:8080; (2) set " +
        "http.tls=true and http.login=true; (3) set http.tls=true and ssl.client.auth=required; (4) set " +
        "http.allow.remote=true to accept the risk",
    );
  }
  return [main, ...registries];
}

/** Without `http.login`, HTTP must not be the only way in that needs no credentials. */
function loginPlan(
  planning: Planning,
  { tls, entrances, address }: Pick<HttpPlan, "tls" | "address"> & {
    readonly entrances: readonly ListenerPlan[];
  },
): HttpLoginPlan | null {
  const { config } = planning;
  if (config.statics.has("http.login")) {
    return config.get("http.login")
      ? { tokens: signedTokenPlan(planning, HTTP_LISTENER), admitsMonitoring: false }
      : null;
  }
  if (entrances.length === 0 || !entrances.every(authenticates)) return null;
  const scope = { listener: HTTP_LISTENER, mechanism: "OAUTHBEARER" };
  // SASL listeners ignore the general `ssl.client.auth`, so it does not show that a certificate is meant to be enough.
  const isCertificateEnough = entrances.some(({ sasl }) => sasl === null) ||
    ownListenerSetting(config, "ssl.client.auth", scope) !== undefined;
  if (tls?.clientAuth === "required" && isCertificateEnough) return null;
  const tokens = ownListenerSetting(config, "sasl.oauthbearer.jwks.endpoint.url", scope)
    ? signedTokenPlan(planning, HTTP_LISTENER)
    : entrances.map(({ sasl }) => sasl?.tokens).find((one) => one?.isSigned) ?? null;
  // Metrics name topics and groups, so other machines get them only where they could without this login.
  const isReachableAnyway = isLoopback(address.host) || config.get("http.allow.remote") ||
    tls?.clientAuth === "required";
  return { tokens, admitsMonitoring: isReachableAnyway && !config.statics.has("http.open") };
}

// Finds the inputs about security that no plan uses: Java code, options of the JVM, misspelled names, prefixes that match
// no listener, and variables that no config provider has replaced.

type Ports = Pick<PortPlans, "listeners" | "http" | "peers">;

const MAP = "listener.security.protocol.map";
const LISTENER_CONFIGS = ["listeners", "controller.listener.names", "inter.broker.listener.name"];
/** An unknown name that begins like this is about security. Names of plugins, such as `confluent.*`, do not. */
const SECURITY_NAME = /^(ssl|tls|sasl|security|authorizer|principal|super|listeners?\.(name|security))\./;
/** A variable that a shell or a template was meant to replace. */
const SHELL_VARIABLE = /\$\{[A-Z][A-Z\d_]*\}/;
/** More edits than this make another name, and not a misspelled one. */
const MAX_EDITS = 3;

/** Kafka uses this store for a listener that has no trust store of its own. */
const JVM_TRUST_STORE = "javax.net.ssl.trustStore";
/** The other system properties that change whom the JVM admits over TLS, each with what to use instead. */
const TLS_PROPERTIES: readonly (readonly [RegExp, string])[] = [
  [
    REVOCATION_PROPERTY,
    "Sluice does not check whether certificates are revoked; deny their users with ACLs, or replace the CA",
  ],
  [
    /^(jdk\.(tls|certpath|disabled)\.|java\.security\.properties$)/,
    "Sluice has no JVM to configure; restrict TLS with ssl.enabled.protocols and ssl.cipher.suites",
  ],
];

/** Whether any config shows that the operator expects TLS or SASL on a Kafka listener. */
function asksForSecurity({ config }: Planning): boolean {
  return givenSettings(config).some(([name, text]) => {
    if (name === MAP) return /:\s*(SSL|SASL_)/i.test(text);
    if (LISTENER_CONFIGS.includes(name)) return /(^|,)[^:,]*(SSL|SASL|TLS)/i.test(text);
    return /^(ssl|sasl)\./.test(baseName(name)) && !/^listener\.name\.http\./i.test(name);
  });
}

/** Adds what it finds to `planning`. */
function findUnplannedInputs(planning: Planning, ports: Ports): void {
  const { config, others, unsupported } = planning;
  for (const [name, text] of givenSettings(config)) {
    const definition = definitionIn(brokerTable, baseName(name));
    if (definition === undefined || !isSecurityConfig(baseName(name))) continue;
    unsupported.push(...unsupportedCode(name, text, definition));
    if (
      unresolvedVariable(text) === undefined && !(definition.type === "password" && SHELL_VARIABLE.test(text))
    ) continue;
    const reason = "it has a variable that no config provider replaces, so that text would be the value; " +
      "list the provider in config.providers, and use variables only in static configs";
    unsupported.push({ name, reason });
  }
  for (const name of config.statics.keys()) checkPrefix(planning, name, ports);
  unsupported.push(...others.unknown.flatMap((setting) => unknownInput(planning, setting, ports)));
  if (others.jaasFile?.problem) {
    const { path, problem } = others.jaasFile;
    unsupported.push({ name: JAAS_FILE_PROPERTY, reason: `cannot use the JAAS file ${path}: ${problem}` });
  }
  const secured = [...ports.listeners, ...Object.values(ports.peers)].flatMap(({ tls }) => tls ?? []);
  if (secured.length === 0) return;
  const lacksTrust = !secured.every(hasTrustStore);
  if (lacksTrust && others.javaProperties.has(JVM_TRUST_STORE)) {
    unsupported.push({
      name: JVM_TRUST_STORE,
      reason: "Sluice does not read the JVM's trust store; set ssl.truststore.location",
    });
  }
  for (const [name, value] of others.javaProperties) {
    const reason = TLS_PROPERTIES.find(([pattern]) => pattern.test(name))?.[1];
    if (reason !== undefined && value.toLowerCase() !== "false") unsupported.push({ name, reason });
  }
}

/** Checks a static config with a listener's prefix. A dynamic one may be for a listener that is added next. */
function checkPrefix(
  { config, mistakes, unsupported }: Planning,
  name: string,
  { listeners, peers }: Ports,
): void {
  const base = baseName(name);
  const [, listener, rest] = /^listener\.name\.([^.]+)\.(.+)$/.exec(name) ?? [];
  if (listener === undefined || !isSecurityConfig(base)) return;
  if (definitionIn(brokerTable, base)!.builtIn !== undefined) return;
  const used = [...new Set([...listeners, ...Object.values(peers)].map((one) => one.name))];
  // Nodes with different roles often share one file, and the map also declares listeners that are added at run time.
  const isDeclared = mappedProtocol(config, listener) !== undefined &&
    (securityProtocolNamed(listener) === undefined || !config.get("process.roles").includes("broker"));
  if (![...used, HTTP_LISTENER].includes(listener.toUpperCase()) && !isDeclared) {
    const reason = `there is no listener ${listener.toUpperCase()}; expected one of ${
      used.join(", ").toLowerCase()
    }`;
    unsupported.push({ name, reason });
  } else if (!isPerListener(base)) {
    unsupported.push({ name, reason: `this config cannot differ between listeners; set ${base}` });
  } else if (rest !== base && base.startsWith("ssl.")) {
    unsupported.push({
      name,
      reason: `TLS does not depend on the mechanism; set listener.name.${listener}.${base}`,
    });
  } else if (listener !== listener.toLowerCase() && config.statics.has(base)) {
    mistakes.push(
      `${name}: Kafka would use ${base} instead, because of the capitals; write ${name.toLowerCase()}`,
    );
  }
}

function unknownInput(planning: Planning, setting: UnknownSetting, { listeners }: Ports): UnsupportedInput[] {
  const name = setting.variable ?? setting.name;
  const plain = baseName(setting.name.toLowerCase().replace(/^(kafka|cfg|broker|server)[._]/, "")).replace(
    /[_-]/g,
    ".",
  );
  // A listener that is named like its protocol invites a prefix such as `listener.name.ssl.client.auth`.
  const [near = null] = [
    plain,
    ...setting.name.startsWith("listener.name.") ? [`ssl.${plain}`, `sasl.${plain}`] : [],
  ]
    .flatMap((one) =>
      nearest(one, Object.keys(brokerTable), Math.min(MAX_EDITS, Math.floor(one.length / 4))) ?? []
    );
  const isExpected = asksForSecurity(planning);
  if (near !== null && (isSecurityConfig(near) || (isExpected && LISTENER_CONFIGS.includes(near)))) {
    return [{ name, reason: `unknown security config; did you mean ${near}?` }];
  }
  const misplaced = afterWrongPrefix(setting.name, listeners);
  if (misplaced !== undefined) {
    const spelling = setting.variable === undefined
      ? ""
      : '; in a variable, write "_" in its name as "__", and "-" as "___"';
    return [{ name, reason: `invalid prefix; expected listener.name.LISTENER.${misplaced}${spelling}` }];
  }
  // Settings of clients are common beside those of a broker. They are harmless if they describe one of its listeners.
  const offered = listeners.flatMap((
    { protocol, sasl },
  ) => [protocol, ...sasl?.mechanisms ?? []]) as string[];
  if (
    /^(security\.protocol|sasl\.mechanism)$/.test(plain) &&
    offered.includes(setting.text.trim().toUpperCase())
  ) {
    return [];
  }
  // The environment of a developer's shell is full of settings for other programs.
  if (!SECURITY_NAME.test(plain) || (setting.variable !== undefined && !isExpected)) return [];
  return [{ name, reason: 'unknown security config; correct or remove it, and see "sluice help configs"' }];
}

/** Returns the security config at the end of an unknown name, if the start of that name is meant to be a listener. */
function afterWrongPrefix(name: string, listeners: Ports["listeners"]): string | undefined {
  const dotted = (text: string) => text.toLowerCase().replace(/[_-]/g, ".");
  const [, prefix, rest] = /^(.+)\.((?:ssl|sasl)\..+)$/.exec(dotted(name)) ?? [];
  if (prefix === undefined || !isSecurityConfig(rest!)) return undefined;
  const isForListener = /^listeners?(\.|$)/.test(prefix) ||
    listeners.some((one) => prefix === dotted(one.name));
  return isForListener ? rest : undefined;
}

/**
 * Finds the inputs about security that no plan uses: Java code, options of the JVM, misspelled names, prefixes that match
 * no listener, and variables that no config provider has replaced.
 */

import { baseName } from "../../common/config/listeners/listener_prefix.ts";
import { isPerListener } from "../../common/config/listeners/listener_settings.ts";
import { securityProtocolNamed } from "../../common/config/changes/rules.ts";
import { mappedProtocol } from "../../common/config/listeners/security_protocol.ts";
import { unresolvedVariable } from "../../common/config/sources/file_variables.ts";
import { REVOCATION_PROPERTY } from "../../common/config/sources/java_properties.ts";
import { JAAS_FILE_PROPERTY, type UnknownSetting } from "../../common/config/sources/other_inputs.ts";
import { brokerAreas, brokerTable, definitionIn } from "../../common/config/table.ts";
import { unsupportedCode, type UnsupportedInput } from "../../common/config/unsupported_inputs.ts";
import { nearest } from "../../common/core/input/suggest.ts";
import { hasTrustStore, HTTP_LISTENER, type PortPlans } from "./plan.ts";
import { givenSettings, type Planning } from "./planning.ts";

type Ports = Pick<PortPlans, "listeners" | "http" | "peers">;

export const MAP = "listener.security.protocol.map";
export const LISTENER_CONFIGS = ["listeners", "controller.listener.names", "inter.broker.listener.name"];
/** The configs about security outside the areas of that name. */
const OTHER_SECURITY_CONFIGS = [MAP, "security.inter.broker.protocol", "http.login", "http.tls"];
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

function isSecurityConfig(name: string): boolean {
  return Object.hasOwn(brokerAreas.Security, name) || Object.hasOwn(brokerAreas.SASL, name) ||
    OTHER_SECURITY_CONFIGS.includes(name) || definitionIn(brokerTable, name)?.builtIn !== undefined;
}

/** Whether any config shows that the operator expects TLS or SASL on a Kafka listener. */
export function asksForSecurity({ config }: Planning): boolean {
  return givenSettings(config).some(([name, text]) => {
    if (name === MAP) return /:\s*(SSL|SASL_)/i.test(text);
    if (LISTENER_CONFIGS.includes(name)) return /(^|,)[^:,]*(SSL|SASL|TLS)/i.test(text);
    return /^(ssl|sasl)\./.test(baseName(name)) && !/^listener\.name\.http\./i.test(name);
  });
}

/** Adds what it finds to `planning`. */
export function findUnplannedInputs(planning: Planning, ports: Ports): void {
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

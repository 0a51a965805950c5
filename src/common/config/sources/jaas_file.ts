/**
 * Reads the JAAS file named in KAFKA_OPTS, as Kafka's JVM does. Converts its entries to `sasl.jaas.config` settings.
 */

import { messageOf } from "../../core/errors.ts";
import { savedText } from "../../core/text/text_file.ts";
import type { BrokerConfig } from "../broker_config.ts";
import { securityProtocolOf } from "../listeners/security_protocol.ts";
import { JAAS_FILE_PROPERTY, type JaasFile } from "./other_inputs.ts";

/** Matches one token of a JAAS file: a comment, a quoted string, or any other character. */
const TOKEN = /\/\/[^\n]*|\/\*[^]*?\*\/|"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'|[^]/g;
const SERVER_SECTION = "KafkaServer";
const KAFKA_PACKAGE = /^org\.apache\.kafka\.common\.security\.(plain|scram|oauthbearer)\./;

/** The mechanisms of each login module, by its class name without the package. */
const MECHANISMS: ReadonlyMap<string, readonly string[]> = new Map([
  ["PlainLoginModule", ["plain"]],
  ["ScramLoginModule", ["scram-sha-256", "scram-sha-512"]],
  ["OAuthBearerLoginModule", ["oauthbearer"]],
]);

/** Returns the name of a login module without its package if it is one of Kafka's, and else the whole name. */
export function moduleName(className: string): string {
  return className.replace(KAFKA_PACKAGE, "");
}

/** Returns the lower-case mechanisms of a login module; undefined for a module that Sluice does not have. */
export function mechanismsOf(module: string): readonly string[] | undefined {
  return MECHANISMS.get(module);
}

export interface JaasSettings {
  readonly file: JaasFile | null;
  /** Config names and values. */
  readonly entries: readonly (readonly [string, string])[];
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Parses a JAAS file into the entries of each section, by section name. Errors never quote the file, because
 * it contains passwords.
 */
function sectionsOf(text: string): Map<string, string[]> {
  const sections = new Map<string, string[]>();
  let entries: string[] | null = null;
  let part = "";
  for (const [token] of text.matchAll(TOKEN)) {
    if (!/^[{};]$/.test(token)) {
      part += /^\/[/*]/.test(token) ? " " : token;
      continue;
    }
    if (token === "{" && entries === null) sections.set(part.trim(), entries = []);
    else if (token === ";" && entries !== null) entries.push(`${part.trim()};`);
    else if (token === "{" || part.trim() !== "") {
      throw new Error(`unexpected "${token}" in section number ${sections.size}`);
    } else entries = null;
    part = "";
  }
  if (entries !== null || part.trim() !== "") throw new Error("the last JAAS section is not closed");
  return sections;
}

/** Returns the lower-case names of the SASL listeners that a node opens or connects to. */
export function saslListeners(config: BrokerConfig): string[] {
  const opened = config.get("listeners").map((text) => text.trim().replace(/:\/\/.*$/, ""));
  const interBroker = config.get("inter.broker.listener.name") ??
    config.get("security.inter.broker.protocol");
  const names = [...opened, interBroker, config.get("controller.listener.names")[0] ?? "CONTROLLER"];
  const secured = names.filter((name) => securityProtocolOf(config, name).startsWith("SASL_"));
  return [...new Set(secured.map((name) => name.toLowerCase()))];
}

/** Replaces `${name}` with a system property, as Java does in the options of a JAAS file. */
function withProperties(entry: string, properties: ReadonlyMap<string, string>): string {
  return entry.replace(/\$\{([^}]+)\}/g, (_, name: string) => {
    const value = properties.get(name);
    if (value === undefined) throw new Error("an option refers to a system property that is not set");
    return value.replace(/["'\\]/g, "\\$&");
  });
}

const moduleOf = (entry: string) => moduleName(/^[\w.$]*/.exec(entry)![0]);

/** Returns the entries of the section `listener.KafkaServer` if it exists, and otherwise those of `KafkaServer`. */
function entriesFor(listener: string, sections: ReadonlyMap<string, string[]>): string[] {
  const names = [`${listener}.${SERVER_SECTION}`, SERVER_SECTION];
  const exact = names.find((name) => sections.has(name));
  const [similar] = names.flatMap((name) =>
    [...sections.keys()].filter((one) => one.toLowerCase() === name.toLowerCase())
  );
  if (exact !== undefined && similar!.toLowerCase() !== exact.toLowerCase()) {
    throw new Error(`Kafka would use the section ${exact} instead of ${similar}; rename that to ${names[0]}`);
  }
  const entries = sections.get(exact ?? similar ?? "") ?? [];
  const modules = entries.map(moduleOf);
  const repeated = modules.find((module, index) => modules.indexOf(module) < index);
  if (repeated !== undefined) throw new Error(`a section has ${repeated} twice; merge the two entries`);
  return entries;
}

/**
 * Reads the JAAS file that `properties` name, for each SASL listener in `config`. As in Kafka, a `sasl.jaas.config` for
 * one listener and mechanism overrides the file.
 */
export function readJaasFile(
  properties: ReadonlyMap<string, string>,
  config: BrokerConfig,
  readFile: (path: string) => Uint8Array,
): JaasSettings {
  // A second equals sign tells Java to read no other file.
  const path = properties.get(JAAS_FILE_PROPERTY)?.replace(/^=?(file:(\/\/)?)?/, "");
  const nothing = { file: null, entries: [], notes: [], warnings: [] };
  if (path === undefined) return nothing;
  const listeners = saslListeners(config);
  const set = new Set([...config.statics.keys()].map((name) => name.toLowerCase()));
  const entries: [string, string][] = [];
  const modules = new Map<string, string[]>();
  if (listeners.length === 0) {
    const warnings = [`KAFKA_OPTS: ignored the JAAS file ${path}, because no listener uses SASL`];
    return { ...nothing, file: { path, problem: null, modules }, warnings };
  }
  try {
    const sections = sectionsOf(savedText(path, readFile(path)));
    for (const listener of listeners) {
      const section = entriesFor(listener, sections);
      modules.set(listener, section.map(moduleOf));
      for (const entry of section) {
        for (const mechanism of mechanismsOf(moduleOf(entry)) ?? []) {
          const name = `listener.name.${listener}.${mechanism}.sasl.jaas.config`;
          if (!set.has(name)) entries.push([name, withProperties(entry, properties)]);
        }
      }
    }
  } catch (error) {
    return { ...nothing, file: { path, problem: messageOf(error), modules: new Map() } };
  }
  const notes = entries.length === 0 ? [] : [`loaded credentials from ${path}, set in KAFKA_OPTS`];
  return { file: { path, problem: null, modules }, entries, notes, warnings: [] };
}

/**
 * Reads the JAAS file named in KAFKA_OPTS, as Kafka's JVM does. Converts its entries to `sasl.jaas.config` settings.
 */

import { messageOf } from "../../core/errors.ts";
import { savedText } from "../../core/text/text_file.ts";
import type { BrokerConfig } from "../broker_config.ts";
import { listenerSetting } from "../listeners/listener_settings.ts";
import { securityProtocolOf } from "../listeners/security_protocol.ts";

const FILE_OPTION = /-Djava\.security\.auth\.login\.config==?(?:"([^"]*)"|'([^']*)'|(\S+))/g;
/** Matches one token of a JAAS file: a comment, a quoted string, or any other character. */
const TOKEN = /\/\/[^\n]*|\/\*[^]*?\*\/|"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'|[^]/g;
const SERVER_SECTION = "kafkaserver";

/** The mechanisms of each login module, by its class name without the package. */
const MECHANISMS: ReadonlyMap<string, readonly string[]> = new Map([
  ["PlainLoginModule", ["plain"]],
  ["ScramLoginModule", ["scram-sha-256", "scram-sha-512"]],
  ["OAuthBearerLoginModule", ["oauthbearer"]],
]);

export interface JaasSettings {
  /** Config names and values. */
  readonly entries: readonly (readonly [string, string])[];
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Parses a JAAS file into the entries of each section, by lower-case section name. Errors never quote the file, because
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
    if (token === "{" && entries === null) sections.set(part.trim().toLowerCase(), entries = []);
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
function saslListeners(config: BrokerConfig): string[] {
  const opened = config.get("listeners").map((text) => text.trim().replace(/:\/\/.*$/, ""));
  const names = [...opened, config.get("controller.listener.names")[0] ?? "CONTROLLER"];
  const secured = names.filter((name) => securityProtocolOf(config, name).startsWith("SASL_"));
  return [...new Set(secured.map((name) => name.toLowerCase()))];
}

/**
 * Reads the JAAS settings for each listener in `config`. A listener uses the section `LISTENER.KafkaServer` if it
 * exists, and otherwise `KafkaServer`.
 *
 * As in Kafka, `sasl.jaas.config` overrides the file. Unusable entries cause warnings.
 */
export function jaasFileSettings(
  options: string,
  config: BrokerConfig,
  readFile: (path: string) => Uint8Array,
): JaasSettings {
  const [, ...spellings] = [...options.matchAll(FILE_OPTION)].at(-1) ?? [];
  const file = spellings.find((one) => one !== undefined)?.replace(/^file:(\/\/)?/, "");
  const found = { entries: [] as [string, string][], notes: [] as string[], warnings: [] as string[] };
  if (file === undefined) return found;
  const listeners = saslListeners(config);
  if (listeners.length === 0) {
    return {
      ...found,
      warnings: [`KAFKA_OPTS: ignored the JAAS file ${file}, because no listener uses SASL`],
    };
  }
  let sections: Map<string, string[]>;
  try {
    sections = sectionsOf(savedText(file, readFile(file)));
  } catch (error) {
    return { ...found, warnings: [`KAFKA_OPTS: cannot use the JAAS file ${file}: ${messageOf(error)}`] };
  }
  for (const listener of listeners) {
    const section = sections.get(`${listener}.${SERVER_SECTION}`) ?? sections.get(SERVER_SECTION);
    if (section === undefined) {
      found.warnings.push(`KAFKA_OPTS: ${file} has no section KafkaServer for listener ${listener}`);
    }
    for (const entry of section ?? []) {
      const module = /^(?:\w+\.)*(\w*)/.exec(entry)![1]!;
      const mechanisms = MECHANISMS.get(module);
      if (mechanisms === undefined) {
        found.warnings.push(`KAFKA_OPTS: ignored the unsupported login module ${module} in ${file}`);
      }
      for (const mechanism of mechanisms ?? []) {
        if (listenerSetting(config, "sasl.jaas.config", { listener, mechanism }) !== null) continue;
        found.entries.push([`listener.name.${listener}.${mechanism}.sasl.jaas.config`, entry]);
      }
    }
  }
  if (found.entries.length > 0) found.notes.push(`loaded credentials from ${file}, set in KAFKA_OPTS`);
  return found;
}

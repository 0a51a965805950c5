/**
 * Translates options of the Kafka tools, kcat and rpk to Sluice options. parse.ts tries this only after a command line
 * has failed to parse. The command names of those tools are only used for "did you mean" suggestions.
 */

import { entryOf } from "../common/core/collections/tables.ts";
import type { Syntax } from "./shared/parser_docs.ts";

/**
 * The options of other tools that differ from a Sluice option only in their name. Each of these options takes one
 * value.
 */
const RENAMED: Readonly<Record<string, string>> = {
  "--bootstrap-server": "--bootstrap",
  "--bootstrap-servers": "--bootstrap",
  "--broker-list": "--bootstrap",
  "--brokers": "--bootstrap",
  "--max-messages": "--count",
  "--num": "--count",
  "-K": "--key-separator",
  "--offset": "--from",
  "--consumer-property": "-X",
  "--producer-property": "-X",
  "--property": "-X",
  "--reader-property": "-X",
  "--formatter-property": "-X",
  "--override": "--set",
};

/** Maps commands of other tools, and common guesses such as "start", to Sluice commands. */
const COMMANDS: Readonly<Record<string, string>> = {
  "start": "broker",
  "serve": "broker",
  "server": "broker",
  "kafka-server-start": "broker",
  "kafka-topics": "topic",
  "kafka-console-producer": "produce",
  "kafka-console-consumer": "consume",
  "kafka-consumer-groups": "group",
  "kafka-streams-groups": "group",
  "kafka-client-metrics": "telemetry",
  "kafka-configs": "config",
  "kafka-acls": "acl",
  "kafka-transactions": "transaction",
  "kafka-dump-log": "log dump",
  "kafka-log-dirs": "cluster disks",
  "kafka-leader-election": "cluster elect",
  "kafka-metadata-quorum": "cluster quorum",
  "kafka-reassign-partitions": "cluster reassign",
};

/** The Sluice command that corresponds to a command of another tool; null for unknown commands. */
export function commandLike(word: string): string | null {
  const name = word.replace(/\.(sh|bat)$/, "");
  return Object.hasOwn(COMMANDS, name) ? COMMANDS[name]! : null;
}

/** The options with which other tools name a topic. Most commands take topics as positional arguments instead. */
const TOPIC_OPTIONS = new Set(["--topic", "--topics", "-t"]);

/** Splits `--name=value`. Any other word has no value. */
export function splitOption(word: string): readonly [name: string, value?: string] {
  const at = word.startsWith("--") ? word.indexOf("=") : -1;
  return at < 0 ? [word] : [word.slice(0, at), word.slice(at + 1)];
}

/** The one-letter options of other tools. Each takes a value. */
export const OTHER_SHORT_OPTIONS: ReadonlySet<string> = new Set(["-K", "-X", "-t"]);

/**
 * Translates a command line that uses another tool's options. Returns null if it has no such option, or one without
 * its value. The command's own options and their values stay as they are, even if they are invalid.
 */
export function translated(words: readonly string[], syntax: Syntax): string[] | null {
  const found: string[] = [];
  const consoleProperties = new Map<string, string>();
  const rest = [...words];
  // kafka-server-start takes its config file as the first argument, without an option name.
  if (syntax.arguments.length === 0 && /^(?!-).*\.properties$/.test(rest[0] ?? "")) found.push("--config");
  while (rest.length > 0 && rest[0] !== "--") {
    const word = rest.shift()!;
    const [given, attached] = splitOption(word);
    const isTopic = TOPIC_OPTIONS.has(given);
    const name = isTopic ? "--topic" : entryOf(RENAMED, given) ?? given;
    if (syntax.options.has(given)) {
      const hasValue = attached === undefined && syntax.options.get(given) !== undefined;
      found.push(word, ...hasValue ? rest.splice(0, 1) : []);
    } else if (word === "--from-beginning") found.push("--from", "start");
    else if (name === given && !isTopic && name !== "-X") found.push(word);
    else {
      const value = attached ?? rest.shift();
      if (value === undefined) return null;
      if (isTopic && !syntax.options.has(name) && syntax.arguments.includes("TOPIC")) {
        const topics = value.split(",");
        if (topics.some((topic) => topic === "" || topic.startsWith("-"))) return null;
        found.push(...topics);
      } else if (name === "-X") {
        const [key = "", text = ""] = value.split(/=(.*)/s);
        if (CONSOLE_PROPERTIES.has(key)) consoleProperties.set(key, text);
        else found.push(...property(value));
      } else found.push(name, value);
    }
  }
  const line = [...found, ...keyOptionsOf(consoleProperties), ...rest];
  return line.length === words.length && line.every((word, at) => word === words[at]) ? null : line;
}

/**
 * The properties of Kafka's console tools that control whether a line includes the key, and which separator follows the
 * key.
 */
const CONSOLE_PROPERTIES = new Set(["parse.key", "print.key", "key.separator"]);

function keyOptionsOf(properties: ReadonlyMap<string, string>): string[] {
  const separator = properties.get("key.separator") ?? "\\t";
  if (properties.get("parse.key") === "true") return ["--key-separator", separator];
  if (properties.get("print.key") === "true") return ["--format", `%k${separator.replaceAll("%", "%%")}%v`];
  return [];
}

/** Converts a client property of Kafka or librdkafka to the equivalent option. */
function property(text: string): string[] {
  const [name = "", value = ""] = text.split(/=(.*)/s);
  const options: Readonly<Record<string, string>> = {
    "bootstrap.servers": "--bootstrap",
    "metadata.broker.list": "--bootstrap",
    "group.id": "--group",
    "acks": "--acks",
    "compression.type": "--compression",
    "compression.codec": "--compression",
  };
  const option = options[name];
  if (option !== undefined) return [option, value];
  if (name === "auto.offset.reset") return ["--from", value];
  return ["--set", text];
}

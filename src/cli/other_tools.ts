/** Translates words that people know from Kafka's tools, kcat and rpk into the form that our commands accept. */

import { entryOf } from "../core/collections/tables.ts";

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

/** The options with which other tools name a topic. Sluice takes topics as positional arguments instead. */
const BARE = new Set(["--topic", "--topics", "-t"]);

/**
 * Translates a command line that uses another tool's options. Returns null if it has no such option.
 *
 * Call this only after normal parsing has failed, because some of these options also exist in Sluice.
 */
export function translated(words: readonly string[]): string[] | null {
  const found: string[] = [];
  const lineForm = new Map<string, string>();
  let isChanged = false;
  const rest = words.flatMap((word) => {
    // Splits a value that is attached to `-o`, as in `-o-10` and `-ojson`.
    if (/^-o./.test(word)) {
      isChanged = true;
      return ["-o", word.slice(2)];
    }
    const at = word.startsWith("--") ? word.indexOf("=") : -1;
    return at < 0 ? [word] : [word.slice(0, at), word.slice(at + 1)];
  });
  // kafka-server-start takes its config file as the first argument, without an option name.
  if (rest[0]?.endsWith(".properties")) {
    found.push("--config", rest.shift()!);
    isChanged = true;
  }
  for (let at = 0; at < rest.length; at++) {
    const word = rest[at]!;
    if (word === "--") return isChanged ? [...found, ...keysInLines(lineForm), ...rest.slice(at)] : null;
    const name = entryOf(RENAMED, word) ?? word;
    if (word === "--from-beginning") found.push("--from", "start");
    else if (BARE.has(word)) found.push(...(rest[++at] ?? "").split(","));
    else if (name === "-X") {
      const text = rest[++at] ?? "";
      const [key = "", value = ""] = text.split(/=(.*)/s);
      if (CONSOLE.has(key)) lineForm.set(key, value);
      else found.push(...property(text));
    } else found.push(name);
    isChanged ||= name !== word || word === "--from-beginning" || BARE.has(word) || name === "-X";
  }
  return isChanged ? [...found, ...keysInLines(lineForm)] : null;
}

/**
 * The properties of Kafka's console tools that control whether a line includes the key, and which separator follows the
 * key.
 */
const CONSOLE = new Set(["parse.key", "print.key", "key.separator"]);

function keysInLines(properties: ReadonlyMap<string, string>): string[] {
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

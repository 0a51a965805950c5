/** Reads Kafka's definitions of messages, as far as the wire is concerned. */

import { basename } from "node:path";
import { root, runProgram } from "../checks/check.ts";
import { cached, mavenClassPath } from "../testing/java.ts";
import type { Versions } from "../../src/common/protocol/versions.ts";

/** A field of a message. */
export interface KafkaField {
  readonly name: string;
  /** `int32`, `[]string`, or the name of a structure. */
  readonly type: string;
  readonly versions?: Versions;
  readonly nullableVersions?: Versions;
  readonly taggedVersions?: Versions;
  readonly flexibleVersions?: Versions;
  readonly tag?: number;
  /** A value or its text. A bare null declares no default; null itself is the text "null". */
  readonly default?: string | number | boolean | null;
  readonly fields?: readonly KafkaField[];
}

/** A structure that several fields of a message have. */
export interface KafkaStruct {
  readonly name: string;
  readonly fields: readonly KafkaField[];
}

export interface KafkaMessage {
  readonly apiKey?: number;
  /** Who answers a request: "broker", "controller" or both. */
  readonly listeners?: readonly string[];
  readonly name: string;
  readonly validVersions: Versions;
  readonly flexibleVersions?: Versions;
  readonly fields: readonly KafkaField[];
  readonly commonStructs?: readonly KafkaStruct[];
}

function* jsonFiles(folder: string): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    // A checkout of Kafka has examples among its tests, and copies of everything among what it built.
    if (isDirectory && !["test", "build", ".git"].includes(name)) yield* jsonFiles(`${folder}/${name}`);
    else if (name.endsWith(".json")) yield `${folder}/${name}`;
  }
}

/** All messages that a folder defines and Kafka still speaks, by name. The folder may be a checkout of Kafka. */
export function readDefinitions(folder: string): Map<string, KafkaMessage> {
  const messages = new Map<string, KafkaMessage>();
  for (const path of jsonFiles(folder)) {
    const text = Deno.readTextFileSync(path);
    if (!text.includes('"validVersions"')) continue;
    const json = text.replace(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//g, "$1"); // Keeps strings, drops comments.
    const message = JSON.parse(json) as KafkaMessage;
    if (message.validVersions !== "none") messages.set(message.name, message);
  }
  return messages;
}

/** Unpacks the definitions from Kafka's jars, and returns their folder. Returns null without Maven. */
export async function unpackedDefinitions(): Promise<string | null> {
  const classPath = await mavenClassPath(`${root}scripts/golden/pom.xml`);
  if (classPath === null) return null;
  return await cached(`definitions ${classPath}`, async (cwd) => {
    Deno.mkdirSync(cwd);
    for (const jar of classPath.split(":").filter((path) => /^kafka(?!-streams)/.test(basename(path)))) {
      const { success, output } = await runProgram("jar", ["xf", jar, "common", "message"], { cwd });
      if (!success) throw new Error(`cannot unpack ${jar}: ${output}`);
    }
    return true;
  });
}

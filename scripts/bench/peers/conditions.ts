/** The conditions of a benchmark, and whether results from them may be combined or published. */

import { createHash } from "node:crypto";
import { PYTHON } from "./load_client.ts";
import type { Peer } from "./peer.ts";
import { runClient } from "./process.ts";

export const FULL_SECONDS = 60;
const MIN_JDK = 25;

export interface Conditions {
  readonly machine: string;
  readonly fileSystem: string;
  /** The SHA-256 of the Sluice executable. */
  readonly executable: string;
  readonly kafka: string;
  /** As in `openjdk 25.0.2 2026-01-20`. */
  readonly jdk: string;
  readonly librdkafka: string;
  /** The measured period of a run. */
  readonly seconds: number;
}

async function firstLine(command: string, ...args: string[]): Promise<string> {
  return (await runClient(command, args, { timeoutMs: 30_000 })).split("\n")[0]!;
}

export async function currentConditions(
  given: { executable: string; kafka: Peer; directory: string; seconds: number },
): Promise<Conditions> {
  const model = /^model name\s*: (.*)$/m.exec(Deno.readTextFileSync("/proc/cpuinfo"))?.[1] ??
    "an unknown CPU";
  const memory = `${Math.round(Deno.systemMemoryInfo().total / 2 ** 30)} GiB`;
  return {
    machine: `${navigator.hardwareConcurrency} cores of ${model}, ${memory}, Linux ${
      Deno.osRelease().split("-")[0]
    }`,
    fileSystem: await firstLine("stat", "--file-system", "--format=%T", given.directory),
    executable: createHash("sha256").update(await Deno.readFile(given.executable)).digest("hex"),
    kafka: given.kafka.version,
    jdk: await firstLine("java", "--version"),
    librdkafka: await firstLine(
      PYTHON,
      "-c",
      "import confluent_kafka; print(confluent_kafka.libversion()[0])",
    ),
    seconds: given.seconds,
  };
}

/** Empty if pairs from both may be combined. */
export function differences(saved: Conditions, current: Conditions): string[] {
  return (Object.keys(current) as (keyof Conditions)[])
    .filter((name) => saved[name] !== current[name])
    .map((name) => `${name} was "${saved[name]}" and is now "${current[name]}"`);
}

/** The reasons why no result from these conditions may be published. */
export function conditionProblems({ jdk, seconds }: Conditions): string[] {
  return [
    ...Number(/\d+/.exec(jdk)?.[0]) >= MIN_JDK ? [] : [`${jdk} is older than JDK ${MIN_JDK}`],
    ...seconds >= FULL_SECONDS ? [] : [`runs of ${seconds} s are shorter than ${FULL_SECONDS} s`],
  ];
}

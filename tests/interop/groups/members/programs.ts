/** The members: every client that the tests know, and our own command line. */

import { fileURLToPath } from "node:url";
import { javaProgram } from "../../../../scripts/testing/java.ts";
import { denoPath } from "../../../../scripts/runtimes.ts";
import { KCAT, NEWEST_LIBRDKAFKA, pythonModule } from "../../../harness/requirements.ts";
import { JAVA_CLIENT, javaClassPath } from "../../clients/java.ts";
import type { MemberProgram } from "./member.ts";
import type { MemberSettings } from "./settings.ts";

const here = fileURLToPath(new URL(".", import.meta.url));
const main = fileURLToPath(new URL("../../../../main.ts", import.meta.url));
const PYTHON = "/usr/bin/python3";
const newestPython = Deno.env.get("SLUICE_PYTHON");

const kcat: MemberProgram = {
  name: "kcat",
  requirements: [KCAT],
  assignors: ["range", "roundrobin", "cooperative-sticky"],
  command: (settings) => Promise.resolve(kcatWords(settings)),
};

function kcatWords(settings: MemberSettings): string[] {
  const configs = {
    "client.id": settings.clientId,
    "partition.assignment.strategy": settings.assignor,
    "auto.offset.reset": "earliest",
    "session.timeout.ms": settings.sessionTimeoutMs,
    "heartbeat.interval.ms": settings.heartbeatMs,
    "auto.commit.interval.ms": settings.commitMs,
    "fetch.wait.max.ms": 200,
  };
  return [
    ...["kcat", "-b", settings.bootstrap, "-G", settings.group, "-u", "-f", '{"record":[%p,%o,"%s"]}\\n'],
    ...Object.entries(configs).flatMap(([name, value]) => ["-X", `${name}=${value}`]),
    settings.topic,
  ];
}

const sluice: MemberProgram = {
  name: "sluice",
  requirements: [],
  assignors: ["range", "roundrobin", "cooperative-sticky"],
  command: (settings) =>
    Promise.resolve([
      ...Deno.env.get("SLUICE_BINARY") === undefined
        ? [denoPath(), "run", "-A", "--no-check", main]
        : [Deno.env.get("SLUICE_BINARY")!],
      ...["consume", settings.topic, "--group", settings.group, "--bootstrap", settings.bootstrap],
      ...["--assignor", settings.assignor, "--from", "start"],
      ...["--session-timeout", `${settings.sessionTimeoutMs}ms`],
      ...["--format", '{"record":[%p,%o,"%v"]}'],
    ]),
};

function denoProgram(name: string, file: string, assignors: readonly string[]): MemberProgram {
  return {
    name,
    assignors,
    requirements: [],
    command: (settings) =>
      Promise.resolve([denoPath(), "run", "-A", "--no-check", here + file, JSON.stringify(settings)]),
  };
}

function pythonProgram(
  name: string,
  { module, file }: { readonly module: string; readonly file: string },
  assignors: readonly string[],
): MemberProgram {
  return {
    name,
    assignors,
    requirements: [pythonModule(module)],
    command: (settings) => Promise.resolve([PYTHON, "-B", here + file, JSON.stringify(settings)]),
  };
}

const java: MemberProgram = {
  name: "java",
  requirements: [JAVA_CLIENT],
  assignors: ["range", "roundrobin", "cooperative-sticky", "uniform"],
  command: async (settings) => {
    const jars = (await javaClassPath())!;
    const words = await javaProgram(`${here}JavaMember.java`, jars, 128);
    return ["java", ...words, JSON.stringify(settings)];
  },
};

/** The newest librdkafka. */
const newestLibrdkafka: MemberProgram = {
  name: "newest confluent-kafka",
  requirements: [NEWEST_LIBRDKAFKA],
  assignors: ["range", "roundrobin", "cooperative-sticky", "uniform"],
  command: (settings) => {
    const words = ["-B", `${here}confluent_member.py`, JSON.stringify(settings)];
    return Promise.resolve([newestPython!, ...words]);
  },
};

/** Those that speak the consumer protocol (KIP-848). */
export const consumerPrograms: readonly MemberProgram[] = [java, newestLibrdkafka];

/** All of them; each supports "roundrobin". */
export const memberPrograms: readonly MemberProgram[] = [
  sluice,
  kcat,
  pythonProgram("confluent-kafka", { module: "confluent_kafka", file: "confluent_member.py" }, [
    ...["range", "roundrobin", "cooperative-sticky"],
  ]),
  pythonProgram("kafka-python", { module: "kafka", file: "kafka_python_member.py" }, ["range", "roundrobin"]),
  denoProgram("kafkajs", "kafkajs_member.ts", ["roundrobin"]),
  denoProgram("@platformatic/kafka", "platformatic_member.ts", ["roundrobin"]),
  java,
];

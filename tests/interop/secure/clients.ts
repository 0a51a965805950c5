/** Clients of many libraries that come in where a listener asks for certificates or logins. */

import { fileURLToPath } from "node:url";
import { Admin, type SASLMechanismValue } from "@platformatic/kafka";
import { Kafka, logLevel } from "kafkajs";
import { javaProgram } from "../../../scripts/testing/java.ts";
import { connect } from "../../../src/package/client/client.ts";
import {
  type Access,
  javaAccess,
  kafkaJsAccess,
  librdkafkaAccess,
  pemsOf,
} from "../../harness/client_access.ts";
import { kafkaTools } from "../../harness/kafka_tools.ts";
import { patientKafkaJs, patientPlatformatic } from "../../harness/patient_clients.ts";
import { DEBIAN_LIBRDKAFKA, FRANZ_GO, NEWEST_LIBRDKAFKA } from "../../harness/requirements.ts";
import type { Requirement } from "../../harness/requires.ts";
import { startJsonLinesClient } from "../clients/json_lines_client.ts";
import { KAFKA_TOOLS } from "../tools/requirement.ts";

/** What is used, and how. */
export interface Use extends Access {
  readonly bootstrap: string;
  readonly topic: string;
}

/** A library at work. */
export interface SecureClient extends AsyncDisposable {
  /** Uses a topic, which is created by that. Rejects when the client is not let in. */
  use(use: Use): Promise<unknown>;
}

/** A client library. */
export interface SecureClientKind {
  readonly requirements: readonly Requirement[];
  start(): Promise<SecureClient>;
}

async function useKafkaJs(access: Use): Promise<void> {
  const admin = new Kafka({
    brokers: [access.bootstrap],
    ...patientKafkaJs,
    ...kafkaJsAccess(access),
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
  }).admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic: access.topic }] });
  await admin.disconnect();
}

async function usePlatformatic(access: Use): Promise<void> {
  const { mechanism, user: username, password, token } = access;
  const login = mechanism === "OAUTHBEARER"
    ? { token: token! }
    : { username: username!, password: password! };
  const admin = new Admin({
    clientId: "test",
    bootstrapBrokers: [access.bootstrap],
    ...patientPlatformatic,
    ...(access.authority === undefined ? {} : { tls: pemsOf(access) }),
    ...(mechanism === undefined ? {} : { sasl: { mechanism: mechanism as SASLMechanismValue, ...login } }),
    retries: 0,
  });
  try {
    await admin.createTopics({ topics: [access.topic] });
  } finally {
    await admin.close();
  }
}

async function useSluice(access: Use): Promise<void> {
  const { mechanism, user, password, token, patienceMs = 60_000 } = access;
  const login = mechanism === "OAUTHBEARER"
    ? { configs: { "sasl.mechanism": mechanism, "sasl.oauthbearer.token.command": `echo ${token}` } }
    : mechanism && { sasl: { mechanism, username: user!, password: password! } };
  const tls = access.authority !== undefined && pemsOf(access);
  await using kafka = await connect(access.bootstrap, { tls, ...login, timeout: patienceMs, onWarning() {} });
  await kafka.send(access.topic, { value: "secret" });
}

/** Starts a client in a process of its own; `words` is what it is told of an access. */
async function startProcess(
  command: string,
  args: readonly string[],
  words: (use: Use) => object,
): Promise<SecureClient> {
  const client = await startJsonLinesClient(command, command, args);
  const { use } = client.admin as unknown as { use(words: object): Promise<unknown> };
  return {
    use: (access) => use(words(access)),
    [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
  };
}

const here = fileURLToPath(new URL(".", import.meta.url));

function librdkafka(python: string): Promise<SecureClient> {
  return startProcess(python, ["-B", `${here}secure_confluent.py`], (access) => ({
    topic: access.topic,
    configs: { "bootstrap.servers": access.bootstrap, ...librdkafkaAccess(access) },
    ...(access.token === undefined ? {} : { token: access.token }),
    ...(access.patienceMs === undefined ? {} : { patienceMs: access.patienceMs }),
  }));
}

async function java(): Promise<SecureClient> {
  const tools = (await kafkaTools())!;
  const words = await javaProgram(`${here}SecureJava.java`, tools.classPath);
  return await startProcess("java", words, (access) => ({
    topic: access.topic,
    configs: { "bootstrap.servers": access.bootstrap, ...javaAccess(access) },
  }));
}

function inProcess(use: SecureClient["use"]): () => Promise<SecureClient> {
  return () => Promise.resolve({ use, [Symbol.asyncDispose]: () => Promise.resolve() });
}

const DEBIAN_PYTHON = "/usr/bin/python3";
const newestPython = Deno.env.get("SLUICE_PYTHON");
const goClient = Deno.env.get("SLUICE_GO_CLIENT");

/** All libraries that are tried. `.ci/run` installs what is not on npm. */
export const secureClients: Readonly<Record<string, SecureClientKind>> = {
  "sluice/client": { requirements: [], start: inProcess(useSluice) },
  "kafkajs": { requirements: [], start: inProcess(useKafkaJs) },
  "@platformatic/kafka": { requirements: [], start: inProcess(usePlatformatic) },
  "Debian's librdkafka": { requirements: [DEBIAN_LIBRDKAFKA], start: () => librdkafka(DEBIAN_PYTHON) },
  "the newest librdkafka": { requirements: [NEWEST_LIBRDKAFKA], start: () => librdkafka(newestPython!) },
  "franz-go": { requirements: [FRANZ_GO], start: () => startProcess(goClient!, [], (access) => access) },
  "Kafka's Java client": { requirements: [KAFKA_TOOLS], start: java },
};

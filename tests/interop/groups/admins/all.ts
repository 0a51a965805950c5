/** The administrators of all clients. */

import { fileURLToPath } from "node:url";
import { javaProgram } from "../../../../scripts/testing/java.ts";
import { pythonModule } from "../../../harness/requirements.ts";
import type { Requirement } from "../../../harness/requires.ts";
import { JAVA_CLIENT, javaClassPath } from "../../clients/java.ts";
import { startJsonLinesClient } from "../../clients/json_lines_client.ts";
import type { GroupAdminClient, GroupOperations } from "./admin.ts";
import { kafkaJsAdmin } from "./kafkajs_admin.ts";
import { platformaticAdmin } from "./platformatic_admin.ts";

const here = fileURLToPath(new URL(".", import.meta.url));
const PYTHON = "/usr/bin/python3";

/** An admin client, and how to start it. */
export interface GroupAdminKind {
  readonly name: string;
  readonly requirements: readonly Requirement[];
  start(bootstrap: string): Promise<GroupAdminClient>;
}

async function program(name: string, words: readonly string[]): Promise<GroupAdminClient> {
  const [command = "", ...args] = words;
  const client = await startJsonLinesClient(name, command, args);
  return {
    name,
    operations: client.admin as unknown as Partial<GroupOperations>,
    [Symbol.asyncDispose]: () => Promise.resolve(client[Symbol.asyncDispose]()),
  };
}

function python(name: string, module: string, file: string): GroupAdminKind {
  return {
    name,
    requirements: [pythonModule(module)],
    start: (bootstrap) => program(name, [PYTHON, "-B", here + file, bootstrap]),
  };
}

export const groupAdminKinds: readonly GroupAdminKind[] = [
  { name: "kafkajs", requirements: [], start: kafkaJsAdmin },
  { name: "@platformatic/kafka", requirements: [], start: platformaticAdmin },
  python("confluent-kafka", "confluent_kafka", "confluent_admin.py"),
  python("kafka-python", "kafka", "kafka_python_admin.py"),
  {
    name: "java",
    requirements: [JAVA_CLIENT],
    start: async (bootstrap) => {
      const jars = (await javaClassPath())!;
      const options = await javaProgram(`${here}JavaGroups.java`, jars, 128);
      return await program("java", ["java", ...options, bootstrap]);
    },
  },
];

/** Kafka's own Java client, where there is a JDK and Maven. */

import { fileURLToPath } from "node:url";
import { javaProgram, mavenClassPath } from "../../../scripts/testing/java.ts";
import { javaLibraries } from "../../harness/requirements.ts";
import type { ClientKind } from "./client.ts";
import { startJsonLinesClient } from "./json_lines_client.ts";

const here = fileURLToPath(new URL(".", import.meta.url));

/** The class path of the client, from what Maven has already or else from Maven Central; null when it has neither. */
export function javaClassPath(): Promise<string | null> {
  return mavenClassPath(`${here}pom.xml`);
}

export const JAVA_CLIENT = javaLibraries("the Kafka Java client", await javaClassPath());

export const java: ClientKind = {
  name: "java",
  requirements: [JAVA_CLIENT],
  start: async (bootstrap) => {
    const jars = (await javaClassPath())!;
    const words = await javaProgram(`${here}JavaClient.java`, jars);
    return await startJsonLinesClient("java", "java", [...words, bootstrap]);
  },
};

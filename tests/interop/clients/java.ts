/** Kafka's own Java client, where there is a JDK and Maven. It may be missing everywhere. */

import { javaProgram, mavenClassPath } from "../../../scripts/testing/java.ts";
import type { ClientKind } from "./client.ts";
import { startJsonLinesClient } from "./json_lines_client.ts";

const here = new URL(".", import.meta.url).pathname;

/** The class path of the client, from what Maven has already or else from Maven Central; null when it has neither. */
export function javaClassPath(): Promise<string | null> {
  return mavenClassPath(`${here}pom.xml`);
}

export const java: ClientKind = {
  name: "java",
  optional: true,
  start: async (bootstrap) => {
    const jars = await javaClassPath();
    if (jars === null) return null;
    const words = await javaProgram(`${here}JavaClient.java`, jars);
    return await startJsonLinesClient("java", "java", [...words, bootstrap]);
  },
};

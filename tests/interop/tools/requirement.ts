/** The requirement of tests that run Apache Kafka. It has a file of its own because importing it may start Maven. */

import { kafkaTools } from "../../harness/kafka_tools.ts";
import { javaLibraries } from "../../harness/requirements.ts";

export const KAFKA_TOOLS = javaLibraries(
  "Apache Kafka and its tools",
  (await kafkaTools())?.classPath ?? null,
);

/** The two Python clients of Debian. The system's interpreter has them; another one on the PATH may not. */

import { fileURLToPath } from "node:url";
import { pythonModule } from "../../harness/requirements.ts";
import type { ClientKind, InteropClient } from "./client.ts";
import { startJsonLinesClient } from "./json_lines_client.ts";

const PYTHON = "/usr/bin/python3";

function pythonClient(name: string, module: string, changes: Partial<InteropClient> = {}): ClientKind {
  return {
    name,
    requirements: [pythonModule(module)],
    start: async (bootstrap) => {
      const path = fileURLToPath(new URL(`${name.replace("-", "_")}_client.py`, import.meta.url));
      return { ...await startJsonLinesClient(name, PYTHON, ["-B", path, bootstrap]), ...changes };
    },
  };
}

export const kafkaPython = pythonClient("kafka-python", "kafka", {
  canSend: ({ headers }) => headers.every(([, value]) => value !== null),
});
export const confluent = pythonClient("confluent-kafka", "confluent_kafka");

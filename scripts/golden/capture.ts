// Records golden files from a real Apache Kafka into tests/golden. Needs JDK 25 and Maven 3.10.
//
//   deno run -A scripts/golden/capture.ts [configs] [data] [messages] [wire] [cluster] [rights] [odd] [records] [streams] [groups] [segments] [security]     (no argument: all of them)

import { fileURLToPath } from "node:url";
import { captureCluster } from "./capture_cluster.ts";
import { captureConfigs } from "./capture_configs.ts";
import { captureData } from "./capture_data.ts";
import { captureMessages } from "./capture_messages.ts";
import { captureOdd } from "./capture_odd.ts";
import { captureOldRecords } from "./capture_old_records.ts";
import { capturePermissions } from "./capture_permissions.ts";
import { captureSecurity } from "./capture_security.ts";
import { captureStoredSegments } from "./capture_stored_segments.ts";
import { captureStreams } from "./capture_streams.ts";
import { captureStreamsGroups } from "./capture_streams_groups.ts";
import { captureWire } from "./capture_wire.ts";
import { type JavaTools, prepareJava } from "./java.ts";

const steps: Record<string, (tools: JavaTools, goldenDir: string) => Promise<void>> = {
  configs: captureConfigs,
  data: captureData,
  messages: captureMessages,
  wire: captureWire,
  cluster: captureCluster,
  rights: capturePermissions,
  odd: captureOdd,
  records: captureOldRecords,
  streams: captureStreams,
  groups: captureStreamsGroups,
  segments: captureStoredSegments,
  security: captureSecurity,
};

async function main(names: string[]): Promise<void> {
  const unknown = names.filter((name) => !(name in steps));
  if (unknown.length > 0) {
    throw new Error(`unknown capture ${unknown.join(", ")}: ${Object.keys(steps).join(", ")}`);
  }
  const goldenDir = fileURLToPath(new URL("../../tests/golden", import.meta.url));
  const workDir = await Deno.makeTempDir({ prefix: "golden-" });
  try {
    const tools = await prepareJava(workDir);
    for (const name of names.length > 0 ? names : Object.keys(steps)) {
      console.error(`capturing ${name}`);
      await steps[name]!(tools, goldenDir);
    }
  } finally {
    await Deno.remove(workDir, { recursive: true });
  }
}

if (import.meta.main) await main(Deno.args);

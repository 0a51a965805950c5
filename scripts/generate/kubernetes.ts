/**
 * Writes scripts/deploy/kubernetes.yaml from the Helm chart with its default values, which needs Helm. A test needs
 * none: it compares the checksum in the file's first line with the chart and with the rest of the file.
 */

import { createHash } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { VERSION } from "../../src/common/core/version.ts";
import { root, runProgram } from "../checks/check.ts";
import { formatted } from "./generated_files.ts";

const CHART = "scripts/deploy/helm/sluice";
const MANIFEST = "scripts/deploy/kubernetes.yaml";

const HEAD = `#
# Three nodes, each broker and controller, behind the name "sluice": kubectl apply -f ${MANIFEST}
# Build the image as sluice:${VERSION} and load it into the cluster, or push it to your registry and name that below.
# Clients connect to sluice.NAMESPACE.svc:9092.
#
# For more brokers raise "replicas": only the first three are controllers. Before you LOWER it, take out each pod
# that will go, or its partitions lose replicas and may refuse records. From five to three:
#     kubectl exec sluice-0 -- sluice cluster remove 4
#     kubectl exec sluice-0 -- sluice cluster remove 3
# Afterwards delete their volume claims, so that later pods with these numbers are new nodes.
`;

function firstLine(rest: string): string {
  const hash = createHash("sha256").update(rest);
  for (const name of readdirSync(root + CHART, { recursive: true, encoding: "utf8" }).sort()) {
    const path = `${root}${CHART}/${name}`;
    if (statSync(path).isFile()) hash.update(Deno.readFileSync(path));
  }
  return `# Generated from ${CHART} by scripts/generate/kubernetes.ts (${
    hash.digest("hex").slice(0, 12)
  }).\n`;
}

export function isManifestCurrent(): boolean {
  const text = Deno.readTextFileSync(root + MANIFEST);
  return text.startsWith(firstLine(text.slice(text.indexOf("\n") + 1)));
}

if (import.meta.main) {
  const { success, output } = await runProgram("helm", ["template", "sluice", CHART, "--no-hooks"]);
  if (!success) throw new Error(output);
  const documents = output.replace(/^# Source: .*\n/gm, "").replace(/^---\n/, "").replace(/\n+---/g, "\n---");
  const rest = (await formatted(new Map([[MANIFEST, `${HEAD}${documents}\n`]]))).get(MANIFEST)!;
  Deno.writeTextFileSync(root + MANIFEST, firstLine(rest) + rest);
}

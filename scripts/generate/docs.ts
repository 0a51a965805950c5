/**
 * Writes what is generated in the documentation: the references of configs and metrics, what Grafana and Prometheus
 * load, the table of layers in CONTRIBUTING.md, and the declarations of the client's operations. `--check` only says
 * what is stale.
 */

import { configReference } from "../../src/config/document.ts";
import { metricsReference } from "../../src/metrics/document.ts";
import { metricAreas } from "../../src/node/http/metric_areas.ts";
import { root } from "../checks/check.ts";
import { layers } from "../checks/layer_table.ts";
import { formatted, writeOrCheck } from "./generated_files.ts";
import { monitoringFiles } from "../monitoring/files.ts";

/** The page for whoever works on Sluice. */
const GUIDE = ".github/CONTRIBUTING.md";

function layerTable(): string {
  const rows = Object.entries(layers).map(([layer, may]) => `| ${layer} | ${may.join(", ") || "nothing"} |`);
  return ["| layer | may import |", "| --- | --- |", ...rows].join("\n");
}

/** The guide with what is generated in it. */
function filledGuide(): string {
  const text = Deno.readTextFileSync(root + GUIDE);
  return text.replace(
    /(?<=<!-- generated: layers -->\n)[^]*?(?=<!-- end of generated -->)/,
    `\n${layerTable()}\n\n`,
  );
}

async function generate(): Promise<Map<string, string>> {
  const files = new Map([
    ["src/manual/configs.md", configReference()],
    ["src/manual/metrics.md", metricsReference(metricAreas)],
    ...monitoringFiles(),
  ]);
  return new Map([
    ...files,
    ...await formatted(new Map([[GUIDE, filledGuide()]])),
  ]);
}

if (import.meta.main) writeOrCheck(await generate());

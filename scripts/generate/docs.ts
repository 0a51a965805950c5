/**
 * Writes what is generated in the documentation: the references of configs and metrics, and what Grafana and Prometheus
 * load. `--check` only says what is stale.
 */

import { configReference } from "../../src/config/document.ts";
import { metricsReference } from "../../src/metrics/document.ts";
import { metricAreas } from "../../src/node/http/metric_areas.ts";
import { writeOrCheck } from "./generated_files.ts";
import { withRecoveryTables } from "./recovery_tables.ts";
import { monitoringFiles } from "../monitoring/files.ts";

if (import.meta.main) {
  writeOrCheck(
    new Map([
      ["src/manual/configs.md", configReference()],
      ["src/manual/metrics.md", metricsReference(metricAreas)],
      ...monitoringFiles(),
      ...await withRecoveryTables(),
    ]),
  );
}

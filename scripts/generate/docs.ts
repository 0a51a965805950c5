/**
 * Writes the generated documentation: the references of commands, admin methods, configs, metrics and Kafka APIs, the
 * README's figures, and the files for Grafana and Prometheus. `--check` only reports stale files.
 */

import { configReference } from "./config_reference.ts";
import { metricsReference } from "./metrics_reference.ts";
import { metricAreas } from "./metric_areas.ts";
import { readmeWithFigures } from "../bench/peers/published.ts";
import { adminReference } from "./admin_reference.ts";
import { apiReference } from "./api_reference.ts";
import { cliReference } from "./cli_reference.ts";
import { installationPage } from "./download_commands.ts";
import { extensionsReference } from "./extensions_reference.ts";
import { formatted, writeOrCheck } from "./generated_files.ts";
import { withRecoveryTables } from "./recovery_tables.ts";
import { monitoringFiles } from "../monitoring/files.ts";

if (import.meta.main) {
  writeOrCheck(
    new Map([
      installationPage(),
      ["src/manual/admin-methods.md", adminReference()],
      ["src/manual/cli.md", await cliReference()],
      ["src/manual/configs.md", configReference()],
      ["src/manual/metrics.md", metricsReference(metricAreas)],
      ...await formatted(new Map([["README.md", readmeWithFigures()]])),
      ...monitoringFiles(),
      ...await apiReference(),
      ...await extensionsReference(),
      ...await withRecoveryTables(),
    ]),
  );
}

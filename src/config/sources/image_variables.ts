/**
 * The environment variables of Kafka's container images, so that a compose file still works with the image of Sluice:
 * apache/kafka and confluentinc/cp-kafka (`KAFKA_LOG_RETENTION_HOURS`), bitnami/kafka
 * (`KAFKA_CFG_LOG_RETENTION_HOURS`).
 */

import { baseName } from "../listeners/listener_prefix.ts";
import { isPluginStorage } from "./plugin_storage.ts";
import { brokerTable, definitionIn } from "../table.ts";

/** The settings in an image's variables. */
export interface ImageSettings {
  /** Config names and values. */
  readonly entries: readonly (readonly [string, string])[];
  /** The variables that were used. */
  readonly taken: readonly string[];
  /** Variables with the images' prefix that are not configs. */
  readonly unknown: readonly string[];
}

/** Variables of the images that are not configs: they are for the JVM, its logs, and the start script. */
const forTheImage =
  /^KAFKA_(HEAP_OPTS|OPTS|JMX_|JVM_|GC_|LOG4J_|TOOLS_LOG4J_|VERSION$|HOME$|BASE_DIR$|DEBUG$|MODE$|CLASSPATH|ZOOKEEPER_)/;
/** Variables that Docker's links and Kubernetes set for a service named kafka. */
const serviceVariable = /^KAFKA_(.+_)?(SERVICE_(HOST|PORT)|PORT)(_.+)?$/;
/** Settings of the cluster's id: by apache/kafka and cp-kafka, and by bitnami/kafka. */
const clusterIdVariables = ["CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"];

/** Converts `LOG_RETENTION_HOURS` to a config name: one underscore is a dot, two are an underscore, three a hyphen. */
function configName(variable: string): string {
  const marks = ["", ".", "_", "-"];
  return variable.toLowerCase().replace(/_{1,3}/g, (underscores) => marks[underscores.length]!);
}

function knownName(variable: string): string | null {
  const name = configName(variable.replace(/^KAFKA_(CFG_)?/, ""));
  return definitionIn(brokerTable, baseName(name)) !== undefined || isPluginStorage(name) ? name : null;
}

/**
 * Reads the variables. An empty one counts as not set, as in the images. `hasListeners`: whether the user's file says
 * where to listen.
 */
export function imageSettings(
  environment: Readonly<Record<string, string | undefined>>,
  hasListeners: boolean,
): ImageSettings {
  const entries: [string, string][] = [];
  const taken: string[] = [];
  const unknown: string[] = [];
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith("KAFKA_") || text === undefined || text === "") continue;
    if (clusterIdVariables.includes(variable)) continue;
    const name = knownName(variable);
    if (name !== null) {
      entries.push([name, text]);
      taken.push(variable);
    } else if (!forTheImage.test(variable) && !serviceVariable.test(variable)) unknown.push(variable);
  }
  // CLUSTER_ID counts only together with other variables of the images. On its own it may belong to any program.
  const idVariable = clusterIdVariables.find((variable) => environment[variable]);
  if (idVariable !== undefined && (taken.length > 0 || idVariable !== "CLUSTER_ID")) {
    entries.push(["cluster.id", environment[idVariable]!]);
    taken.push(idVariable);
  }
  return { entries: hasListeners ? entries : withListeners(entries), taken, unknown };
}

/** With only advertised listeners, the images listen on the same ports of all addresses. */
function withListeners(entries: readonly [string, string][]): readonly [string, string][] {
  const settings = new Map(entries);
  const advertised = settings.get("advertised.listeners");
  if (advertised === undefined || settings.has("listeners")) return entries;
  return [...entries, ["listeners", advertised.replace(/:\/\/(\[[^\]]*\]|[^:,]*):/g, "://0.0.0.0:")]];
}

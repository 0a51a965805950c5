/**
 * Reads the environment variables of Kafka's container images, so that an existing compose file works with the Sluice
 * image. Supports apache/kafka and confluentinc/cp-kafka (`KAFKA_LOG_RETENTION_HOURS`), and bitnami/kafka
 * (`KAFKA_CFG_LOG_RETENTION_HOURS`).
 */

import { baseName } from "../listeners/listener_prefix.ts";
import { isProviderSetting } from "./file_variables.ts";
import type { UnknownSetting } from "./other_inputs.ts";
import { isPluginStorage } from "./plugin_storage.ts";
import { brokerTable, definitionIn } from "../table.ts";

/** The configs that were found in the environment variables of Kafka's container images. */
export interface ImageSettings {
  /** Config names and values. */
  readonly entries: readonly (readonly [string, string])[];
  /** The variables that were used. */
  readonly taken: readonly string[];
  /** Variables that start with `KAFKA_` but match no known config. */
  readonly unknown: readonly UnknownSetting[];
  /** The settings of config providers, which are not configs of a node. */
  readonly ofProviders: readonly (readonly [string, string])[];
  /** Whether a variable is set that only Bitnami's image has. */
  readonly isBitnami: boolean;
  /** The variables with which Bitnami's image sets up SASL users and TLS. */
  readonly ofBitnami: readonly string[];
}

/**
 * Matches variables that Kafka's container images use for the JVM, its logging and the start script. They are not
 * broker configs.
 */
const forTheImage =
  /^KAFKA_((\w+_)?OPTS|JMX_|JVM_|GC_|LOG4J_|TOOLS_LOG4J_|VERSION$|HOME$|(BASE|CONF|CONFIG|VOLUME|MOUNTED_CONF)_DIR$|CONF_FILE$|DAEMON_|DEBUG$|MODE$|CLASSPATH|ZOOKEEPER_|CFG_ZOOKEEPER_|ENABLE_KRAFT$|CLIENT_LISTENER_NAME$|CREATE_TOPICS$|ADVERTISED_(HOST_NAME|PORT)$)/;
/** Matches the variables that bitnami_variables.ts reads. */
const bitnamiVariable =
  /^KAFKA_(TLS_(TYPE|TRUSTSTORE_FILE|(\w+_)?CLIENT_AUTH)|(CLIENT_(USERS|PASSWORDS)|(INTER_BROKER|CONTROLLER)_(USER|PASSWORD)|CERTIFICATE_PASSWORD)(_FILE)?)$/;
/** Variables that Kubernetes and Docker links set automatically for a service named kafka. */
const serviceVariable = /^KAFKA_(.+_)?(SERVICE_(HOST|PORT)|PORT)(_.+)?$/;
/** The variables that set the cluster id in the images apache/kafka, cp-kafka and bitnami/kafka. */
const clusterIdVariables = ["CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"];

/**
 * Converts a variable name such as `KAFKA_LOG_RETENTION_HOURS` to a config name. One underscore becomes a dot, two become an
 * underscore, and three become a hyphen.
 */
export function configName(variable: string): string {
  const marks = ["", ".", "_", "-"];
  return variable.replace(/^(KAFKA_(CFG_)?|SLUICE_)/, "").toLowerCase().replace(
    /_{1,3}/g,
    (underscores) => marks[underscores.length]!,
  );
}

function knownName(variable: string): string | null {
  const name = configName(variable);
  // In Bitnami's image, the listeners SASL_SSL and SASL_PLAINTEXT keep their single underscore.
  return [name, name.replace(/^(listener\.name\.sasl)\.(ssl|plaintext)\./, "$1_$2.")].find((one) =>
    definitionIn(brokerTable, baseName(one)) !== undefined || isPluginStorage(one)
  ) ?? null;
}

/**
 * Converts the `KAFKA_` variables to configs. An empty variable counts as unset, as in Kafka's images. `hasListeners`
 * is true if the user's config file sets `listeners`.
 */
export function imageSettings(
  environment: Readonly<Record<string, string | undefined>>,
  hasListeners: boolean,
): ImageSettings {
  const entries: [string, string][] = [];
  const taken: string[] = [];
  const unknown: UnknownSetting[] = [];
  const ofProviders: [string, string][] = [];
  const ofBitnami: string[] = [];
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith("KAFKA_") || text === undefined || text === "") continue;
    if (clusterIdVariables.includes(variable)) continue;
    const name = knownName(variable);
    if (name !== null) {
      entries.push([name, text]);
      taken.push(variable);
    } else if (bitnamiVariable.test(variable)) ofBitnami.push(variable);
    else if (isProviderSetting(configName(variable))) {
      ofProviders.push([configName(variable), text]);
    } else if (!forTheImage.test(variable) && !serviceVariable.test(variable)) {
      unknown.push({ name: configName(variable), text, variable });
    }
  }
  // Uses CLUSTER_ID only if some `KAFKA_` config variable is set too. Otherwise CLUSTER_ID may be meant for another
  // program, because the name is so generic.
  const idVariable = clusterIdVariables.find((variable) => environment[variable]);
  if (idVariable !== undefined && (taken.length > 0 || idVariable !== "CLUSTER_ID")) {
    entries.push(["cluster.id", environment[idVariable]!]);
    taken.push(idVariable);
  }
  const isBitnami = ofBitnami.length > 0 || taken.some((variable) => variable.startsWith("KAFKA_CFG_"));
  const all = hasListeners ? entries : withListeners(entries);
  return { entries: all, taken, unknown, ofProviders, isBitnami, ofBitnami };
}

/**
 * If only `advertised.listeners` is set, derives `listeners` from it as Kafka's images do: the same ports, on all
 * interfaces.
 */
function withListeners(entries: readonly [string, string][]): readonly [string, string][] {
  const settings = new Map(entries);
  const advertised = settings.get("advertised.listeners");
  if (advertised === undefined || settings.has("listeners")) return entries;
  return [...entries, ["listeners", advertised.replace(/:\/\/(\[[^\]]*\]|[^:,]*):/g, "://0.0.0.0:")]];
}

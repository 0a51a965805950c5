/**
 * Combines the static configs of a node at startup, in this order of precedence: flags, SLUICE_ variables, the
 * variables of Kafka's images, the config file, the defaults file (SLUICE_CONFIG), and the built-in defaults. AWS
 * variables, a JAAS file and Bitnami's security variables then fill in configs that are still unset. Invalid values and
 * unknown names are reported together, each with the expected form.
 *
 * The loader does not judge security. It returns what it could not turn into configs, and the plans of the ports decide.
 */

import { UsageError } from "../../core/errors.ts";
import { propertiesText, savedText } from "../../core/text/text_file.ts";
import { awsSettings } from "./aws_variables.ts";
import { BrokerConfig, type StaticOrigin, type StaticSetting } from "../broker_config.ts";
import type { Definition } from "../definition.ts";
import { withVariables } from "./file_variables.ts";
import { parseHumanValue } from "./human_values.ts";
import { configName, imageSettings } from "./image_variables.ts";
import { readJaasFile } from "./jaas_file.ts";
import { javaProperties } from "./java_properties.ts";
import type { OtherInputs, UnknownSetting } from "./other_inputs.ts";
import { baseName, policyPrefixOf } from "../listeners/listener_prefix.ts";
import { withoutPluginStorage } from "./plugin_storage.ts";
import { parseProperties, withoutQuotes } from "./properties_file.ts";
import { nearest } from "../../core/input/suggest.ts";
import { lazily } from "../../core/work/lazily.ts";
import { brokerTable, definitionIn, sameMeaning, topicTable } from "../table.ts";
import { isSecurityConfig } from "../unsupported_inputs.ts";
import { formatValue } from "../values.ts";
import { parseYamlConfig } from "./yaml_file.ts";

/** The sources of {@link loadConfig}, all optional. */
export interface ConfigSources {
  /** Config names and values from the command line. */
  readonly flags?: Iterable<readonly [string, string]>;
  /** The process's environment: names that begin with SLUICE_, and the variables of Kafka's container images. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** The config file: YAML or Kafka's format. */
  readonly file?: ConfigFile;
  /**
   * The config file named by the variable SLUICE_CONFIG. It holds the defaults of a container image, and has lower
   * priority than `file`.
   */
  readonly defaults?: ConfigFile;
  /** Reads a file that the configuration refers to, in KAFKA_OPTS or in a variable inside the config file. */
  readonly readFile?: (path: string) => Uint8Array;
  /** Tells whether a file exists, for the places where Bitnami's image has its certificates. */
  readonly exists?: (path: string) => boolean;
}

export interface LoadedConfig {
  readonly config: BrokerConfig;
  readonly others: OtherInputs;
  /** Warnings about ignored settings. */
  readonly warnings: readonly string[];
  /** Log messages that say which files and environment variables the settings came from. */
  readonly notes: readonly string[];
}

/** Environment variables that begin with SLUICE_ but are not broker configs. */
const otherVariables =
  /^SLUICE_(BOOTSTRAP|(CLIENT_)?CONFIG|CONTEXT|DEBUG|IMAGE|(NEW_|SOURCE_)?PASSWORD|REGISTRY|STATE_DIR)$/;
/** Variables that `sluice work` sets for the command of a job. */
const jobVariables =
  /^SLUICE_(TOPIC|PARTITION|OFFSET|TIMESTAMP|KEY(_BASE64)?|TOMBSTONE|HEADER_.+|DELIVERY_COUNT|JOB_ID)$/;
/** Variables that Kubernetes sets for a service named sluice. */
const kubernetesVariable = /^SLUICE_(.+_)?(SERVICE_(HOST|PORT)|PORT)(_.+)?$/;

/** The variable that sets a config: `log.segment.bytes` is SLUICE_LOG_SEGMENT_BYTES. */
export function environmentName(configName: string): string {
  return `SLUICE_${configName.replaceAll(".", "_").toUpperCase()}`;
}

const configsByVariable = lazily(() =>
  new Map(Object.keys(brokerTable).map((name) => [environmentName(name), name]))
);

/**
 * Only the first problems get a spelling suggestion. A file with more problems is probably not a config file at all.
 */
const MAX_SUGGESTIONS = 20;

/** Configs of Kafka 3 that resemble a current one. They are not misspelled, and files and variables still have them. */
const REMOVED_FROM_KAFKA =
  /^(zookeeper\..+|control\.plane\.listener\.name|controlled\.shutdown\.retry\.backoff\.ms|log\.message\.timestamp\.difference\.max\.ms|unstable\.metadata\.versions\.enable)$/;

/** Returns the config that an unknown name is a misspelling of, or null. */
function misspelledConfig(name: string): string | null {
  const plain = name.toLowerCase().replace(/[_-]/g, ".");
  return REMOVED_FROM_KAFKA.test(plain) ? null : nearest(plain, Object.keys(brokerTable));
}

/** Returns the error for an unknown name that was meant as a config of the node; null for any other name. */
function mistakeOf(
  { name, variable }: UnknownSetting,
  { suggests }: { readonly suggests: boolean },
): string | null {
  const prefix = variable && /^(KAFKA_(CFG_)?|SLUICE_)/.exec(variable)![0];
  const spell = (config: string) => prefix ? environmentName(config).replace("SLUICE_", prefix) : config;
  const subject = variable === undefined ? name : `environment variable ${variable}`;
  const brokerDefault = definitionIn(topicTable, name)?.broker;
  // Applications have variables such as KAFKA_RETENTION_MS for the topics that they create.
  if (brokerDefault !== undefined && prefix !== "KAFKA_") {
    return `${subject} is a topic config; to set its default for all topics, use ${spell(brokerDefault)}`;
  }
  const meant = suggests && brokerDefault === undefined ? misspelledConfig(name) : null;
  return meant && `${subject}: unknown config; did you mean ${spell(meant)}?`;
}

class Layers {
  readonly settings = new Map<string, StaticSetting>();
  readonly problems: string[] = [];
  readonly warnings: string[] = [];
  /** The unknown settings of the sources that other programs may share. */
  readonly unknown: UnknownSetting[] = [];
  #advertisedByDefault: StaticSetting | undefined;

  /** Adds settings that override the existing ones. */
  add(
    origin: StaticOrigin,
    entries: Iterable<readonly [string, string]>,
    unknown: "refuse" | "collect",
  ): void {
    const added = new Map<string, StaticSetting>();
    for (const [name, text] of withoutPluginStorage(entries)) {
      const definition: Definition | undefined = definitionIn(brokerTable, baseName(name));
      if (definition === undefined) {
        if (unknown === "collect") this.unknown.push({ name, text });
        else this.problems.push(this.#mistakeOf({ name, text }) ?? `${name}: unknown config`);
        continue;
      }
      if (policyPrefixOf(name) !== null) {
        this.problems.push(
          `${name}: a topic policy is a dynamic config; set it with "sluice config set --all-brokers" or in a cluster file`,
        );
        continue;
      }
      const parsed = parseHumanValue(name, definition, text);
      if (!parsed.ok) this.problems.push(parsed.problem);
      else {
        const plain = formatValue(definition.type, parsed.value, { parsedFrom: text });
        added.set(name, { text: plain ?? "", origin });
      }
    }
    this.#removeOverriddenSynonyms(added);
    for (const [name, setting] of added) this.settings.set(name, setting);
  }

  #mistakeOf(setting: UnknownSetting): string | null {
    return mistakeOf(setting, { suggests: this.problems.length < MAX_SUGGESTIONS });
  }

  /**
   * Reports a problem for each unknown setting that was meant as a config, because the node would run with the default
   * instead, such as a shorter retention. The others may belong to other programs, and only cause warnings.
   */
  checkUnknown(): void {
    const ignored = this.config().get("security.ignored.inputs");
    const ofImages: string[] = [];
    for (const setting of this.unknown) {
      const { name, variable } = setting;
      const mistake = this.#mistakeOf(setting);
      // The plans of the ports refuse a misspelled security config, and say how to start without it.
      const isForPlans = () =>
        ignored.includes(variable ?? name) || isSecurityConfig(misspelledConfig(name) ?? "");
      if (mistake !== null && !isForPlans()) this.problems.push(mistake);
      else if (variable === undefined) this.warnings.push(`${name}: unknown config`);
      else if (variable.startsWith("KAFKA_")) ofImages.push(variable);
      else this.warnings.push(`environment variable ${variable}: unknown config`);
    }
    if (ofImages.length > 0) {
      this.warnings.push(`environment: ignored unknown configs: ${ofImages.join(", ")}`);
    }
  }

  config(): BrokerConfig {
    return new BrokerConfig(new Map(this.settings));
  }

  /** Throws {@link UsageError} with all problems so far. */
  mustBeValid(): void {
    if (this.problems.length > 0) throw new UsageError(this.problems.join("\n"));
  }

  /** Adds the settings of the defaults file (SLUICE_CONFIG), which a container image or a machine provides. */
  addDefaults(entries: Iterable<readonly [string, string]>): void {
    this.add("file", entries, "refuse");
    this.#advertisedByDefault = this.settings.get("advertised.listeners");
  }

  /** Copies `broker.id`, the older name of `node.id`, to `node.id`. Reports a problem if both are set and differ. */
  settleNodeId(): void {
    const [old, id] = ["broker.id", "node.id"].map((name) => this.settings.get(name));
    if (old === undefined || Number(old.text) < 0) return;
    if (id === undefined) this.settings.set("node.id", old);
    else if (id.text !== old.text) {
      this.problems.push(`broker.id: "${old.text}" differs from node.id "${id.text}"; set only node.id`);
    }
  }

  /**
   * Adds the configs from the AWS environment variables if tiered storage is on S3, or if mirrors may use them.
   * Configs that are already set are kept.
   */
  addAwsVariables(environment: NonNullable<ConfigSources["environment"]>): void {
    const usesAws = this.settings.get("remote.storage.url")?.text.startsWith("s3:") ||
      this.settings.get("mirror.credential.sources")?.text.includes("aws");
    if (!usesAws) return;
    const isKeySet = this.settings.has("remote.storage.access.key.id");
    const isOfKey = (name: string) => /\.(secret\.access\.key|session\.token)$/.test(name);
    const unset = awsSettings(environment)
      .filter(([name]) => !this.settings.has(name) && !(isKeySet && isOfKey(name)));
    this.add("environment", unset, "refuse");
  }

  /**
   * Reports a problem if Kafka's switch for tiered storage is on but `remote.storage.url` is missing. The node must not
   * silently run without tiered storage.
   */
  checkTieredStorage(): void {
    const name = "remote.log.storage.system.enable";
    if (this.settings.get(name)?.text !== "true" || this.settings.has("remote.storage.url")) return;
    this.problems.push(
      `${name} is true, but remote.storage.url is missing; set remote.storage.url to the location of ` +
        "the remote storage",
    );
  }

  /**
   * Removes existing settings that are synonyms of the `added` settings, so that the source with the higher priority
   * wins.
   *
   * For example, log.retention.hours on the command line must override log.retention.ms in the config file. If both
   * settings were kept, log.retention.ms would win.
   */
  #removeOverriddenSynonyms(added: ReadonlyMap<string, StaticSetting>): void {
    for (const names of sameMeaning) {
      if (!names.some((name) => added.has(name))) continue;
      for (const name of names) this.settings.delete(name);
    }
    if (added.has("node.id")) this.settings.delete("broker.id");
    if (added.has("broker.id")) this.settings.delete("node.id");
    // If another source overrides the `listeners` of the defaults file, the `advertised.listeners` of that file no
    // longer fit and are dropped.
    const advertised = this.settings.get("advertised.listeners");
    if (added.has("listeners") && advertised !== undefined && advertised === this.#advertisedByDefault) {
      this.settings.delete("advertised.listeners");
    }
  }
}

function environmentEntries(
  environment: NonNullable<ConfigSources["environment"]>,
  { unknown }: Pick<Layers, "unknown">,
) {
  const entries: [string, string][] = [];
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith("SLUICE_") || text === undefined || otherVariables.test(variable)) continue;
    const name = configsByVariable().get(variable);
    if (name !== undefined) {
      entries.push([name, text]);
    } else if (!kubernetesVariable.test(variable) && !jobVariables.test(variable)) {
      unknown.push({ name: configName(variable), text, variable });
    }
  }
  return entries;
}

/**
 * Combines all sources. Throws {@link UsageError} with one line for each invalid value and unknown name. In a
 * .properties file and in the environment, an unknown name that resembles no config only causes a warning.
 */
export async function loadConfig(sources: ConfigSources = {}): Promise<LoadedConfig> {
  const layers = new Layers();
  const notes: string[] = [];
  const { defaults, file, environment = {}, readFile, exists } = sources;
  const ofDefaults = defaults === undefined ? [] : (await readConfigFile(defaults)).entries;
  const ofFile = file && await fileEntries(file, sources);
  layers.warnings.push(...ofFile?.warnings ?? []);
  const image = imageSettings(environment, ofFile?.entries.has("listeners") === true);
  const ofEnvironment = environmentEntries(environment, layers);
  const flags = [...sources.flags ?? []];
  const all = new Map(
    [ofDefaults, ofFile?.entries ?? [], image.entries, image.ofProviders, ofEnvironment, flags]
      .flatMap((entries) => [...entries]),
  );
  const resolved = (entries: Iterable<readonly [string, string]>) => withVariables(entries, all, sources);
  layers.addDefaults(resolved(ofDefaults));
  if (ofFile !== undefined) {
    layers.add("file", resolved(ofFile.entries), ofFile.isKafkas ? "collect" : "refuse");
    notes.push(`loaded configs from ${file!.name}`);
  }
  layers.add("environment", resolved(image.entries), "refuse");
  if (image.taken.length > 0) {
    notes.push(`loaded configs from the environment variables of Kafka's images: ${image.taken.join(", ")}`);
  }
  layers.unknown.push(...image.unknown);
  layers.add("environment", resolved(ofEnvironment), "refuse");
  layers.add("flag", resolved(flags), "refuse");
  layers.checkUnknown();
  layers.settleNodeId();
  if (sources.environment !== undefined) layers.addAwsVariables(environment);
  layers.checkTieredStorage();
  layers.mustBeValid();
  const properties = javaProperties(environment);
  const jaas = readFile && readJaasFile(properties, layers.config(), readFile);
  layers.add("file", jaas?.entries ?? [], "refuse");
  layers.warnings.push(...jaas?.warnings ?? []);
  notes.push(...jaas?.notes ?? []);
  if (image.isBitnami && readFile && exists) {
    const { bitnamiSettings } = await import("./bitnami_variables.ts");
    const bitnami = bitnamiSettings(image.ofBitnami, layers.config(), { environment, readFile, exists });
    layers.add("environment", bitnami.entries, "refuse");
    layers.warnings.push(...bitnami.warnings);
  }
  layers.mustBeValid();
  const others = {
    unknown: layers.unknown,
    javaProperties: properties,
    jaasFile: jaas?.file ?? null,
  };
  return { config: layers.config(), others, warnings: layers.warnings, notes };
}

async function fileEntries(file: ConfigFile, sources: ConfigSources) {
  const { entries, isKafkas } = await readConfigFile(file);
  refuseZooKeeper(file.name, entries);
  return {
    isKafkas,
    ...isKafkas ? withoutQuotes(entries, mayHaveQuotes(sources)) : { entries, warnings: [] },
  };
}

/**
 * Returns a predicate that tells whether the quotes around a config value may be intended as part of the value. They
 * may be in two cases:
 * - The value is a password.
 * - The value is a log directory, and a data directory exists whose name includes the quotes.
 */
function mayHaveQuotes({ readFile }: ConfigSources) {
  const hasData = (directory: string) => {
    try {
      return readFile?.(`${directory.trim()}/meta.properties`) !== undefined;
    } catch {
      return false;
    }
  };
  return (name: string, value: string) =>
    /(^|\.)log\.dirs?$/.test(name)
      ? value.split(",").some(hasData)
      : definitionIn(brokerTable, baseName(name))?.type === "password";
}

/**
 * Rejects the config of a broker that kept its metadata in ZooKeeper. Without that metadata the node would start a new,
 * empty cluster.
 */
function refuseZooKeeper(file: string, entries: ReadonlyMap<string, string>): void {
  if (!entries.has("zookeeper.connect") || entries.has("process.roles")) return;
  throw new UsageError(
    `config file ${file}: zookeeper.connect is not supported, because Sluice does not use ZooKeeper; ` +
      "migrate the cluster to KRaft with Kafka 3.9 first, or remove this line for a new cluster",
  );
}

// Reads a config file in Kafka's .properties format or in YAML. It detects the format and the text encoding from the
// content. A name that ends in .properties decides only if the content is ambiguous.

/** The name and raw content of a config file. */
interface ConfigFile {
  readonly name: string;
  readonly content: Uint8Array | string;
}

/** The settings of a config file, and whether it counts as a .properties file, by its content or by its name. */
interface ConfigFileEntries {
  readonly isKafkas: boolean;
  readonly entries: ReadonlyMap<string, string>;
}

/** Matches an unindented `name=value` line, which identifies a .properties file. */
const assignment = /^[A-Za-z][\w.-]*[ \t]*=/m;
/** Matches a line that can only be YAML: a name followed by a colon and a space, or a YAML marker. */
const yamlLine = /^(---|\{|[A-Za-z"'][\w.\-"']*:([ \t]|$))/m;

/** Reads a config file. Throws {@link UsageError} with the file name when it is not a valid config file. */
async function readConfigFile({ name, content }: ConfigFile): Promise<ConfigFileEntries> {
  const isNamedKafkas = /\.properties$/i.test(name);
  const place = `config file ${name}`;
  // A single carriage return ends a line in both formats, but the YAML parser does not recognize it.
  const text = (typeof content === "string" ? content : propertiesText(place, content)).replace(
    /\r\n?/g,
    "\n",
  );
  if (assignment.test(text) || (isNamedKafkas && !yamlLine.test(text))) {
    return { isKafkas: true, entries: parseProperties(text) };
  }
  // Only .properties files may be in ISO 8859-1.
  if (typeof content !== "string") savedText(place, content);
  try {
    return { isKafkas: isNamedKafkas, entries: await parseYamlConfig(text) };
  } catch (error) {
    if (error instanceof UsageError) throw new UsageError(`${place}: ${error.message}`);
    throw error;
  }
}

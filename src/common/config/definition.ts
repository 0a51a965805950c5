/**
 * Defines the rows of the config table. Each row describes one config: its type, default and valid values. The parser,
 * DescribeConfigs, the help and the documentation are all derived from these rows.
 */

/** The types of Kafka's configs, as DescribeConfigs names them. */
export type ConfigType =
  | "boolean"
  | "string"
  | "int"
  | "short"
  | "long"
  | "double"
  | "list"
  | "class"
  | "password";

/**
 * How a broker config can be changed (KIP-226). "read-only" needs a restart. "per-broker" can be changed at run time
 * for an individual broker. "cluster-wide" can also be changed for the whole cluster. "cluster-only" can be changed only
 * for the whole cluster, because the active controller reads it.
 */
export type UpdateMode = "read-only" | "per-broker" | "cluster-wide" | "cluster-only";

/** The unit of a number; it decides which readable forms (`7d`, `10MiB`) are allowed besides plain numbers. */
export type Unit = "none" | "ms" | "seconds" | "minutes" | "hours" | "bytes";

/**
 * The ways in which a config's value is copied, from the farthest to the nearest. A mirror and a backup take it to
 * other brokers, a clone or a cluster file to another topic, and an undelete back to the same topic.
 */
export const COPY_METHODS = ["mirror", "backup", "clone", "undelete"] as const;
export type CopyMethod = typeof COPY_METHODS[number];

/** The possible types of a parsed config value. */
export type ConfigValue = boolean | number | string | readonly string[] | null;

/** The value of Java's Long.MAX_VALUE, which Kafka's table uses for "no limit". */
export const LONG_MAX = 9223372036854775807;
/** The value of Java's Integer.MAX_VALUE, which Kafka's table uses for "no limit". */
export const INT_MAX = 2147483647;
/** The value of Java's Double.MAX_VALUE, which Kafka's table uses for "no limit". */
export const DOUBLE_MAX = Number.MAX_VALUE;

/** The optional properties of a config definition. */
export interface RowOptions {
  /** The smallest number allowed. */
  readonly min?: number;
  /** The largest number allowed. */
  readonly max?: number;
  /** One extra value that is valid although it is not between `min` and `max`, such as -1 for "unchanged". */
  readonly orElse?: number;
  /** The allowed values. For a list, these are the allowed elements. */
  readonly choices?: readonly string[];
  /** Whether `choices` are case-insensitive. The parsed value keeps the case in which it was written. */
  readonly anyCase?: boolean;
  /** An additional check of the value. Returns an error message, or null. */
  readonly rule?: (value: ConfigValue) => string | null;
  /** How a broker config can be changed at runtime. Default: read-only. */
  readonly update?: UpdateMode;
  /** The unit of the value. Needed only if the config's name does not end in a unit such as `.ms`. */
  readonly unit?: Unit;
  /** Whether the config has an effect in Sluice. If not, its value is only stored and shown. */
  readonly acts?: true;
  /**
   * Marks a config that selects Java code with a role in security. `values` select behavior that Sluice has built in.
   * Any other value is refused, with the advice `instead`.
   */
  readonly builtIn?: { readonly values: readonly string[]; readonly instead: string };
  /**
   * Hides the config from the documentation, and from DescribeConfigs unless the config is set. Kafka does the same
   * with its internal configs.
   */
  readonly internal?: true;
  /** Marks a config that Sluice has but Apache Kafka does not. */
  readonly own?: true;
  /** The default that applies if the cluster has only one node. Omitted if the normal default applies there too. */
  readonly singleNode?: ConfigValue;
  /** The default on a test broker and on an ephemeral node. Omitted if the normal default applies there too. */
  readonly testBroker?: ConfigValue;
  /** How and why Sluice differs from Kafka here, in one sentence. */
  readonly differs?: string;
  /** Kafka's default, as text. Omitted if Kafka and Sluice have the same default. Null if Kafka has no default. */
  readonly kafkaDefault?: string | null;
  /**
   * The farthest of the {@link COPY_METHODS} that copies the value; all nearer ones copy it too. The default is
   * "mirror". "none" is for the state of a running operation, which tools set and remove.
   */
  readonly copiedBy?: CopyMethod | "none";
  /** For a topic or group config: the name of the broker config whose value is used as the default. */
  readonly broker?: string;
}

/** One row of the table. `Value` is the type of the parsed value; it is used only for type checking. */
export interface Definition<Value extends ConfigValue = ConfigValue> extends RowOptions {
  readonly type: ConfigType;
  /** The description of the config, in one sentence. */
  readonly doc: string;
  /** The default value. */
  readonly fallback: Value;
}

/** Extracts the TypeScript type of a config's value from the config's definition. */
export type ValueOf<Row> = Row extends Definition<infer Value> ? Value : never;

type Widened<Value, Wide> = Value extends null ? Wide | null : Wide;

function row<Value extends ConfigValue>(
  type: ConfigType,
  doc: string,
  fallback: Value,
  options: RowOptions,
): Definition<Value> {
  return { type, doc, fallback, ...options };
}

export function boolean(doc: string, fallback: boolean, options: RowOptions = {}): Definition<boolean> {
  return row("boolean", doc, fallback, options);
}

/** Defines a 32-bit integer config. */
export function int<Value extends number | null>(
  doc: string,
  fallback: Value,
  options: RowOptions = {},
): Definition<Widened<Value, number>> {
  return row<Widened<Value, number>>("int", doc, fallback as Widened<Value, number>, options);
}

/** Defines a 16-bit integer config. */
export function short(doc: string, fallback: number, options: RowOptions = {}): Definition<number> {
  return row("short", doc, fallback, options);
}

/** A 64-bit integer config. Values above 2^53 are rounded, which is harmless because they always mean "no limit". */
export function long<Value extends number | null>(
  doc: string,
  fallback: Value,
  options: RowOptions = {},
): Definition<Widened<Value, number>> {
  return row<Widened<Value, number>>("long", doc, fallback as Widened<Value, number>, options);
}

export function double(doc: string, fallback: number, options: RowOptions = {}): Definition<number> {
  return row("double", doc, fallback, options);
}

export function text<Value extends string | null>(
  doc: string,
  fallback: Value,
  options: RowOptions = {},
): Definition<Widened<Value, string>> {
  return row<Widened<Value, string>>("string", doc, fallback as Widened<Value, string>, options);
}

/** Defines a string config with a fixed set of allowed values. */
export function choice<const Choice extends string>(
  doc: string,
  fallback: Choice,
  options: RowOptions & { readonly choices: readonly Choice[] },
): Definition<Choice> {
  return row<Choice>("string", doc, fallback, options);
}

/** Defines a config whose value is a comma-separated list. */
export function list<Value extends readonly string[] | null>(
  doc: string,
  fallback: Value,
  options: RowOptions = {},
): Definition<Widened<Value, readonly string[]>> {
  return row<Widened<Value, readonly string[]>>(
    "list",
    doc,
    fallback as Widened<Value, readonly string[]>,
    options,
  );
}

/** Defines a config that names a Java class. Sluice stores and shows the value, but never runs the class. */
export function javaClass(
  doc: string,
  fallback: string | null,
  options: RowOptions = {},
): Definition<string | null> {
  return row("class", doc, fallback, options);
}

/**
 * Defines a config that names a Java class with a role in security. `classes` are those of Kafka's package
 * `common.security` whose behavior Sluice has built in. The first of them is the default if `hasDefault` is set.
 */
export function securityClass(
  doc: string,
  { classes = [], hasDefault = false, instead, ...options }: RowOptions & {
    readonly classes?: readonly string[];
    readonly hasDefault?: boolean;
    readonly instead: string;
  },
): Definition<string | null> {
  const values = classes.map((name) => `org.apache.kafka.common.security.${name}`);
  return javaClass(doc, hasDefault ? values[0]! : null, { ...options, builtIn: { values, instead } });
}

/** Defines a sensitive config, whose value is never shown. */
export function secret(doc: string, options: RowOptions = {}): Definition<string | null> {
  return row<string | null>("password", doc, null, options);
}

/**
 * The unit of a numeric config. It comes from the config's row, or else from the suffix of the name, following Kafka's
 * naming convention.
 */
export function unitOf(name: string, definition: RowOptions): Unit {
  if (definition.unit !== undefined) return definition.unit;
  const last = name.slice(name.lastIndexOf(".") + 1);
  return last === "ms" || last === "seconds" || last === "minutes" || last === "hours" || last === "bytes"
    ? last
    : "none";
}

/** The inputs of a node that are not configs. The plans of its ports decide whether it may start without them. */

/** The system property that names a JAAS file. */
export const JAAS_FILE_PROPERTY = "java.security.auth.login.config";

/** A setting whose name is not that of a config. */
export interface UnknownSetting {
  /** The name in the form of a config name. */
  readonly name: string;
  readonly text: string;
  /** The environment variable, if the setting is not in a file. */
  readonly variable?: string;
}

export interface JaasFile {
  readonly path: string;
  /** Why the file cannot be used; null if its entries have become configs. */
  readonly problem: string | null;
  /** The login modules in the section of each SASL listener, by lower-case listener name. */
  readonly modules: ReadonlyMap<string, readonly string[]>;
}

export interface OtherInputs {
  readonly unknown: readonly UnknownSetting[];
  /** The system properties that Kafka's start script would give to the JVM. */
  readonly javaProperties: ReadonlyMap<string, string>;
  readonly jaasFile: JaasFile | null;
}

export const NO_OTHER_INPUTS: OtherInputs = { unknown: [], javaProperties: new Map(), jaasFile: null };

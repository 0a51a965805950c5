/** Reads the Java system properties in the variables that Kafka's start script passes to the JVM. */

/** In the order of the command line, where the last value of a property wins. */
const VARIABLES = ["KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_OPTS", "EXTRA_ARGS"];
/** Every JVM reads these. Many machines set a trust store there for other programs, so only revocation counts. */
const VARIABLES_OF_ALL_JVMS = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"];
export const REVOCATION_PROPERTY =
  /^(com\.sun\.net\.ssl\.checkRevocation|com\.sun\.security\.(enableCRLDP|crl\.|ocsp\.)|ocsp\.)/;
const PROPERTY = /(?:^|\s)["']?-D([^\s="']+)(?:=(=?)(?:"([^"]*)"|'([^']*)'|([^\s"']*)))?/g;

/** Returns the value of each `-Dname=value` option by name. */
export function javaProperties(
  environment: Readonly<Record<string, string | undefined>>,
): Map<string, string> {
  const propertiesIn = (variables: readonly string[]) =>
    Array.from(
      variables.map((variable) => environment[variable] ?? "").join(" ").matchAll(PROPERTY),
      ([, name, ...parts]) => [name!, parts.join("")] as const,
    );
  return new Map([
    ...propertiesIn(VARIABLES_OF_ALL_JVMS).filter(([name]) => REVOCATION_PROPERTY.test(name)),
    ...propertiesIn(VARIABLES),
  ]);
}

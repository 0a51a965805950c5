/** Reads the Java system properties in the variables that Kafka's start script passes to the JVM. */

/** In the order of the command line, where the last value of a property wins. */
const VARIABLES = ["KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_OPTS"];
const PROPERTY = /(?:^|\s)["']?-D([^\s="']+)(?:=(=?)(?:"([^"]*)"|'([^']*)'|([^\s"']*)))?/g;

/** Returns the value of each `-Dname=value` option by name. */
export function javaProperties(
  environment: Readonly<Record<string, string | undefined>>,
): Map<string, string> {
  const options = VARIABLES.map((variable) => environment[variable] ?? "").join(" ");
  return new Map(
    Array.from(options.matchAll(PROPERTY), ([, name, ...parts]) => [name!, parts.join("")] as const),
  );
}

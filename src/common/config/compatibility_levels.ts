/**
 * The compatibility levels for new versions of a schema, with the names of Confluent's registry. They are apart from the
 * table of configs to keep that out of the dashboard's bundle.
 */

export const COMPATIBILITY_LEVELS = [
  "NONE",
  "BACKWARD",
  "BACKWARD_TRANSITIVE",
  "FORWARD",
  "FORWARD_TRANSITIVE",
  "FULL",
  "FULL_TRANSITIVE",
] as const;

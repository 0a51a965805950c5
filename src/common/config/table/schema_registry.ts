/** The broker configs for the schema registry. */

import { COMPATIBILITY_LEVELS } from "../compatibility_levels.ts";
import { boolean, choice, list, long, short } from "../definition.ts";

export const schemaRegistryConfigs = {
  "schema.registry.listeners": list(
    "The addresses of the schema registry besides the HTTP port, such as http://0.0.0.0:8081; https needs http.tls.",
    [],
    { acts: true, own: true },
  ),
  "schema.registry.compatibility.level": choice(
    "The default compatibility level of subjects, unless a global level is set in the registry.",
    "BACKWARD",
    { choices: COMPATIBILITY_LEVELS, anyCase: true, acts: true, own: true },
  ),
  "schema.providers.avro.validate.defaults": boolean(
    "Whether a new Avro schema is rejected when a field's default value is not of its type.",
    false,
    { acts: true, own: true },
  ),
  "schema.registry.max.bytes": long(
    "The total size of all versions of all subjects, above which the registry refuses new ones.",
    134_217_728,
    { min: 1, acts: true, own: true },
  ),
  "schema.job.max.ms": long(
    "The CPU time limit for a schema job: parsing or comparing a schema, or validating, decoding or " +
      "encoding one record.",
    5_000,
    { min: 100, acts: true, own: true },
  ),
  "schema.job.max.memory.bytes": long(
    "The memory limit of a schema job in its helper process.",
    268_435_456,
    { min: 33_554_432, acts: true, own: true },
  ),
  "schema.registry.topic.replication.factor": short(
    "How many replicas the topic _schemas is created with.",
    3,
    {
      min: 1,
      acts: true,
      own: true,
      differs: "Capped at the number of live brokers, and raised as brokers join.",
    },
  ),
} as const;

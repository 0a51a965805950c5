/**
 * Topic configs that make the broker check the schemas of records. Confluent's server and Redpanda use different names
 * for these configs, but the meaning is the same.
 */

import { boolean, choice } from "../definition.ts";

/** The naming strategies for the subject of a schema, as Confluent's serializers call them. */
const SUBJECT_NAME_STRATEGIES = [
  "TopicNameStrategy",
  "RecordNameStrategy",
  "TopicRecordNameStrategy",
] as const;
export type SubjectNameStrategy = (typeof SUBJECT_NAME_STRATEGIES)[number];

/** The Java class names of the subject name strategies. Confluent's server uses these names in its configs. */
const classNames = SUBJECT_NAME_STRATEGIES.map((name) =>
  `io.confluent.kafka.serializers.subject.${name}` as const
);

function validation(part: "key" | "value") {
  return boolean(
    `Whether a record is rejected if its ${part} does not refer to a schema registered for it.`,
    false,
    { acts: true, own: true },
  );
}

function strategy<const Name extends string>(part: "key" | "value", choices: readonly Name[]) {
  return choice<Name>(
    `The subject under which the schema of a ${part} must be registered: TOPIC-${part}, the record's ` +
      "name, or TOPIC-NAME.",
    choices[0]!,
    { choices, acts: true, own: true },
  );
}

export const recordSchemaConfigs = {
  "confluent.key.schema.validation": validation("key"),
  "confluent.key.subject.name.strategy": strategy("key", classNames),
  "confluent.value.schema.validation": validation("value"),
  "confluent.value.subject.name.strategy": strategy("value", classNames),
  "redpanda.key.schema.id.validation": validation("key"),
  "redpanda.key.subject.name.strategy": strategy("key", SUBJECT_NAME_STRATEGIES),
  "redpanda.value.schema.id.validation": validation("value"),
  "redpanda.value.subject.name.strategy": strategy("value", SUBJECT_NAME_STRATEGIES),
  "schema.data.validation": boolean(
    "Whether keys and values that must refer to a schema are also validated against it.",
    false,
    { acts: true, own: true },
  ),
} as const;

/** The schema rules of a topic. */

import type { SubjectNameStrategy } from "../../../common/config/table/record_schemas.ts";
import type { TopicConfig } from "../../../common/config/table.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";

/** A part of each record (key or value) that must refer to a registered schema. */
export interface PartRule {
  readonly part: RecordPart;
  readonly strategy: SubjectNameStrategy;
}

export interface SchemaRules {
  readonly parts: readonly PartRule[];
  /** Whether keys and values are also validated against their schemas. */
  readonly isDataChecked: boolean;
}

/** Reads the schema validation rules from a topic's configs. Returns null if the topic does not validate schemas. */
export function schemaRulesOf(config: TopicConfig): SchemaRules | null {
  const parts: PartRule[] = [];
  if (config["confluent.key.schema.validation"] || config["redpanda.key.schema.id.validation"]) {
    const names = [
      config["confluent.key.subject.name.strategy"],
      config["redpanda.key.subject.name.strategy"],
    ];
    parts.push({ part: "key", strategy: strategyOf(names) });
  }
  if (config["confluent.value.schema.validation"] || config["redpanda.value.schema.id.validation"]) {
    const names = [
      config["confluent.value.subject.name.strategy"],
      config["redpanda.value.subject.name.strategy"],
    ];
    parts.push({ part: "value", strategy: strategyOf(names) });
  }
  return parts.length === 0 ? null : { parts, isDataChecked: config["schema.data.validation"] };
}

/**
 * Returns the subject name strategy. `names` holds the values of two equivalent configs, Confluent's and Redpanda's.
 * The first value other than `TopicNameStrategy` wins. The default is `TopicNameStrategy`.
 */
function strategyOf(names: readonly string[]): SubjectNameStrategy {
  const chosen = names.map((name) => name.slice(name.lastIndexOf(".") + 1) as SubjectNameStrategy);
  return chosen.find((one) => one !== "TopicNameStrategy") ?? "TopicNameStrategy";
}

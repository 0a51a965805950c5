/** Human-readable explanations of the JSON Schema compatibility rules. */

/** The description of each rule, keyed by the suffix of the rule's name. The first match wins. */
const DESCRIPTIONS: readonly (readonly [end: string, description: string])[] = [
  ["ADDED_TO_OPEN_CONTENT_MODEL", "the writer schema allows any value, but the reader schema restricts it"],
  [
    "ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    "the reader schema does not allow the additional properties or items that the writer schema allows",
  ],
  [
    "ADDED_TO_UNOPEN_CONTENT_MODEL",
    "the reader schema requires a property without a default, which the writer schema does not have",
  ],
  [
    "REMOVED_FROM_CLOSED_CONTENT_MODEL",
    "the reader schema forbids a property or item that the writer schema allows",
  ],
  [
    "REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    "the writer schema allows properties or items that the reader schema does not allow as additional ones",
  ],
  [
    "REQUIRED_ATTRIBUTE_ADDED",
    "the reader schema requires a property without a default, which the writer schema does not require",
  ],
  ["SUBSCHEMAS_CHANGED", "the reader schema does not allow all that the writer schema allows"],
  ["TYPE_CHANGED", "the reader schema has a different type than the writer schema"],
  ["TYPE_EXTENDED", "the reader schema has more conditions than the writer schema"],
  ["ARRAY_EXTENDED", "the reader schema requires more dependent properties than the writer schema"],
  ["SUM_TYPE_NARROWED", "the reader schema has fewer alternatives than the writer schema"],
  ["TYPE_NARROWED", "the reader schema allows only integers, and the writer schema all numbers"],
  ["_ADDED", "the reader schema has a limit that the writer schema does not have"],
  ["_INCREASED", "the reader schema has a larger value than the writer schema"],
  ["_EXPANDED", "the reader schema has a larger value than the writer schema"],
  ["_DECREASED", "the reader schema has a smaller value than the writer schema"],
  ["_CHANGED", "the reader schema has a different value than the writer schema"],
  ["", "the reader schema allows less than the writer schema"],
];

/** Returns a sentence that explains the violation of `rule` at `path`. */
export function describe(rule: string, path: string): string {
  const [, description] = DESCRIPTIONS.find(([end]) => rule.endsWith(end))!;
  return `At '${path}' ${description}`;
}

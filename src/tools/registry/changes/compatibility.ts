/**
 * Checks a schema against the existing versions, by the compatibility level of its subject.
 *
 * A transitive level checks all versions, newest first, and reports the first incompatible one. The other levels check
 * only the newest version that can be parsed.
 */

import { COMPATIBILITY_LEVELS } from "../../../common/config/compatibility_levels.ts";
import type { SandboxedSchema } from "../sandbox/sandboxed_schema.ts";
import { refusing } from "../parsed.ts";
import type { Metadata, RegistryConfig, StoredSchema } from "../records.ts";
import type { Basis } from "../registry.ts";

export type Level = (typeof COMPATIBILITY_LEVELS)[number];

/** Parses the name of a compatibility level, ignoring case. Returns null for an unknown name. */
export function levelOf(name: string): Level | null {
  const level = name.toUpperCase() as Level;
  return COMPATIBILITY_LEVELS.includes(level) ? level : null;
}

/** A new schema to check for compatibility, with its subject and optional metadata. */
export interface Candidate extends Pick<StoredSchema, "subject" | "metadata"> {
  readonly parsed: SandboxedSchema;
}

/**
 * Returns the reasons why `candidate` is incompatible with `versions` (oldest first), or an empty list if it is
 * compatible. The messages match those of Confluent's registry.
 */
export async function incompatibilities(
  candidate: Candidate,
  versions: readonly StoredSchema[],
  basis: Basis,
): Promise<string[]> {
  const config = basis.state.configFor(candidate.subject);
  const conflicts = config?.validateFields === true ? await reservedFields(candidate, versions.at(-1)) : [];
  if (conflicts.length > 0) return conflicts;
  const level = levelOf(config?.compatibilityLevel ?? basis.defaultLevel) ?? "BACKWARD";
  if (level === "NONE") return [];
  const comparable = inGroup(candidate, versions, config);
  for (const version of comparable.toReversed()) {
    const isLenient = config?.compatibilityPolicy?.toUpperCase() === "LENIENT";
    const settings = `{validateFields: '${config?.validateFields ?? false}', compatibility: '${level}'}`;
    if (version.schemaType !== candidate.parsed.source.type) {
      return ["Incompatible because of different schema type", settings];
    }
    const old = basis.schemas.stored(version, basis.state);
    const reason = await old.whyUnusable();
    if (reason !== null) {
      // A version that was imported from another registry may be impossible to parse. It is skipped, because otherwise
      // every new version of the subject would fail the check.
      basis.logger.warn("skipped a schema version in a compatibility check, because it cannot be parsed", {
        subject: version.subject,
        version: version.version,
        reason,
      });
      continue;
    }
    const messages = await refusing(differences(candidate.parsed, old, { level, isLenient }));
    if (messages.length === 0 && !level.endsWith("_TRANSITIVE")) break;
    if (messages.length === 0) continue;
    return [
      ...messages,
      `{oldSchemaVersion: ${version.version}}`,
      `{oldSchema: '${version.schema}'}`,
      settings,
    ];
  }
  return [];
}

/** The metadata property with the comma-separated names of fields that may not be used. */
const RESERVED = "confluent:reserved";

/**
 * Implements `validateFields`. Reports two kinds of violation:
 * - a field of the new schema has a reserved name
 * - the previous version reserves a name that the new schema does not reserve
 */
async function reservedFields(
  { parsed, metadata }: Candidate,
  previous: StoredSchema | undefined,
): Promise<string[]> {
  const fieldNames = new Set((await parsed.facts()).fieldNames);
  const reservedBy = (of: Metadata | null | undefined) =>
    (of?.properties?.[RESERVED] ?? "").split(",").map((name) => name.trim()).filter((name) => name !== "");
  const reserved = reservedBy(metadata);
  return [
    ...reservedBy(previous?.metadata).filter((name) => !reserved.includes(name)).map((name) =>
      `{errorType:'RESERVED_FIELD_REMOVED', description:'The name ${name} was reserved in the old schema and is not in the new schema'}`
    ),
    ...reserved.filter((name) => fieldNames.has(name)).map((name) =>
      `{errorType:'FIELD_CONFLICTS_WITH_RESERVED_FIELD', description:'The new schema has a field ${name}, whose name is reserved'}`
    ),
  ];
}

/**
 * Returns the versions in the same compatibility group as the candidate schema. A group consists of the versions that
 * have the same value in one configured metadata property. Returns all versions if no such property is configured.
 */
function inGroup(
  { metadata }: Candidate,
  versions: readonly StoredSchema[],
  config: RegistryConfig | null,
): readonly StoredSchema[] {
  const group = config?.compatibilityGroup;
  if (group === undefined) return versions;
  const value = metadata?.properties?.[group];
  return versions.filter((one) => one.metadata?.properties?.[group] === value);
}

async function differences(
  schema: SandboxedSchema,
  old: SandboxedSchema,
  { level, isLenient }: { readonly level: Level; readonly isLenient: boolean },
): Promise<string[]> {
  return [
    ...(level.startsWith("BACKWARD")
      ? []
      : await incompatibilityMessages(old, schema, { names: ["old", "new"], isLenient })),
    ...(level.startsWith("FORWARD")
      ? []
      : await incompatibilityMessages(schema, old, { names: ["new", "old"], isLenient })),
  ];
}

/**
 * Matches the JSON Schema incompatibilities that the LENIENT policy ignores: those caused by adding or removing
 * properties.
 */
const LENIENT =
  /^(?:(?:ADDITIONAL|UNEVALUATED)_PROPERTIES_(?:NARROWED|REMOVED)|PROPERTY_(?:ADDED_TO_OPEN|(?:ADDED|REMOVED)_NOT_COVERED_BY_PARTIALLY_OPEN)_CONTENT_MODEL)$/;

/**
 * Returns the incompatibilities between `reader` and `writer` as messages. Clients parse these messages, so the format
 * must not change: the two schemas are called "new" and "old", and `errorType` holds the rule name in quotes.
 */
async function incompatibilityMessages(
  reader: SandboxedSchema,
  writer: SandboxedSchema,
  { names, isLenient }: {
    readonly names: readonly [reader: string, writer: string];
    readonly isLenient: boolean;
  },
): Promise<string[]> {
  const found = (await reader.incompatibilitiesWith(writer)).filter(({ rule }) =>
    !isLenient || !LENIENT.test(rule)
  );
  return found.map(({ rule, path, field, description, info }) => {
    const text = description
      .replace(/(?<=[Tt]he )reader(?= schema)/g, names[0])
      .replace(/(?<=[Tt]he )writer(?= schema)/g, names[1]) + (field === undefined ? "" : ` (field ${field})`);
    return reader.source.type === "AVRO"
      ? `{errorType:'${rule}', description:'${text}', additionalInfo:'${info ?? path}'}`
      : `{errorType:"${rule}", description:"${text}"}`;
  });
}

/**
 * Decides on the registration of a schema: finds an equal version, or else checks the mode and compatibility and
 * assigns a version and an id. Import mode skips the compatibility check. The result lists the records for `_schemas`;
 * `Registry.change` writes them.
 */

import { refusals } from "../errors.ts";
import { refusing } from "../parsed.ts";
import type { RegistryRecord, StoredSchema } from "../records.ts";
import type { Basis, Decision } from "../registry.ts";
import type { TagEdit } from "../sandbox/job_runner.ts";
import { type Content, type RegistryState, sizeOf } from "../state.ts";
import { contextOf, DEFAULT_CONTEXT } from "../subjects.ts";
import { incompatibilities } from "./compatibility.ts";
import { checkRules, contractOf } from "./data_contract.ts";
import { canonical, checkFlaws, findRegistered, findSame, findVerbatim, type SentSchema } from "./sent.ts";

/** A record has 32 bits for its schema id. */
const MAX_ID = 2 ** 31 - 1;
const IMPORTING: readonly string[] = ["IMPORT", "FORWARD"];

/** Throws if the subject is in read-only mode. */
export function checkWritable(subject: string, basis: Basis): void {
  if (!basis.state.modeFor(subject).startsWith("READONLY")) return;
  throw refusals.notPermitted(`Subject ${subject} in context ${contextOf(subject)} is in read-only mode`);
}

/** The result of registering a schema: the new or existing version that matches it. */
export interface Registration {
  readonly version: StoredSchema;
  /**
   * Whether the response must contain the whole stored version, because it may differ from what the client sent. True
   * if the client sent no schema text, or if the version has metadata or rules. Always false in import mode, and if the
   * request matches a version without inheriting metadata or rules.
   */
  readonly isCompleted: boolean;
}

/** Adds a schema to the versions of its subject, unless it is already one of them. */
export async function register(request: SentSchema, basis: Basis): Promise<Decision<Registration>> {
  const { state } = basis;
  const { subject } = request;
  const mode = state.modeFor(subject);
  const isImport = mode === "IMPORT";
  const versions = state.versions(subject, "without");
  const previous = versions.at(-1);
  checkRules(request.ruleSet);
  const untagged = withInheritedText(request, isImport ? undefined : previous);
  const sent = request.tagging === undefined ? untagged : await withTags(untagged, previous, basis);
  const config = state.configFor(subject);
  const hasConfiguredContract = config !== null &&
    Object.keys(config).some((name) => /^(default|override)/.test(name));
  const wanted = sent.version !== null && sent.version > 0 ? sent.version : null;
  const comparable = comparableTo(sent.version, versions, isImport);
  const fits = (one: StoredSchema | undefined): one is StoredSchema =>
    one !== undefined && (sent.id === null || sent.id === one.id);
  const verbatim = hasConfiguredContract ? undefined : await findVerbatim(sent, comparable, basis);
  if (fits(verbatim)) return { records: [], result: { version: verbatim, isCompleted: false } };
  const found = await canonical(sent, basis, sent.id === null ? "without" : "with");
  const { parsed, text } = found;
  const existing = hasConfiguredContract ? undefined : await findSame(found, comparable, basis);
  if (fits(existing)) return { records: [], result: { version: existing, isCompleted: false } };
  checkWritable(subject, basis);
  checkMode(sent, mode);
  const nextVersion = (state.versions(subject).at(-1)?.version ?? 0) + 1;
  const version = wanted ?? nextVersion;
  const coming = { number: nextVersion, isAsked: sent.version !== null };
  const contract = isImport ? sent : contractOf(sent, previous, config, coming);
  const schema = { ...text, metadata: contract.metadata, ruleSet: contract.ruleSet };
  const isCompleted = !isImport &&
    (request.schema.trim() === "" || contract.metadata !== null || contract.ruleSet !== null);
  const same = findRegistered(schema, comparable);
  if (fits(same)) return { records: [], result: { version: same, isCompleted } };
  checkFlaws(found, basis);
  if (!isImport) {
    const messages = await incompatibilities({ ...schema, parsed }, versions, basis);
    if (messages.length > 0) throw refusals.incompatible(subject, messages);
    if (version !== nextVersion) {
      throw refusals.invalidSchema("Version is not one more than previous version");
    }
  }
  const { records, result } = recordsForNewVersion(schema, { version, id: idFor(schema, basis) }, basis);
  return { records, result: { version: result, isCompleted } };
}

/**
 * Returns the versions to search when checking whether a schema is already registered. The result depends on the
 * `version` in the request:
 *
 * - If it is null, all versions.
 * - If it is -1, the newest version.
 * - If it is any other number, that version in import mode, and no version in other modes.
 */
function comparableTo(
  version: number | null,
  versions: readonly StoredSchema[],
  isImport: boolean,
): readonly StoredSchema[] {
  if (version === null) return versions;
  if (version < 0) return versions.slice(-1);
  return isImport ? versions.filter((one) => one.version === version) : [];
}

/** Fills in an empty schema text from the previous version. This lets a client change only the metadata or rules. */
function withInheritedText(sent: SentSchema, previous: StoredSchema | undefined): SentSchema {
  if (sent.schema.trim() !== "") return sent;
  if (previous === undefined) throw refusals.invalidSchema("Empty schema");
  const { schema, schemaType, references } = previous;
  return { ...sent, schema, schemaType, references };
}

/**
 * Checks the request against the subject's mode: a schema with an id requires the mode IMPORT or FORWARD, and a schema
 * without an id requires read-write mode.
 */
function checkMode({ subject, id }: SentSchema, mode: string): void {
  const wanted = id === null ? mode === "READWRITE" : IMPORTING.includes(mode);
  if (wanted) return;
  const name = id === null ? "read-write" : "import";
  throw refusals.notPermitted(`Subject ${subject} in context ${contextOf(subject)} is not in ${name} mode`);
}

/**
 * Returns the id for a schema, in this order of preference: the id that the client sent, the id of an identical schema
 * in the same context, or the next free id. Throws if the client's id belongs to a different schema, or if a mirror
 * may need the next free id.
 */
function idFor(schema: SentSchema, { state, mirror }: Basis): number {
  const context = contextOf(schema.subject);
  if (schema.id === null) {
    const known = state.idOf(schema, context) ?? null;
    if (known !== null || !mirror) return known ?? nextId(state, context);
    throw refusals.notPermitted(
      `Mirror "${mirror}" copies the schema ids of its source, which may assign the next id to another schema; ` +
        "register the schema at the source, or promote the mirror first",
    );
  }
  const [other] = state.byId(schema.id, context);
  const meaningOf = ({ schemaType, schema, references }: Content) =>
    JSON.stringify([
      schemaType,
      schema,
      references.map(({ name, subject, version }) => [name, subject, version]),
    ]);
  if (other !== undefined && meaningOf(other) !== meaningOf(schema)) {
    throw refusals.notPermitted(
      `Overwrite new schema with id ${schema.id} in context ${context} is not permitted.`,
    );
  }
  return schema.id;
}

function nextId(state: RegistryState, context: string): number {
  const id = state.maxId(context) + 1;
  if (id <= MAX_ID) return id;
  throw refusals.notPermitted(
    `Context ${context} has used the highest schema id, ${MAX_ID}; import the schema with a free id, or use another context`,
  );
}

/**
 * Beyond the limit, the registry's size plus the author's part of it may reach twice the limit, so each user leaves
 * room for the next. Versions do not record their author, so a user holds the subjects that the user may change.
 */
function hasRoomFor(bytes: number, { state, maxBytes, author }: Basis): boolean {
  const total = state.sizeBytes + bytes;
  if (total <= maxBytes) return true;
  let own = bytes;
  for (const [topic, size] of state.bytesByTopic) if (author?.owns(topic) ?? true) own += size;
  return total + own <= 2 * maxBytes;
}

function recordsForNewVersion(
  { subject, schemaType, references, metadata, ruleSet, schema }: SentSchema,
  place: Pick<StoredSchema, "id" | "version">,
  basis: Basis,
): Decision<StoredSchema> {
  const { state, maxBytes } = basis;
  const value = { subject, ...place, schemaType, references, metadata, ruleSet, schema, deleted: false };
  if (!hasRoomFor(sizeOf(value), basis)) throw refusals.full(state.sizeBytes, maxBytes);
  const context = contextOf(subject);
  const isNew = context !== DEFAULT_CONTEXT && !state.contexts.includes(context);
  const replaced = state.version(subject, place.version, "with");
  const records: RegistryRecord[] = [
    ...(isNew ? [{ type: "CONTEXT", context, value: {} } as const] : []),
    { type: "SCHEMA", subject, version: place.version, value },
    ...replacedBy(value, state).map(({ version }) =>
      ({ type: "SCHEMA", subject, version, value: null }) as const
    ),
    ...(replaced === undefined || replaced.id === place.id ? [] : [state.usedIds]),
  ];
  return { records, result: value };
}

/**
 * Returns the old versions that can be removed because this new version replaces them. They are the subject's earlier,
 * soft-deleted versions with the same schema id. A version is left out if another schema refers to it.
 */
function replacedBy({ subject, version, id }: StoredSchema, state: RegistryState): readonly StoredSchema[] {
  return state.versions(subject, "only").filter((one) =>
    one.id === id && one.version < version && state.referrers(subject, one.version, "with").length === 0
  );
}

// Changes the tags on the records and fields of schemas.

export interface TagChanges extends Omit<TagEdit, "inherited"> {
  /** Whether the schema also gets the tags of the previous version. */
  readonly areInherited: boolean;
}

/**
 * Applies the requested tags to a schema. Throws `RegistryError` if they name records or fields that the schema lacks.
 */
async function withTags(
  sent: SentSchema,
  previous: StoredSchema | undefined,
  basis: Basis,
): Promise<SentSchema> {
  const { toAdd, toRemove, areInherited } = sent.tagging!;
  const { parsed } = await canonical(sent, basis, "without");
  const hasFormer = areInherited && previous?.schemaType === sent.schemaType;
  const inherited = hasFormer ? await refusing(basis.schemas.stored(previous, basis.state).tags()) : [];
  const schema = await refusing(parsed.withTags({ toAdd, toRemove, inherited }));
  // If the request changes tags but has no version number, `version` is set to -1. For -1, the registry assigns the
  // next free number and writes that number into the schema's metadata.
  return { ...sent, schema, version: sent.version ?? (toAdd.length + toRemove.length > 0 ? -1 : null) };
}

/**
 * Parses and validates a schema that a client has sent to the registry, computes the text to store, and finds the
 * registered versions that equal it.
 */

import type { Candidate } from "./compatibility.ts";
import { contractOf, isSameButForNumber, isSameContract } from "./data_contract.ts";
import { refusals } from "../errors.ts";
import type { SandboxedSchema } from "../sandbox/sandboxed_schema.ts";
import type { SchemaFacts } from "../sandbox/messages.ts";
import { refusing, unusable } from "../parsed.ts";
import type { SchemaReference, StoredSchema } from "../records.ts";
import type { Basis } from "../registry.ts";
import { contextOf, subjectSeenFrom } from "../subjects.ts";
import type { TagChanges } from "./register.ts";

/** The maximum length of a schema's text. A longer text would not fit in a Kafka record. */
const MAX_SCHEMA_LENGTH = 1_048_576;

/** A schema as a client sent it in a request. */
export interface SentSchema extends Omit<StoredSchema, "id" | "version" | "deleted"> {
  /** The schema id that the client specifies in import mode; null otherwise. */
  readonly id: number | null;
  /**
   * The version number that the client requests. Two values have special meanings:
   * - null: any existing version with the same schema is reused.
   * - -1: the newest version is reused if it has the same schema. Otherwise a new version is created.
   */
  readonly version: number | null;
  /** Whether to normalize the schema's text. */
  readonly normalize: boolean;
  /** Requested changes to the tags in the schema's text. */
  readonly tagging?: TagChanges;
}

/** Builds a `SentSchema` without references, metadata or options. */
export function plainSchema(given: Pick<SentSchema, "subject" | "schema" | "schemaType">): SentSchema {
  return {
    ...given,
    references: [],
    metadata: null,
    ruleSet: null,
    id: null,
    version: null,
    normalize: false,
  };
}

/**
 * Finds the version whose text is identical to the client's text. This avoids parsing for most requests. It also finds
 * imported versions that cannot be parsed. If normalization is requested, only such an unparsable version is returned.
 */
export async function findVerbatim(
  sent: SentSchema,
  versions: readonly StoredSchema[],
  basis: Basis,
): Promise<StoredSchema | undefined> {
  const found = find(sent, versions);
  if (found === undefined || !mustNormalize(sent, basis)) return found;
  return await basis.schemas.stored(found, basis.state).whyUnusable() === null ? undefined : found;
}

function mustNormalize({ normalize, subject }: SentSchema, { state }: Basis): boolean {
  return normalize || state.configFor(subject)?.normalize === true;
}

/** Finds the version of the subject that has the schema `sent`. Returns undefined if there is none. */
export async function lookUp(
  sent: SentSchema,
  basis: Basis,
  deleted: "with" | "without",
): Promise<StoredSchema | undefined> {
  if (sent.schema.trim() === "") return undefined;
  const { state } = basis;
  const versions = state.versions(sent.subject, deleted);
  const previous = state.version(sent.subject, "latest");
  const contract = contractOf(sent, previous, state.configFor(sent.subject), null);
  // The request and the version must either both have a rule set or both lack one. An empty rule set counts as a rule
  // set.
  const alike = versions.filter(({ ruleSet }) => (ruleSet === null) === (sent.ruleSet === null));
  const verbatim = await findVerbatim(sent, alike, basis);
  if (verbatim !== undefined) return verbatim;
  const found = await canonical(sent, basis, "with");
  return await findSame(found, alike, basis) ?? find({ ...found.text, ...contract }, versions) ??
    await findNormalized(found.text, alike, basis);
}

/**
 * Finds a matching version by normalizing each stored version again. A version may have been stored without
 * normalization, or by a release with different normalization rules.
 */
async function findNormalized(
  text: SentSchema,
  versions: readonly StoredSchema[],
  { schemas, state }: Basis,
): Promise<StoredSchema | undefined> {
  if (!text.normalize) return undefined;
  for (const one of versions.toReversed()) {
    if (one.schemaType !== text.schemaType) continue;
    // An imported version may have a text that cannot be parsed.
    const stored = schemas.stored(one, state);
    if (await stored.whyUnusable() !== null) continue;
    const schema = (await refusing(stored.textIn("normalized"), one))!;
    if (find(text, [{ ...one, schema }]) !== undefined) return one;
  }
  return undefined;
}

/**
 * Like `find`, but treats the numbers 0.0 and 0 as equal in a normalized Avro schema. This is needed for schemas from
 * an earlier release, which normalized the default value 0.0 to 0.
 */
export function findRegistered(
  text: SentSchema,
  versions: readonly StoredSchema[],
): StoredSchema | undefined {
  const found = find(text, versions);
  if (found !== undefined || !text.normalize || text.schemaType !== "AVRO") return found;
  const wanted = { ...text, schema: withoutPoints(text.schema) };
  return versions.findLast((one) =>
    find(wanted, [{ ...one, schema: withoutPoints(one.schema) }]) !== undefined
  );
}

/** Removes the trailing ".0" from the numbers in a JSON text. Strings stay unchanged. */
function withoutPoints(json: string): string {
  return json.replace(
    /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d+)\.0(?![\deE])/g,
    (whole, digits?: string) => digits ?? whole,
  );
}

/** Parses a schema for a compatibility check, without storing it. */
export async function candidateOf(sent: SentSchema, basis: Basis): Promise<Candidate> {
  if (sent.schema.trim() === "") throw refusals.invalidSchema("Empty schema");
  const found = await canonical(sent, basis, "without");
  checkFlaws(found, basis);
  return { subject: sent.subject, metadata: sent.metadata, parsed: found.parsed };
}

/**
 * Throws if a new schema uses the same reference name for two different targets. If validation is enabled, also throws
 * if the schema has a flaw, such as an invalid default value.
 */
export function checkFlaws({ facts, text }: Canonical, { isStrict, state }: Basis): void {
  const targets = new Map<string, string>();
  // Skips the reference check for an imported schema (one with an id), because the source registry has already accepted
  // it.
  for (const { name, subject, version } of text.id === null ? text.references : []) {
    const target = `version ${version} of "${subjectSeenFrom(contextOf(text.subject), subject)}"`;
    const other = targets.get(name) ?? target;
    if (other !== target) throw unusable(text, `the reference "${name}" names both ${other} and ${target}`);
    targets.set(name, target);
  }
  const isChecked = text.normalize || (state.configFor(text.subject)?.validateNewSchemas ?? isStrict);
  if (facts.flaw && isChecked) throw unusable(text, facts.flaw);
}

/** Finds the newest of `versions` with the same schema, metadata and rules as `sent`. */
function find(sent: SentSchema, versions: readonly StoredSchema[]): StoredSchema | undefined {
  const references = JSON.stringify(sent.references.map(referenceFields));
  const same = versions.filter((one) =>
    one.schema === sent.schema && one.schemaType === sent.schemaType &&
    JSON.stringify(one.references.map(referenceFields)) === references
  );
  return same.findLast((one) => isSameContract(sent, one)) ??
    same.findLast((one) => isSameButForNumber(sent, one));
}

/**
 * Like {@link find}, but also matches an Avro text that contains the referenced schemas inline, and Protobuf options in
 * the format of an earlier release.
 */
export async function findSame(
  { text, parsed }: Canonical,
  versions: readonly StoredSchema[],
  { schemas, state }: Basis,
): Promise<StoredSchema | undefined> {
  const found = find(text, versions) ?? await findWithRepeatedKeys(text, versions, { schemas, state });
  if (found !== undefined || text.references.length > 0 || text.schemaType !== "AVRO") return found;
  for (const one of versions.toReversed()) {
    if (one.references.length === 0 || one.schemaType !== text.schemaType) continue;
    const stored = schemas.stored(one, state);
    if (await stored.whyUnusable() === null && await refusing(parsed.isSameInFull(stored), text)) return one;
  }
  return undefined;
}

/** Finds a Protobuf version in which an earlier release has stored the list of an option as a repeated key. */
async function findWithRepeatedKeys(
  text: SentSchema,
  versions: readonly StoredSchema[],
  { schemas, state }: Pick<Basis, "schemas" | "state">,
): Promise<StoredSchema | undefined> {
  if (text.schemaType !== "PROTOBUF" || !text.schema.includes(": [\n")) return undefined;
  for (const one of versions.toReversed()) {
    const stored = schemas.stored(one, state);
    if (one.schemaType !== text.schemaType || await stored.whyUnusable() !== null) continue;
    const schema = text.normalize
      ? (await refusing(stored.textIn("normalized"), one))!
      : (await stored.facts()).canonical;
    if (find(text, [{ ...one, schema }]) !== undefined) return one;
  }
  return undefined;
}

function referenceFields({ name, subject, version }: SchemaReference) {
  return [name, subject, version];
}

export interface Canonical {
  readonly parsed: SandboxedSchema;
  readonly facts: SchemaFacts;
  /**
   * The client's schema, with two changes: its text is the text to store, and its references have resolved version
   * numbers.
   */
  readonly text: SentSchema;
}

/**
 * Parses a schema, resolves its references, and computes the text to store. `deleted` says whether the schema may refer
 * to soft-deleted versions.
 */
export async function canonical(
  sent: SentSchema,
  basis: Basis,
  deleted: "with" | "without",
): Promise<Canonical> {
  const { state, schemas } = basis;
  const context = contextOf(sent.subject);
  const references = sent.references.map((one) => {
    if (one.version !== -1) return one;
    const latest = state.version(subjectSeenFrom(context, one.subject), "latest");
    return { ...one, version: latest?.version ?? one.version };
  });
  if (sent.schema.length > MAX_SCHEMA_LENGTH) throw refusals.tooLarge();
  const parsed = schemas.of({ ...sent, references }, state, deleted);
  const facts = await refusing(parsed.facts(), sent);
  const normalize = mustNormalize(sent, basis);
  if (normalize) references.sort((a, b) => a.name < b.name ? -1 : 1);
  const schema = normalize ? (await refusing(parsed.textIn("normalized"), sent))! : facts.canonical;
  return { parsed, facts, text: { ...sent, normalize, references, schema } };
}

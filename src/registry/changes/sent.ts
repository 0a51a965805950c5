/** Schemas as clients send them, and the search for registered versions that equal them. */

import type { Candidate } from "./compatibility.ts";
import { contractOf, isSameButForNumber, isSameContract } from "./data_contract.ts";
import { refusals } from "../errors.ts";
import type { FencedSchema } from "../fence/fenced_schema.ts";
import type { SchemaFacts } from "../fence/messages.ts";
import { refusing, unusable } from "../parsed.ts";
import type { SchemaReference, StoredSchema } from "../records.ts";
import type { Basis } from "../registry.ts";
import { contextOf, subjectSeenFrom } from "../subjects.ts";
import type { TagChanges } from "./tagging.ts";

/** More text than a record can hold. */
const MAX_SCHEMA_LENGTH = 1_048_576;

/** A schema as it was sent. */
export interface SentSchema extends Omit<StoredSchema, "id" | "version" | "deleted"> {
  /** Given in import mode only; null otherwise. */
  readonly id: number | null;
  /** The requested version number; -1 for the newest or a new version; null for any version that has the schema. */
  readonly version: number | null;
  /** Whether to normalize its text. */
  readonly normalize: boolean;
  /** Changes to the tags in its text. */
  readonly tagging?: TagChanges;
}

/** A schema that was sent without references, metadata and options. */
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
 * The version that has exactly the text that was sent. Most requests match such a version, and so need no parser. This
 * also finds versions from another registry that the parser rejects.
 */
export async function findVerbatim(
  sent: SentSchema,
  versions: readonly StoredSchema[],
  basis: Basis,
): Promise<StoredSchema | undefined> {
  const found = find(sent, versions);
  if (found === undefined || !isNormalized(sent, basis)) return found;
  return await basis.schemas.stored(found, basis.state).whyUnusable() === null ? undefined : found;
}

function isNormalized({ normalize, subject }: SentSchema, { state }: Basis): boolean {
  return normalize || state.configFor(subject)?.normalize === true;
}

/** The version of a subject that has this schema; undefined when it is not there. */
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
  // An empty rule set in a request is treated differently from a missing rule set.
  const alike = versions.filter(({ ruleSet }) => (ruleSet === null) === (sent.ruleSet === null));
  const verbatim = await findVerbatim(sent, alike, basis);
  if (verbatim !== undefined) return verbatim;
  const found = await canonical(sent, basis, "with");
  return await findSame(found, alike, basis) ?? find({ ...found.text, ...contract }, versions) ??
    await findNormalized(found.text, alike, basis);
}

/** Also finds a version that was stored without normalization, or that a release with different rules normalized. */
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

/** Also finds a version that was normalized by a release that wrote the default 0.0 as 0. */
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

/** JSON with 0 in place of 0.0, but not in strings. */
function withoutPoints(json: string): string {
  return json.replace(
    /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d+)\.0(?![\deE])/g,
    (whole, digits?: string) => digits ?? whole,
  );
}

/** A schema that is compared with others and not stored. */
export async function candidateOf(sent: SentSchema, basis: Basis): Promise<Candidate> {
  if (sent.schema.trim() === "") throw refusals.invalidSchema("Empty schema");
  const found = await canonical(sent, basis, "without");
  checkFlaws(found, basis);
  return { subject: sent.subject, metadata: sent.metadata, parsed: found.parsed };
}

/** Throws if a new schema has a flaw and flaws are not allowed. */
export function checkFlaws({ facts, text }: Canonical, { isStrict, state }: Basis): void {
  const targets = new Map<string, string>();
  // Skips the check of references for a schema that is imported with its id. It stays as the other registry accepted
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

/** The newest version with the same schema, metadata and rules. */
function find(sent: SentSchema, versions: readonly StoredSchema[]): StoredSchema | undefined {
  const references = JSON.stringify(sent.references.map(referenceFields));
  const same = versions.filter((one) =>
    one.schema === sent.schema && one.schemaType === sent.schemaType &&
    JSON.stringify(one.references.map(referenceFields)) === references
  );
  return same.findLast((one) => isSameContract(sent, one)) ??
    same.findLast((one) => isSameButForNumber(sent, one));
}

/** Like {@link find}, but also matches when the client has sent the text with its references inlined. */
export async function findSame(
  { text, parsed }: Canonical,
  versions: readonly StoredSchema[],
  { schemas, state }: Basis,
): Promise<StoredSchema | undefined> {
  const found = find(text, versions);
  if (found !== undefined || text.references.length > 0 || text.schemaType !== "AVRO") return found;
  for (const one of versions.toReversed()) {
    if (one.references.length === 0 || one.schemaType !== text.schemaType) continue;
    const stored = schemas.stored(one, state);
    if (await stored.whyUnusable() === null && await refusing(parsed.isSameInFull(stored), text)) return one;
  }
  return undefined;
}

function referenceFields({ name, subject, version }: SchemaReference) {
  return [name, subject, version];
}

export interface Canonical {
  readonly parsed: FencedSchema;
  readonly facts: SchemaFacts;
  /** The schema as sent, but with the text to store and the resolved versions of its references. */
  readonly text: SentSchema;
}

/** `deleted` tells whether the schema may refer to softly deleted versions. */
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
  const normalize = isNormalized(sent, basis);
  if (normalize) references.sort((a, b) => a.name < b.name ? -1 : 1);
  const schema = normalize ? (await refusing(parsed.textIn("normalized"), sent))! : facts.canonical;
  return { parsed, facts, text: { ...sent, normalize, references, schema } };
}

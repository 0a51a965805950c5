/**
 * The section `schemas` of a cluster file. Each change is first tried on an in-memory copy of the schema registry. This
 * lets the registry's own code detect duplicate, invalid and incompatible schemas.
 */

import { COMPATIBILITY_LEVELS } from "../../config/table/schema_registry.ts";
import { addTo, compareTexts } from "../../core/collections/lists.ts";
import type { Registration } from "../../registry/changes/register.ts";
import type { RegistryConfig, SchemaReference, StoredSchema } from "../../registry/records.ts";
import {
  contextOf,
  isValidSubject,
  parseSubject,
  subjectSeenFrom,
  subjectText,
} from "../../registry/subjects.ts";
import { SCHEMA_TYPES, schemaTypeOfFile } from "../../schemas/schema.ts";
import { oneOf } from "../schema.ts";
import type { Field } from "./field.ts";
import { exportedReferences, hasRules, LATEST, readReference, type WantedReference } from "./references.ts";
import { type NewVersion, type SchemaStore, trialRegistry } from "./schema_store.ts";
import { fileText, type Sources } from "./secrets.ts";
import { forEach, isPruned, type Section, type Target } from "./section.ts";
import { type Change } from "../change.ts";
import { type Step, step } from "../plan.ts";
import { mustBeWritable, WHOLE_REGISTRY as ALL } from "../schemas/change.ts";

const VERSION_KEYS = ["file", "schema", "type", "references"] as const;

interface WantedSubject {
  readonly field: Field;
  readonly level: string | undefined;
  readonly versions: readonly (Omit<NewVersion, "references"> & {
    readonly field: Field;
    readonly references: readonly WantedReference[];
  })[];
}

function choiceOf<const T extends string>(field: Field | undefined, choices: readonly T[]): T | undefined {
  const text = field?.text().toUpperCase();
  return field?.parsed(() => oneOf(choices).read(text));
}

function readVersion(
  { file, schema, type, references }: Partial<Record<(typeof VERSION_KEYS)[number], Field>>,
  { subject, field, sources }: { readonly subject: string; readonly field: Field; readonly sources: Sources },
): WantedSubject["versions"][number] {
  if ((file === undefined) === (schema === undefined)) {
    throw field.invalid('exactly one of "file" and "schema" is required');
  }
  if (schema?.isMap) throw schema.invalid('expected the schema as text; put it in quotes, or after "|"');
  const text = file === undefined ? schema!.text() : fileText(file, sources);
  if (text.trim() === "") throw field.invalid("the schema is empty");
  const schemaType = choiceOf(type, SCHEMA_TYPES) ?? schemaTypeOfFile(file?.text() ?? "");
  return {
    field,
    subject,
    schemaType,
    schema: text,
    references: references?.list().map(readReference) ?? [],
  };
}

function readSubject(subject: string, field: Field, sources: Sources): WantedSubject {
  if (!isValidSubject(subject)) throw field.invalid("invalid subject name");
  const { compatibility, versions, ...single } = field.fields(["compatibility", "versions", ...VERSION_KEYS]);
  const isSingle = Object.keys(single).length > 0;
  if (subject === ALL) field.fields(["compatibility"]);
  if (isSingle && versions !== undefined) {
    throw field.invalid(
      '"versions" cannot be used together with the fields of a single schema; move those fields into ' +
        '"versions"',
    );
  }
  return {
    field,
    level: choiceOf(compatibility, COMPATIBILITY_LEVELS),
    versions: isSingle
      ? [readVersion(single, { subject, field, sources })]
      : versions?.list().map((one) =>
        readVersion(one.fields(VERSION_KEYS), { subject, field: one, sources })
      ) ?? [],
  };
}

/**
 * Reads all schema versions from a registry, and these configs:
 * - the global config;
 * - the config of each subject that has a version;
 * - the config of each subject in `more`.
 */
async function contentOf(store: SchemaStore, more: Iterable<string> = []) {
  const versions = (await store.versions()).toSorted((a, b) =>
    compareTexts(a.subject, b.subject) || a.version - b.version
  );
  const subjects = new Set([null, ...versions.map(({ subject }) => subject), ...more]);
  const configs = new Map<string | null, RegistryConfig | null>(
    await forEach(subjects, async (subject) => [subject, await store.config(subject)] as const),
  );
  return { versions, configs };
}

/** Gives a reference the version number that it has in a registry. */
type Resolver = (store: SchemaStore) => Promise<SchemaReference>;

/** Tries each schema change on a copy of the registry, and records a step for every change that has an effect. */
class SchemaPlan {
  readonly steps: Step[] = [];
  readonly #store: SchemaStore;
  readonly #trial: ReturnType<typeof trialRegistry>;
  /** For each subject, the versions from the cluster file that have not been tried on the registry copy yet. */
  readonly #waiting: ReadonlyMap<string, WantedSubject["versions"][number][]>;
  readonly #existing: ReadonlySet<string>;
  /** For each subject, the version numbers that its entries in the file have in the registry copy. */
  readonly #numbers = new Map<string, number[]>();

  constructor(
    store: SchemaStore,
    trial: ReturnType<typeof trialRegistry>,
    wanted: ReadonlyMap<string, WantedSubject>,
  ) {
    this.#store = store;
    this.#trial = trial;
    this.#waiting = new Map([...wanted].map(([subject, { versions }]) => [subject, [...versions]]));
    this.#existing = new Set(trial.state.subjects("without"));
  }

  /** Sets the compatibility level of a subject, or with null returns it to the default. */
  async setLevel(name: string, level: string | null): Promise<void> {
    const subject = name === ALL ? null : name;
    const before = (await this.#trial.store.config(subject))?.compatibilityLevel;
    if ((before ?? null) === level) return;
    await this.#trial.store.setLevel(subject, level);
    const detail = `compatibility: ${before === undefined ? "" : `${before} -> `}${level ?? "default"}`;
    await this.#add({ action: "change", name, details: [detail] }, (store) => store.setLevel(subject, level));
  }

  /**
   * Registers the versions of a subject in order. If a version references other schemas, those are registered first.
   */
  async register(subject: string, upTo?: WantedReference): Promise<void> {
    const { state, store } = this.#trial;
    const waiting = this.#waiting.get(subject) ?? [];
    const isReached = ({ entry, version }: WantedReference) =>
      entry === undefined
        ? version !== LATEST && state.version(subject, version) !== undefined
        : entry <= (this.#numbers.get(subject)?.length ?? 0);
    while (waiting.length > 0 && !(upTo && isReached(upTo))) {
      const { field, references, ...schema } = waiting.shift()!;
      const resolvers: Resolver[] = [];
      for (const one of references) {
        resolvers.push(await this.#resolverOf(subjectSeenFrom(contextOf(subject), one.subject), one, field));
      }
      const count = state.versions(subject).length;
      const level = state.config(subject)?.compatibilityLevel ?? null;
      // A new subject may have several versions in the file. Skips the compatibility check between these versions,
      // because they may have been created under another compatibility level.
      const isHistory = count > 0 && !this.#existing.has(subject);
      const run = async (store: SchemaStore) => {
        const version = {
          ...schema,
          references: await Promise.all(resolvers.map((resolve) => resolve(store))),
        };
        if (!isHistory) return await store.register(version);
        await store.setLevel(subject, "NONE");
        return await store.register(version).finally(() => store.setLevel(subject, level));
      };
      addTo(this.#numbers, subject, (await field.requested(run(store)) as Registration).version.version);
      if (state.versions(subject).length === count) continue;
      const details = [`new ${schema.schemaType} version`];
      await field.requested(
        this.#add({ action: count === 0 ? "create" : "change", name: subject, details }, run, {
          registers: true,
        }),
      );
    }
  }

  /** Registers what a reference to `subject` needs. `field` is the referring version. */
  async #resolverOf(subject: string, wanted: WantedReference, field: Field): Promise<Resolver> {
    await this.register(subject, wanted);
    const { entry, ...reference } = wanted;
    if (entry === undefined) return () => Promise.resolve(reference);
    const number = this.#numbers.get(subject)?.[entry - 1];
    const position = this.#trial.state.versions(subject).findIndex(({ version }) => version === number);
    const missing = () => field.invalid(`subject "${subject}" has no entry ${entry} in this file`);
    if (position < 0) throw missing();
    // The registry skips the numbers of deleted versions, which its copy does not know. The order is the same.
    return async (store) => {
      const numbers = (await store.versions()).filter((one) => one.subject === subject).map((one) =>
        one.version
      );
      const version = numbers.sort((a, b) => a - b)[position];
      if (version === undefined) throw missing();
      return { ...reference, version };
    };
  }

  /** Returns the latest version of a registered subject if the file ends with an earlier one; otherwise null. */
  newerVersion(subject: string): number | null {
    const latest = this.#trial.state.version(subject, "latest")?.version ?? 0;
    return latest > (this.#numbers.get(subject)?.at(-1) ?? Infinity) ? latest : null;
  }

  /** Deletes the subjects. A subject that references another one is deleted first. */
  async remove(subjects: ReadonlySet<string>): Promise<void> {
    const { state, store } = this.#trial;
    const left = new Set(subjects);
    const remove = async (subject: string) => {
      if (!left.delete(subject)) return;
      for (const { version } of state.versions(subject)) {
        for (const one of state.referrers(subject, version)) await remove(one.subject);
      }
      await store.remove(subject);
      await this.#add(
        { action: "delete", name: subject, details: [], risk: "data" },
        (store) => store.remove(subject),
      );
    };
    for (const subject of subjects) await remove(subject);
  }

  /** The copy has no modes, because a read-only subject that already matches the file is no error. */
  async #add(
    change: Omit<Change, "kind">,
    run: (store: SchemaStore) => Promise<unknown>,
    { registers = false } = {},
  ): Promise<void> {
    if (change.name !== ALL) mustBeWritable(change.name, await this.#store.mode(change.name), { registers });
    this.steps.push(step({ ...change, kind: "schema" }, () => run(this.#store)));
  }
}

function exportedVersions(
  subject: string,
  subjects: ReadonlyMap<string, readonly StoredSchema[]>,
  { note }: Target,
): unknown[] {
  const versions = subjects.get(subject)!;
  if (versions.at(-1)!.version !== versions.length) {
    note(`subject "${subject}" has deleted versions; in a new registry its versions get other numbers`);
  }
  if (versions.some(hasRules)) {
    note(
      `the metadata and rules of subject "${subject}" are not exported; use "sluice schema export" to ` +
        "export them",
    );
  }
  return versions.map((one) => ({
    type: one.schemaType,
    schema: one.schema,
    ...one.references.length > 0 && { references: exportedReferences(one, subjects) },
  }));
}

export const schemasSection: Section = {
  read(section, sources) {
    const wanted = new Map([...section.entries()].map(([name, field]) => {
      const subject = subjectText(parseSubject(name));
      return [subject, readSubject(subject, field, sources)];
    }));
    return async (options) => {
      const { schemas, prune } = options;
      if (wanted.size === 0 && !prune) return [];
      const store = await section.requested(schemas());
      const named = [...wanted.keys()].filter((name) => name !== ALL);
      const { versions, configs } = await section.requested(contentOf(store, named));
      const plan = new SchemaPlan(store, trialRegistry(store.parser, versions, configs), wanted);
      for (const [name, { field, level }] of wanted) {
        if (level !== undefined) await field.requested(plan.setLevel(name, level));
      }
      for (const subject of named) await plan.register(subject);
      for (const subject of named) {
        const { field, level } = wanted.get(subject)!;
        // A reset removes all settings of a subject, and a file can name only the level.
        const hasOnlyLevel = Object.keys(configs.get(subject) ?? {}).length === 1;
        if (level === undefined && hasOnlyLevel && isPruned(options, subject)) {
          await plan.setLevel(subject, null);
        }
        const newer = plan.newerVersion(subject);
        if (newer === null) continue;
        options.note(
          `warning: ${field.place}: the registry has version ${newer}, which is newer than the one in the file; ` +
            "apply deletes no version",
        );
      }
      const others = versions.map(({ subject }) => subject).filter((one) =>
        isPruned(options, one) && !wanted.has(one)
      );
      await section.requested(plan.remove(new Set(others)));
      return plan.steps;
    };
  },
  async export(target) {
    const { versions, configs } = await contentOf(await target.schemas());
    const exported = new Map<string, unknown>();
    const levelOf = (subject: string | null) => configs.get(subject)?.compatibilityLevel;
    if (levelOf(null) !== "BACKWARD") exported.set(ALL, { compatibility: levelOf(null) });
    const subjects = Map.groupBy(versions, (one) => one.subject);
    for (const subject of subjects.keys()) {
      exported.set(subject, {
        compatibility: levelOf(subject),
        versions: exportedVersions(subject, subjects, target),
      });
    }
    return exported;
  },
};

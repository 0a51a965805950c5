/**
 * The section `schemas` of a cluster file. Each change is first tried on an in-memory copy of the schema registry. This
 * lets the registry's own code detect duplicate, invalid and incompatible schemas.
 */

import { COMPATIBILITY_LEVELS } from "../../config/table/schema_registry.ts";
import { compareTexts } from "../../core/collections/lists.ts";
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
import { integer, oneOf } from "../schema.ts";
import type { Field } from "./field.ts";
import { type NewVersion, type SchemaStore, trialRegistry } from "./schema_store.ts";
import { fileText, type Sources } from "./secrets.ts";
import { forEach, isPruned, type Section, type Target } from "./section.ts";
import { type Change } from "../change.ts";
import { type Step, step } from "../plan.ts";
import { mustBeWritable, WHOLE_REGISTRY as ALL } from "../schemas/change.ts";

/** The version number with which a schema reference selects the latest version. */
const LATEST = -1;
const VERSION_KEYS = ["file", "schema", "type", "references"] as const;

interface WantedSubject {
  readonly field: Field;
  readonly level: string | undefined;
  readonly versions: readonly (NewVersion & { readonly field: Field })[];
}

function choiceOf<const T extends string>(field: Field | undefined, choices: readonly T[]): T | undefined {
  const text = field?.text().toUpperCase();
  return field?.parsed(() => oneOf(choices).read(text));
}

function readReference(field: Field): SchemaReference {
  const { name, subject, version } = field.fields(["name", "subject", "version"]);
  return {
    name: (name ?? field.missing("name")).text(),
    subject: (subject ?? field.missing("subject")).text(),
    version: version?.read(integer({ minimum: 1 })) ?? LATEST,
  };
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

/** Tries each schema change on a copy of the registry, and records a step for every change that has an effect. */
class SchemaPlan {
  readonly steps: Step[] = [];
  readonly #store: SchemaStore;
  readonly #trial: ReturnType<typeof trialRegistry>;
  /** For each subject, the versions from the cluster file that have not been tried on the registry copy yet. */
  readonly #waiting: ReadonlyMap<string, WantedSubject["versions"][number][]>;
  readonly #existing: ReadonlySet<string>;
  /** The version number that the last schema of each subject in the file has in the registry. */
  readonly #lastInFile = new Map<string, number>();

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
  async register(subject: string, upTo = LATEST): Promise<void> {
    const { state, store } = this.#trial;
    const waiting = this.#waiting.get(subject) ?? [];
    while (waiting.length > 0 && (upTo === LATEST || state.version(subject, upTo) === undefined)) {
      const { field, ...version } = waiting.shift()!;
      for (const one of version.references) {
        await this.register(subjectSeenFrom(contextOf(subject), one.subject), one.version);
      }
      const count = state.versions(subject).length;
      const level = state.config(subject)?.compatibilityLevel ?? null;
      // A new subject may have several versions in the file. Skips the compatibility check between these versions,
      // because they may have been created under another compatibility level.
      const isHistory = count > 0 && !this.#existing.has(subject);
      const run = async (store: SchemaStore) => {
        if (!isHistory) return await store.register(version);
        await store.setLevel(subject, "NONE");
        return await store.register(version).finally(() => store.setLevel(subject, level));
      };
      this.#lastInFile.set(subject, (await field.requested(run(store)) as Registration).version.version);
      if (state.versions(subject).length === count) continue;
      const details = [`new ${version.schemaType} version`];
      await field.requested(
        this.#add({ action: count === 0 ? "create" : "change", name: subject, details }, run, {
          registers: true,
        }),
      );
    }
  }

  /** Returns the latest version of a registered subject if the file ends with an earlier one; otherwise null. */
  newerVersion(subject: string): number | null {
    const latest = this.#trial.state.version(subject, "latest")?.version ?? 0;
    return latest > (this.#lastInFile.get(subject) ?? Infinity) ? latest : null;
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

function exportedVersions(versions: readonly StoredSchema[], { note }: Target): unknown[] {
  const { subject } = versions[0]!;
  if (versions.at(-1)!.version !== versions.length) {
    note(`subject "${subject}" has deleted versions; in a new registry its versions get other numbers`);
  }
  if (versions.some(({ metadata, ruleSet }) => metadata !== null || ruleSet !== null)) {
    note(
      `the metadata and rules of subject "${subject}" are not exported; use "sluice schema export" to ` +
        "export them",
    );
  }
  return versions.map(({ schemaType, schema, references }) => ({
    type: schemaType,
    schema,
    ...references.length > 0 &&
      { references: references.map(({ name, subject, version }) => ({ name, subject, version })) },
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
    for (const [subject, all] of Map.groupBy(versions, (one) => one.subject)) {
      exported.set(subject, { compatibility: levelOf(subject), versions: exportedVersions(all, target) });
    }
    return exported;
  },
};

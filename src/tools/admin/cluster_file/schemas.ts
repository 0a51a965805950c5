/**
 * The section `schemas` of a cluster file. Each change is first tried on an in-memory copy of the schema registry. This
 * lets the registry's own code detect duplicate, invalid and incompatible schemas.
 */

import { COMPATIBILITY_LEVELS } from "../../../common/config/compatibility_levels.ts";
import { addTo, compareTexts } from "../../../common/core/collections/lists.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../../common/core/work/concurrently.ts";
import type { Registration } from "../../registry/changes/register.ts";
import type { RegistryConfig, SchemaReference, StoredSchema } from "../../registry/records.ts";
import {
  contextOf,
  contextPrefix,
  GLOBAL_CONTEXT,
  isValidSubject,
  parseSubject,
  subjectBehind,
  subjectSeenFrom,
  subjectText,
} from "../../registry/subjects.ts";
import { SCHEMA_TYPES, schemaTypeOfFile } from "../../../common/schemas/schema.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { type Step, step } from "../plan.ts";
import { integer, oneOf } from "../schema.ts";
import { mustBeWritable, settingsWarning, shownSubject, WHOLE_REGISTRY } from "../schemas/change.ts";
import { omittedOwners, omittedSettings } from "../schemas/export.ts";
import { codeOf } from "../schemas/registry_api.ts";
import type { Field } from "./field.ts";
import { type NewVersion, type SchemaStore, trialRegistry } from "./schema_store.ts";
import { fileText, type Sources } from "./secrets.ts";
import { isPruned, type PlanOptions, type Section, type Target, tellBeyond } from "./section.ts";

const VERSION_KEYS = ["file", "schema", "type", "references"] as const;

type Configs = ReadonlyMap<string | null, RegistryConfig | null>;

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

/** Reads a key of the section. Null is the whole registry. */
function readName(name: string, field: Field): string | null {
  if (name === "" || !isValidSubject(name)) throw field.invalid("invalid subject name");
  return name === WHOLE_REGISTRY ? null : subjectText(parseSubject(name)) || null;
}

function readSubject(name: string | null, field: Field, sources: Sources): WantedSubject {
  const subject = name ?? "";
  const { compatibility, versions, ...single } = field.fields(["compatibility", "versions", ...VERSION_KEYS]);
  const isSingle = Object.keys(single).length > 0;
  if (name === null) field.fields(["compatibility"]);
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
 * Reads all schema versions from a registry, and the configs of the registry, of the subjects with versions, of the
 * subjects in `more`, and of their contexts.
 */
async function contentOf(store: SchemaStore, more: Iterable<string | null>) {
  const versions = (await store.versions()).toSorted((a, b) =>
    compareTexts(a.subject, b.subject) || a.version - b.version
  );
  const names = [...versions.map(({ subject }) => subject || null), ...more];
  const scopes = new Set([null, ...names.map(scopeOf)]);
  const own = await mapConcurrently(
    new Set(names.filter((name) => !scopes.has(name))),
    async (subject) => [subject, await store.config(subject)] as const,
    OWN_CONNECTIONS,
  );
  const isHidden = (await store.settingOwners())?.hidesShared === true;
  const shared = await mapConcurrently(scopes, async (scope) => {
    const [heir] = own.find(([subject, config]) => config === null && scopeOf(subject) === scope) ?? [];
    return [scope, await sharedConfig(store, scope, { heir, isHidden })] as const;
  }, OWN_CONNECTIONS);
  return { versions, configs: new Map<string | null, RegistryConfig | null>([...shared, ...own]) };
}

/**
 * Reads the config of the registry or a context. A team with permissions only on its topics may not read that, but sees
 * it as the effective config of `heir`, a subject without its own. It has no effect on a team without such a subject.
 */
async function sharedConfig(
  store: SchemaStore,
  scope: string | null,
  { heir, isHidden }: { readonly heir: string | null | undefined; readonly isHidden: boolean },
) {
  try {
    if (!isHidden) return await store.config(scope);
  } catch (error) {
    if (!String(codeOf(error)).startsWith("403")) throw error;
  }
  return heir ? await store.effectiveConfig(heir) : null;
}

/** The owner of the settings that a subject inherits first: its context, or null for the whole registry. */
const scopeOf = (subject: string | null) => contextPrefix(contextOf(subject ?? "")) || null;

/** Returns the subject that `name` is an alias of; null if it is none. */
function aliasTarget(name: string, configs: Configs): string | null {
  const target = subjectBehind(name, configs.get(name));
  return target === name ? null : target;
}

/**
 * Moves the entry of each alias to the subject behind it. An entry stays if that subject has an entry too, or if the
 * alias hides versions of its own, as after a rename. The plan then refuses to change it.
 */
function withoutAliases(
  written: ReadonlyMap<string | null, WantedSubject>,
  { versions, configs }: Awaited<ReturnType<typeof contentOf>>,
  { note }: Target,
): Map<string | null, WantedSubject> {
  const wanted = new Map<string | null, WantedSubject>();
  for (const [name, entry] of written) {
    const subject = name === null ? null : aliasTarget(name, configs);
    if (subject !== null) {
      note(`warning: ${entry.field.place}: "${name}" is an alias of subject "${subject}"`);
    }
    const stays = subject === null || written.has(subject) || wanted.has(subject) ||
      versions.some((one) => one.subject === name);
    if (stays) wanted.set(name, entry);
    else wanted.set(subject, { ...entry, versions: entry.versions.map((one) => ({ ...one, subject })) });
  }
  return wanted;
}

/** Gives a reference the version number that it has in a registry. */
type Resolver = (store: SchemaStore) => Promise<SchemaReference>;

/** Tries each schema change on a copy of the registry, and records a step for every change that has an effect. */
class SchemaPlan {
  readonly steps: Step[] = [];
  readonly #store: SchemaStore;
  readonly #trial: ReturnType<typeof trialRegistry>;
  /** For each subject, the versions from the cluster file that have not been tried on the registry copy yet. */
  readonly #waiting: ReadonlyMap<string | null, WantedSubject["versions"][number][]>;
  readonly #existing: ReadonlySet<string>;
  readonly #configs: Configs;
  /** For each subject, the version numbers that its entries in the file have in the registry copy; null if skipped. */
  readonly #numbers = new Map<string, (number | null)[]>();
  readonly #skipped = new Set<Field>();

  constructor(
    store: SchemaStore,
    { versions, configs }: Awaited<ReturnType<typeof contentOf>>,
    wanted: ReadonlyMap<string | null, WantedSubject>,
  ) {
    const trial = trialRegistry(store.parser, versions, configs);
    this.#configs = configs;
    this.#store = store;
    this.#trial = trial;
    this.#waiting = new Map([...wanted].map(([subject, { versions }]) => [subject, [...versions]]));
    this.#existing = new Set(trial.state.subjects("without"));
  }

  /** Sets the compatibility level of a subject, or with null returns it to the default. */
  async setLevel(subject: string | null, level: string | null): Promise<void> {
    const before = (await this.#trial.store.config(subject))?.compatibilityLevel;
    if ((before ?? null) === level) return;
    await this.#trial.store.setLevel(subject, level);
    const detail = `compatibility: ${before === undefined ? "" : `${before} -> `}${level ?? "default"}`;
    await this.#add(
      { action: "change", subject, details: [detail] },
      (store) => store.setLevel(subject, level),
    );
  }

  /**
   * Skips the entries that the registry lacks although it has a later one, and returns them. Registering such an entry
   * would put an old schema after a newer one. Must be called before {@link register}.
   */
  async skipOutdated(): Promise<ReadonlySet<Field>> {
    type Entry = WantedSubject["versions"][number];
    const numbers = new Map<Entry, number | undefined>();
    const numberOf = async (one: Entry | undefined): Promise<number | undefined> => {
      if (one === undefined || !this.#existing.has(one.subject)) return undefined;
      if (numbers.has(one)) return numbers.get(one);
      // Ends a cycle of references.
      numbers.set(one, undefined);
      const references: SchemaReference[] = [];
      for (const { entry, ...reference } of one.references) {
        const entries = this.#waiting.get(subjectSeenFrom(contextOf(one.subject), reference.subject));
        const version = entry === undefined ? reference.version : await numberOf(entries?.[entry - 1]);
        if (version === undefined) return undefined;
        references.push({ ...reference, version });
      }
      const { field, ...schema } = one;
      const found = await field.requested(this.#trial.find({ ...schema, references }));
      return numbers.set(one, found?.version).get(one);
    };
    for (const entries of this.#waiting.values()) {
      let hasLater = false;
      for (const one of entries.length > 1 ? entries.toReversed() : []) {
        if (await numberOf(one) !== undefined) hasLater = true;
        else if (hasLater) this.#skipped.add(one.field);
      }
    }
    return this.#skipped;
  }

  /**
   * Registers the versions of a subject in order. If a version references other schemas, those are registered first.
   * With `upTo`, stops as soon as the target of that reference exists.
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
      if (this.#skipped.has(field)) {
        addTo(this.#numbers, subject, null);
        continue;
      }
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
        this.#add({ action: count === 0 ? "create" : "change", subject, details }, run, {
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
    if (number === null) {
      throw field.impossible(`entry ${entry} of subject "${subject}" is skipped, so it cannot be referenced`);
    }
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
      const warning = settingsWarning(this.#configs.get(subject) ?? {});
      await this.#add(
        { action: "delete", subject, details: [], risk: "data", ...warning && { warning } },
        (store) => store.remove(subject),
      );
    };
    for (const subject of subjects) await remove(subject);
  }

  /**
   * Records a step for the real registry. Throws if the subject is an alias, or its mode forbids the change. Modes are
   * checked here and not in the copy, because a read-only subject that already matches the file is no error.
   */
  async #add(
    { subject, ...change }: Omit<Change, "kind" | "name"> & { readonly subject: string | null },
    run: (store: SchemaStore) => Promise<unknown>,
    { registers = false } = {},
  ): Promise<void> {
    if (subject !== null) {
      const target = aliasTarget(subject, this.#configs);
      if (target !== null) {
        throw new OperationError(
          "conflict",
          `cannot change subject "${subject}": it is an alias of "${target}"; name only that subject`,
        );
      }
      mustBeWritable(subject, await this.#store.mode(subject), { registers });
    }
    const { action, ...rest } = change;
    this.steps.push(
      step({ action, kind: "schema", name: shownSubject(subject), ...rest }, () => run(this.#store)),
    );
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

/** Plans the levels that `--prune` resets, and warns of what it has to leave. Returns the subjects to delete. */
async function prune(
  plan: SchemaPlan,
  { versions, configs, wanted }: Awaited<ReturnType<typeof contentOf>> & {
    readonly wanted: ReadonlyMap<string | null, WantedSubject>;
  },
  options: PlanOptions,
): Promise<ReadonlySet<string>> {
  const stays = (subject: string, what: string) =>
    options.note(`warning: --prune leaves subject "${subject}" ${what}`);
  const existing = new Set(versions.map(({ subject }) => subject));
  const behindWanted = new Set([...wanted.keys()].map((name) => name && aliasTarget(name, configs)));
  const removed = new Set<string>();
  tellBeyond(
    options,
    "subject",
    [...existing].filter((name) => !wanted.has(name) && !behindWanted.has(name)),
  );
  for (const subject of existing) {
    if (parseSubject(subject).name !== "" || wanted.has(subject) || !isPruned(options, subject)) continue;
    stays(shownSubject(subject), "as it is: its name is a context name");
  }
  for (const [subject, config] of configs) {
    const entry = wanted.get(subject);
    // Like the level of the registry, that of a context changes only if the file names the context.
    if (subject === null || (entry === undefined && parseSubject(subject).name === "")) continue;
    if (entry?.level !== undefined || !isPruned(options, subject)) continue;
    const { compatibilityLevel: level, ...others } = config ?? {};
    const target = aliasTarget(subject, configs);
    if (target !== null) {
      // A request to delete an alias deletes the subject behind it.
      if (entry === undefined) stays(subject, `as it is: it is an alias of "${target}"`);
    } else if (entry !== undefined) {
      // A reset removes all settings of a subject. With other settings, a registry also reports an inherited level.
      const inherited = (configs.get(scopeOf(subject)) ?? configs.get(GLOBAL_CONTEXT))?.compatibilityLevel;
      if (Object.keys(others).length === 0) await plan.setLevel(subject, null);
      else if (level !== undefined && level !== (inherited ?? "BACKWARD")) {
        stays(
          subject,
          `at compatibility ${level}: a reset would also remove ${Object.keys(others).join(", ")}`,
        );
      }
    } else if (behindWanted.has(subject)) stays(subject, "as it is: the file names an alias of it");
    else if (existing.has(subject)) removed.add(subject);
    else if (config !== null) stays(subject, "with its settings: it has no versions");
  }
  return removed;
}

export const schemasSection: Section = {
  read(section, sources) {
    const written = new Map<string | null, WantedSubject>();
    for (const [name, field] of section.entries()) {
      const subject = readName(name, field);
      written.set(subject, readSubject(subject, field, sources));
    }
    return async (options) => {
      if (written.size === 0 && !options.prune) return [];
      const store = await section.requested(options.schemas());
      const owners = (await section.requested(store.settingOwners()))?.configs ?? [];
      const read = (names: Iterable<string | null>) =>
        section.requested(
          contentOf(store, [...names, ...owners.filter((one) => options.prune || one === GLOBAL_CONTEXT)]),
        );
      const first = await read(written.keys());
      const wanted = withoutAliases(written, first, options);
      const content = [...wanted.keys()].every((name) => first.configs.has(name))
        ? first
        : await read([...written.keys(), ...wanted.keys()]);
      const plan = new SchemaPlan(store, content, wanted);
      for (const [subject, { field, level }] of wanted) {
        if (level !== undefined) await field.requested(plan.setLevel(subject, level));
      }
      // All levels change first, so that a new version is checked against the level that its subject keeps.
      const removed = await section.requested(prune(plan, { ...content, wanted }, options));
      const named = [...wanted.keys()].filter((name) => name !== null);
      for (const { place } of await plan.skipOutdated()) {
        options.note(
          `warning: ${place}: this version is skipped, because the registry lacks it and has a later one of the file`,
        );
      }
      for (const subject of named) await plan.register(subject);
      for (const subject of named) {
        const newer = plan.newerVersion(subject);
        if (newer === null) continue;
        options.note(
          `warning: ${
            wanted.get(subject)!.field.place
          }: the registry has version ${newer}, which is newer than the one in the file; ` +
            `apply deletes no version, so the latest version is ${newer}, and not the last schema of the file`,
        );
      }
      await section.requested(plan.remove(removed));
      return plan.steps;
    };
  },
  async export(target) {
    const store = await target.schemas();
    const owners = await store.settingOwners();
    const { versions, configs } = await contentOf(store, owners?.configs ?? []);
    const subjects = Map.groupBy(versions, (one) => one.subject);
    const exported = new Map<string, unknown>();
    for (const [subject, config] of configs) {
      const compatibility = config?.compatibilityLevel;
      omittedSettings(subject, config, ["compatibilityLevel"]).forEach(target.note);
      if (subject !== null && subjects.has(subject)) {
        exported.set(shownSubject(subject), {
          compatibility,
          versions: exportedVersions(subject, subjects, target),
        });
        continue;
      }
      // The level of an alias has no effect, and in a file it would mean the subject behind the alias.
      const isNeeded = subject === null
        ? compatibility !== "BACKWARD"
        : aliasTarget(subject, configs) === null;
      if (isNeeded && compatibility !== undefined) exported.set(shownSubject(subject), { compatibility });
    }
    if (subjects.has("")) target.note('the subject with the empty name, ":.:", is not exported');
    omittedOwners(owners).forEach(target.note);
    return exported;
  },
};

// The references between the schemas of a cluster file. Version numbers differ between registries once versions were
// deleted, so a reference may instead name an `entry`: a position in its subject's list of versions in the file.

/** The version number with which a schema reference selects the latest version. */
const LATEST = -1;

export interface WantedReference extends SchemaReference {
  /** The position in the subject's list in the file, from 1. If set, `version` is ignored. */
  readonly entry: number | undefined;
}

function readReference(field: Field): WantedReference {
  const { name, subject, version, entry } = field.fields(["name", "subject", "version", "entry"]);
  if (version && entry) throw field.invalid('"version" cannot be used together with "entry"');
  return {
    name: (name ?? field.missing("name")).text(),
    subject: (subject ?? field.missing("subject")).text(),
    version: version?.read(integer({ minimum: 1 })) ?? LATEST,
    entry: entry?.read(integer({ minimum: 1 })),
  };
}

/**
 * Formats the references of a version for an export. A reference uses `entry` if its target may get another version
 * number in a new registry. `subjects` has all exported versions, in order.
 */
function exportedReferences(
  { subject: own, references }: StoredSchema,
  subjects: ReadonlyMap<string, readonly StoredSchema[]>,
): unknown[] {
  return references.map(({ name, subject, version }) => {
    const listed = subjects.get(subjectSeenFrom(contextOf(own), subject)) ?? [];
    const entry = listed.findIndex((one) => one.version === version) + 1;
    // Versions that differ only in their metadata or rules become one version.
    const keepsNumber = entry === version && !listed.slice(0, entry).some(hasRules);
    return entry === 0 || keepsNumber ? { name, subject, version } : { name, subject, entry };
  });
}

/** Whether a version has metadata or rules, which a cluster file cannot hold. */
function hasRules({ metadata, ruleSet }: StoredSchema): boolean {
  return metadata !== null || ruleSet !== null;
}

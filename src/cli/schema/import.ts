/** Writes the lines of `sluice schema export` to a registry. An interrupted import can be repeated. */

import {
  contextOf,
  DEFAULT_CONTEXT,
  parseSubject,
  subjectSeenFrom,
  subjectText,
} from "../../registry/subjects.ts";
import { type RegistryClient, RegistryRefusal } from "../shared/schemas/registry_client.ts";
import { versionsPath } from "../shared/schemas/schemas.ts";
import { configPath, type ExportedSchema, levelOf, maxIdOf, unlessMissing, versionsOf } from "./exported.ts";

/**
 * The name of a temporary subject. The import registers a dummy schema under this subject to mark a schema id as used.
 */
const PLACEHOLDER = "sluice-import-placeholder";

type Say = (line: string) => Promise<unknown>;

/**
 * Imports `entries` into the registry. `say` receives warnings, and notices about changes that affect more than the
 * imported subjects.
 */
export async function importSchemas(
  registry: RegistryClient,
  entries: readonly ExportedSchema[],
  say: Say,
): Promise<void> {
  const work = new Import(registry, say);
  try {
    await work.run(entries);
  } catch (error) {
    // Ignores a failure to restore the modes, so that the user sees the original error of the import.
    await work.restoreModes().catch(() => {});
    throw error;
  }
  await work.restoreModes();
}

class Import {
  readonly #registry: RegistryClient;
  readonly #say: Say;
  /** The mode that was set on each subject before the import; undefined if the subject used the registry's mode. */
  readonly #modes = new Map<string, string | undefined>();

  constructor(registry: RegistryClient, say: Say) {
    this.#registry = registry;
    this.#say = say;
  }

  async run(entries: readonly ExportedSchema[]): Promise<void> {
    const registry = this.#registry;
    const existing = Map.groupBy(await versionsOf(registry, ""), ({ subject }) => subject);
    const bySubject = Map.groupBy(entries, ({ subject }) => subject);
    if (existing.size === 0) await this.#takeGlobalLevel(entries);
    const present = new Map<string, ExportedSchema>();
    for (const [subject, wanted] of bySubject) {
      for (const one of await this.#allowImport(subject, existing.get(subject) ?? [], wanted)) {
        present.set(identityOf(one), one);
      }
    }
    const ordered = referencesFirst(entries);
    for (const entry of ordered) {
      const { subject, deleted, config: _config, defaultLevel: _level, maxId: _maxId, ...schema } = entry;
      const found = present.get(identityOf(entry));
      if (found === undefined || (found.deleted && !deleted)) {
        await registry.ask("POST", versionsPath(subject), schema);
      }
    }
    // Configs are set after the schemas are imported, because a config such as `normalize` would change the schema
    // texts.
    for (const wanted of bySubject.values()) await this.#configure(wanted.at(-1)!);
    for (const inContext of Map.groupBy(entries, ({ subject }) => contextOf(subject)).values()) {
      await this.#reserveIds(inContext.reduce((a, b) => (b.maxId ?? 0) > (a.maxId ?? 0) ? b : a));
    }
    // Deletes in reverse order, because a version cannot be deleted while another one refers to it.
    for (const entry of ordered.toReversed()) {
      if (!entry.deleted || present.get(identityOf(entry))?.deleted) continue;
      await unlessMissing(registry.ask("DELETE", `${versionsPath(entry.subject)}/${entry.version}`));
    }
  }

  /**
   * Sets a subject to IMPORT mode. Returns the versions that an interrupted import has already stored in the subject.
   *
   * If the subject is not empty, the mode change must be forced. This is done only to resume an interrupted import,
   * which is recognized by two conditions:
   * - The subject has at least one of the `wanted` versions.
   * - All its other versions are deleted.
   */
  async #allowImport(
    subject: string,
    existing: readonly ExportedSchema[],
    wanted: readonly ExportedSchema[],
  ): Promise<readonly ExportedSchema[]> {
    const identities = new Set(wanted.map(identityOf));
    const isWanted = (one: ExportedSchema) => identities.has(identityOf(one));
    const isForced = existing.some(isWanted) && existing.every((one) => one.deleted || isWanted(one));
    const own = await unlessMissing<{ readonly mode: string }>(this.#registry.ask("GET", modePath(subject)));
    await this.#registry.ask("PUT", `${modePath(subject)}?force=${isForced}`, { mode: "IMPORT" });
    this.#modes.set(subject, own?.mode);
    return isForced ? existing : [];
  }

  async #takeGlobalLevel(entries: readonly ExportedSchema[]): Promise<void> {
    const level = entries.find(({ subject }) => contextOf(subject) === DEFAULT_CONTEXT)?.defaultLevel;
    if (level === undefined || level === await levelOf(this.#registry, null)) return;
    await this.#orWarn(`cannot set the global compatibility level to ${level}`, async () => {
      await this.#registry.ask("PUT", configPath(null), { compatibility: level });
      await this.#say(`the global compatibility level is now ${level}`);
    });
  }

  /**
   * Restores a subject's config.
   *
   * A subject without its own compatibility level must keep the level that it inherited in the source registry. So if
   * the target registry has a different default, the inherited level is set explicitly on the subject.
   */
  async #configure({ subject, config, defaultLevel }: ExportedSchema): Promise<void> {
    const { compatibilityLevel: compatibility = defaultLevel, ...others } = config ?? {};
    const isInherited = config === undefined &&
      (compatibility === undefined || compatibility === await levelOf(this.#registry, subject));
    if (!isInherited) await this.#registry.ask("PUT", configPath(subject), { compatibility, ...others });
  }

  /**
   * Makes the registry assign only ids above `entry.maxId` from now on. Lower ids must not be reused, even if their
   * schemas were permanently deleted, because records may still refer to them.
   *
   * Registries have no API for this, so the method imports a dummy schema with the id `maxId` and deletes it again.
   */
  async #reserveIds(entry: ExportedSchema): Promise<void> {
    const { maxId: id } = entry;
    if (id === undefined || id <= (await maxIdOf(this.#registry, entry) ?? 0)) return;
    const subject = subjectSeenFrom(contextOf(entry.subject), PLACEHOLDER);
    await this.#orWarn(
      `cannot reserve the schema ids up to ${id}, which the source registry has used; new schemas may ` +
        "reuse them",
      async () => {
        await this.#allowImport(subject, [], []);
        await this.#registry.ask("POST", versionsPath(subject), { id, version: 1, schema: `"null"` });
        await this.#registry.ask("DELETE", `${versionsPath(subject)}/1`);
        await this.#registry.ask("DELETE", `${versionsPath(subject)}/1?permanent=true`);
      },
    );
  }

  /**
   * Runs a step that needs more permissions than those on the imported subjects. If the registry rejects the step,
   * prints a warning instead of throwing.
   */
  async #orWarn(warning: string, step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (!(error instanceof RegistryRefusal)) throw error;
      await this.#say(`warning: ${warning}: ${error.message}`);
    }
  }

  /** Restores the previous mode of each subject. Continues after a failure, and throws the first error at the end. */
  async restoreModes(): Promise<void> {
    const errors: unknown[] = [];
    for (const [subject, mode] of this.#modes) {
      // A 404 response to DELETE is ignored, because deleting a subject's last version also removes the subject's mode.
      const restored = mode === undefined
        ? unlessMissing(this.#registry.ask("DELETE", modePath(subject)))
        : this.#registry.ask("PUT", `${modePath(subject)}?force=true`, { mode });
      await restored.catch((error) => errors.push(error));
    }
    if (errors.length > 0) throw errors[0];
  }
}

function identityOf({ subject, version, id, schema }: ExportedSchema): string {
  return JSON.stringify([subject, version, id, schema]);
}

function modePath(subject: string): string {
  return `/mode/${encodeURIComponent(subject)}`;
}

/**
 * Puts each schema after the schemas that it references. The input may have any order, because exports of several
 * subjects may be concatenated.
 */
function referencesFirst(entries: readonly ExportedSchema[]): ExportedSchema[] {
  const nameOf = (subject: string, version: number) => `${version} ${subjectText(parseSubject(subject))}`;
  const byName = new Map(entries.map((one) => [nameOf(one.subject, one.version), one]));
  const met = new Set<ExportedSchema>();
  const ordered = new Set<ExportedSchema>();
  const add = (entry: ExportedSchema) => {
    if (met.has(entry)) return;
    met.add(entry);
    for (const { subject, version } of entry.references ?? []) {
      const referred = byName.get(nameOf(subjectSeenFrom(contextOf(entry.subject), subject), version));
      if (referred !== undefined) add(referred);
    }
    ordered.add(entry);
  };
  entries.forEach(add);
  return [...ordered];
}

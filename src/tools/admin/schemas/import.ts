/**
 * Plans the import of exported schemas with their ids and version numbers, for `sluice schema import` and for mirrors.
 * Each changed subject is put into IMPORT mode, and gets its mode back even after a failure. After an interrupted
 * import, the plan has only the rest.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { printExact } from "../../../common/core/text/exact_json.ts";
import {
  contextOf,
  DEFAULT_CONTEXT,
  parseSubject,
  subjectSeenFrom,
  subjectText,
} from "../../registry/subjects.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { type Plan, type Step, step } from "../plan.ts";
import {
  codeOf,
  idKey,
  levelOf,
  modeOf,
  mustBeValid,
  type RegistryApi,
  resolveSubject,
  settingOwnersOf,
  settingPath,
  unlessMissing,
  versionsPath,
} from "./registry_api.ts";
import { modeStep, notEmpty, setLevel, setMode, shownSubject, WHOLE_REGISTRY } from "./change.ts";
import { matchStored } from "./equivalence.ts";
import { type ExportedSchema, maxIdOf } from "./export.ts";
import { versionsOf } from "./registry_reader.ts";

/**
 * The name of a temporary subject. The import registers a dummy schema under this subject to mark a schema id as used.
 */
const PLACEHOLDER = "sluice-import-placeholder";

/**
 * Plans an import. Setting the global level and reserving ids need more permissions than those on the imported
 * subjects, so the import continues if they are refused. The global level is set only in an empty registry. The output
 * is that level if the import has set it, and otherwise null.
 */
export async function planImport(
  registry: RegistryApi,
  given: readonly ExportedSchema[],
): Promise<Plan<string | null>> {
  const existing = await versionsOf(registry, "");
  const { entries } = await matchStored(registry, { entries: given, stored: existing });
  const before = Map.groupBy(existing, ({ subject }) => subject);
  const bySubject = Map.groupBy(entries, ({ subject }) => subject);
  const resumed = new Set(
    [...bySubject].flatMap(([subject, wanted]) =>
      isResumed(before.get(subject) ?? [], wanted) ? subject : []
    ),
  );
  const present = new Map(
    existing.filter(({ subject }) => resumed.has(subject)).map((one) => [identityOf(one), one]),
  );
  const ordered = referencesFirst(entries);
  const missing = ordered.filter((entry) => {
    const found = present.get(identityOf(entry));
    return found === undefined || (found.deleted && !entry.deleted);
  });
  // Deletes in reverse order, because a version cannot be deleted while another one refers to it.
  const deleted = ordered.filter((one) => one.deleted && !present.get(identityOf(one))?.deleted).reverse();

  const exportedLevel = entries.find(({ subject }) => contextOf(subject) === DEFAULT_CONTEXT)?.defaultLevel;
  // A registry only looks empty to a team, which may not set its level either.
  const isEmpty = existing.length === 0 && (await settingOwnersOf(registry))?.hidesShared !== true;
  const globalLevel = isEmpty ? exportedLevel : undefined;
  const global = globalLevel === undefined ? [] : await globalLevelSteps(registry, globalLevel);
  const configs: Step[] = [];
  const configured: string[] = [];
  for (const [subject, wanted] of bySubject) {
    const steps = await configSteps(registry, wanted.at(-1)!, global.length > 0 ? globalLevel : undefined);
    configs.push(...steps);
    if (steps.length > 0) configured.push(subject);
  }
  const reservations: Step[] = [];
  for (const [context, inContext] of Map.groupBy(entries, ({ subject }) => contextOf(subject))) {
    const known = existing.find(({ subject }) => contextOf(subject) === context);
    reservations.push(...await reservationSteps(registry, inContext, known));
  }
  const opening: Step[] = [];
  const closing: Step[] = [];
  const changed = [...missing, ...deleted].map(({ subject }) => subject);
  for (const subject of new Set(changed)) {
    const target = await resolveSubject(registry, subject);
    if (!target.isAlias) continue;
    throw new OperationError(
      "conflict",
      `cannot import subject "${subject}": it is an alias of "${target.subject}"`,
    );
  }
  for (const subject of new Set([...changed, ...configured])) {
    const [open, close] = await modeSteps(registry, subject, {
      versions: before.get(subject) ?? [],
      force: resumed.has(subject),
    });
    opening.push(open);
    closing.push(close);
  }
  return {
    output: ([first]) => global.length > 0 && first!.error === null ? globalLevel! : null,
    // Configs are last: `normalize` would change the schema texts, `alias` would send a deletion to another subject,
    // and the deletion of a subject's last version removes its config.
    steps: [
      global,
      opening,
      versionSteps(registry, missing, existing),
      reservations,
      deleted.map((entry) => deletionStep(registry, entry)),
      configs,
      closing,
    ].flat(),
  };
}

/** Whether an interrupted import has begun a subject: it has a wanted version, and all its others are deleted. */
function isResumed(existing: readonly ExportedSchema[], wanted: readonly ExportedSchema[]): boolean {
  const identities = new Set(wanted.map(identityOf));
  const isWanted = (one: ExportedSchema) => identities.has(identityOf(one));
  return existing.some(isWanted) && existing.every((one) => one.deleted || isWanted(one));
}

/** The step that sets a subject to IMPORT, and the step that restores its mode. `versions` are those that it has. */
async function modeSteps(
  registry: RegistryApi,
  subject: string,
  { versions, force }: { readonly versions: readonly ExportedSchema[]; readonly force: boolean },
): Promise<[Step, Step]> {
  const own = await unlessMissing<{ readonly mode: string }>(
    registry.ask("GET", settingPath("mode", subject)),
  );
  const clears = !force && versions.length > 0 && await modeOf(registry, subject) !== "IMPORT";
  if (clears && versions.some(({ deleted }) => !deleted)) throw notEmpty(subject);
  const open = modeStep(registry, { subject, mode: "IMPORT", force, before: own?.mode, clears });
  const close = modeStep(registry, { subject, mode: own?.mode ?? null, force: true, before: "IMPORT" });
  return [open, { ...close, undoes: open }];
}

/**
 * Registers `entries`. A step warns if the registry or an earlier entry has its id, or an earlier entry its version.
 */
function versionSteps(
  registry: RegistryApi,
  entries: readonly ExportedSchema[],
  existing: readonly ExportedSchema[],
): Step[] {
  const owners = new Map(existing.map((one) => [idKey(one), one]));
  const earlier = new Map<string, ExportedSchema>();
  const stored = new Set(existing.flatMap((one) => one.deleted ? [] : `${one.version} ${one.subject}`));
  const contentOf = ({ schema, references = [] }: ExportedSchema) =>
    JSON.stringify([schema, references.map(({ subject, version }) => [subject, version])]);
  return entries.map((entry) => {
    const { subject, version, id } = entry;
    const [owner = entry, replaced = entry] = [
      owners.get(idKey(entry)),
      earlier.get(`${version} ${subject}`),
    ];
    owners.set(idKey(entry), owner);
    earlier.set(`${version} ${subject}`, entry);
    const areReferencesRegistered = (entry.references ?? []).every((to) =>
      stored.has(`${to.version} ${subjectSeenFrom(contextOf(subject), to.subject)}`)
    );
    const note = contentOf(owner) !== contentOf(entry)
      ? { warning: `subject "${owner.subject}" has another schema with the id ${id}` }
      : replaced.id !== id &&
        {
          risk: "data" as const,
          warning: `the input has version ${version} twice; id ${id} replaces id ${replaced.id}`,
        };
    return versionStep(registry, entry, { ...note, areReferencesRegistered });
  });
}

function versionStep(
  registry: RegistryApi,
  entry: ExportedSchema,
  { areReferencesRegistered, ...note }: Pick<Change, "risk" | "warning"> & {
    /** Whether the registry already has all schemas that this one refers to. */
    readonly areReferencesRegistered: boolean;
  },
): Step {
  const { subject, deleted: _deleted, config: _config, defaultLevel: _level, maxId: _maxId, ...schema } =
    entry;
  const change: Change = {
    action: "create",
    kind: "schema",
    name: shownSubject(subject),
    details: [`version ${entry.version}`, `id ${entry.id}`],
    ...note,
  };
  const register = () => registry.ask("POST", versionsPath(subject), schema);
  if (!areReferencesRegistered) {
    const caveat =
      `not checked: whether version ${entry.version} of subject "${subject}" is valid, because the schemas that it refers to are not imported yet`;
    return { ...step(change, register), caveat };
  }
  return step(change, register, () => mustBeValid(registry, { subject, body: schema }));
}

function deletionStep(registry: RegistryApi, { subject, version }: ExportedSchema): Step {
  return step(
    {
      action: "delete",
      kind: "schema",
      name: shownSubject(subject),
      details: [`version ${version}`, "soft"],
    },
    () => unlessMissing(registry.ask("DELETE", `${versionsPath(subject)}/${version}`)),
  );
}

async function globalLevelSteps(registry: RegistryApi, level: string): Promise<Step[]> {
  const before = await levelOf(registry, null);
  if (level === before) return [];
  return [optionalStep(
    {
      action: "change",
      kind: "schema",
      name: WHOLE_REGISTRY,
      details: [`compatibility: ${before} -> ${level}`],
    },
    `cannot set the global compatibility level to ${level}`,
    () => setLevel(registry, null, level),
  )];
}

/**
 * Restores a subject's config. A subject without its own compatibility level must keep the level that it inherited in
 * the source registry. So if it would inherit another one, the level is set on the subject. `newGlobal` is the global
 * level that an earlier step tries to set.
 */
async function configSteps(
  registry: RegistryApi,
  { subject, config, defaultLevel }: ExportedSchema,
  newGlobal: string | undefined,
): Promise<Step[]> {
  const { compatibilityLevel: compatibility = defaultLevel, ...others } = config ?? {};
  const path = settingPath("config", subject);
  const inherits = async () =>
    config === undefined &&
    (compatibility === undefined || compatibility === await levelOf(registry, subject));
  const isThere = config === undefined
    ? await inherits() && [undefined, compatibility].includes(compatibility && newGlobal)
    : printExact(config) === printExact(await unlessMissing(registry.ask("GET", path)) ?? null);
  if (isThere) return [];
  const details = [`compatibility: ${compatibility}`, ...Object.keys(others)];
  return [step({ action: "change", kind: "schema", name: shownSubject(subject), details }, async () => {
    if (!await inherits()) await registry.ask("PUT", path, { compatibility, ...others });
  })];
}

/**
 * Makes the registry assign only ids above the highest `maxId` of one context's `entries`. Lower ids must not be
 * reused, even if their schemas were permanently deleted, because records may still refer to them. `known` is any
 * version that the registry has in this context.
 *
 * Registries have no API for this, so the step imports a dummy schema with that id and deletes it again.
 */
async function reservationSteps(
  registry: RegistryApi,
  entries: readonly ExportedSchema[],
  known: ExportedSchema | undefined,
): Promise<Step[]> {
  const entry = entries.reduce((a, b) => (b.maxId ?? 0) > (a.maxId ?? 0) ? b : a);
  const id = entry.maxId ?? 0;
  const isUsed = async (by: ExportedSchema | undefined) =>
    by !== undefined && id <= (await maxIdOf(registry, by) ?? 0);
  if (entries.some((one) => id <= one.id) || await isUsed(known)) return [];
  const subject = subjectSeenFrom(contextOf(entry.subject), PLACEHOLDER);
  const reserve = async () => {
    if (await isUsed(entry)) return;
    await setMode(registry, { subject, mode: "IMPORT", force: false });
    try {
      await registry.ask("POST", versionsPath(subject), { id, version: 1, schema: `"null"` });
      await registry.ask("DELETE", `${versionsPath(subject)}/1`);
      await registry.ask("DELETE", `${versionsPath(subject)}/1?permanent=true`);
    } finally {
      await setMode(registry, { subject, mode: null, force: false });
    }
  };
  return [optionalStep(
    {
      action: "change",
      kind: "schema",
      name: shownSubject(subject),
      details: [`reserves the ids up to ${id}`],
    },
    `cannot reserve the schema ids up to ${id}, which the source registry has used; new schemas may reuse them`,
    reserve,
  )];
}

/** An independent step. `failure` begins the message if the registry refuses it. */
function optionalStep(change: Change, failure: string, run: () => Promise<unknown>): Step {
  const refused = (error: unknown) => {
    throw codeOf(error) === null ? error : new OperationError("conflict", `${failure}: ${messageOf(error)}`);
  };
  return { ...step(change, () => run().catch(refused)), isIndependent: true };
}

function identityOf({ subject, version, id, schema }: ExportedSchema): string {
  return JSON.stringify([subject, version, id, schema]);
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

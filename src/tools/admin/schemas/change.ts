/** The plans that register a schema, delete versions, and set the compatibility level or the mode of a subject. */

import type { SchemaBody } from "../../registry/schema_finder.ts";
import {
  contextOf,
  parseSubject,
  qualifiedSubject,
  subjectSeenFrom,
  subjectText,
} from "../../registry/subjects.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { type Plan, planOf, type Step, step } from "../plan.ts";
import {
  codeOf,
  incompatibilitiesOf,
  modeOf,
  type RegistryApi,
  resolveSubject,
  type SchemaEntry,
  seen,
  settingPath,
  subjectPath,
  UNKNOWN,
  unlessMissing,
  versionsPath,
} from "./registry_api.ts";
import type { ExportedSchema } from "./export.ts";
import { linkImports } from "./imports.ts";
import { versionsOf } from "./registry_reader.ts";

/** The name of the whole registry in a plan, as in a cluster file. */
export const WHOLE_REGISTRY = "*";
/** The registry's error codes for a subject or version that is already soft-deleted. */
const DELETED_ALREADY: readonly unknown[] = [40404, 40406];

/** The name of a subject in a plan and in a cluster file. Null is the whole registry. */
export function shownSubject(subject: string | null): string {
  return subject === WHOLE_REGISTRY || subject === "" ? qualifiedSubject(subject) : subject ?? WHOLE_REGISTRY;
}

/** Throws if `mode` is one in which the registry refuses this change of a subject. */
export function mustBeWritable(subject: string, mode: string | null, { registers = false } = {}): void {
  if (mode?.startsWith("READONLY") || (registers && (mode ?? "READWRITE") !== "READWRITE")) {
    throw new OperationError("conflict", `cannot change subject "${subject}": its mode is ${mode}`);
  }
}

/** The fields of a change that name the subject which it changes. */
function named({ subject, warning }: Target): Pick<Change, "name" | "warning"> {
  return { name: shownSubject(subject), ...warning !== undefined && { warning } };
}

type Target = { readonly subject: string | null; readonly warning?: string };

/**
 * Returns the subject whose config or mode is to be changed: for an alias, the subject behind it. A removal instead
 * targets the alias itself if that has the setting, because there is no other way to remove it.
 */
async function settingTarget(
  registry: RegistryApi,
  { setting, subject, removes }: {
    readonly setting: "config" | "mode";
    readonly subject: string | null;
    readonly removes: boolean;
  },
): Promise<Target> {
  if (subject === null) return { subject };
  const target = await resolveSubject(registry, subject);
  const isOwn = target.isAlias && removes &&
    await unlessMissing(registry.ask("GET", settingPath(setting, subject))) !== undefined;
  // The settings of the default context, `:.:`, are those of the whole registry.
  if (!isOwn) return { ...target, subject: target.subject || null };
  const effect = setting === "config" ? "this removes the alias" : "this removes the mode of the alias";
  return { subject, warning: `it is an alias of "${target.subject}", whose settings stay; ${effect}` };
}

interface Registration {
  readonly subject: string;
  readonly body: object;
  readonly query?: string;
}

/** Registers a schema without a plan, as a producer does. Returns its id. */
export async function registerSchema(
  registry: RegistryApi,
  { subject, body, query = "" }: Registration,
): Promise<number> {
  try {
    return (await registry.ask("POST", versionsPath(subject) + query, body) as SchemaEntry).id;
  } catch (error) {
    if (codeOf(error) !== INCOMPATIBLE_SCHEMA) throw error;
    // The registry's message is a dump that includes the old schema. It stays if the check has no other explanation.
    const reasons = await incompatibilitiesOf(registry, { subject, body }).catch(() => null);
    throw reasons?.length ? Object.assign(error as Error, { message: refusalText(subject, reasons) }) : error;
  }
}

/** Like {@link registerSchema}, but first registers the files that the schema imports. */
export async function registerWithImports(
  registry: RegistryApi,
  { subject, body, query = "" }: Registration & { readonly body: SchemaBody },
): Promise<number> {
  const linked = await linkImports(
    registry,
    body,
    (subject, body) => registerSchema(registry, { subject, body }),
  );
  return await registerSchema(registry, { subject, body: linked.body, query });
}

const INCOMPATIBLE_SCHEMA = 40901;

function refusalText(subject: string, reasons: readonly string[]): string {
  return `subject "${subject}" refuses the schema: ${reasons.join("; ")}`;
}

interface NextVersion {
  readonly subject: string;
  readonly body: SchemaBody;
  readonly normalize: boolean;
  /** The version from which the schema was edited. If the subject has a later one, the edit would undo its changes. */
  readonly basedOn?: unknown;
}

/**
 * Plans the next version of a subject, after those of the files that it imports. The plan is empty if the subject has
 * the schema. Its output is the id.
 */
export async function planRegistration(registry: RegistryApi, wanted: NextVersion): Promise<Plan<number>> {
  const steps: Step[] = [];
  for (const { name, body } of (await linkImports(registry, wanted.body)).missing) {
    steps.push(...(await planVersion(registry, { subject: name, body, normalize: false })).steps);
  }
  const plan = await planVersion(registry, wanted);
  return { ...plan, steps: [...steps, ...plan.steps] };
}

/** Like {@link planRegistration}, but its output is the registered version, which only a look-up tells. */
export async function planEdit(
  registry: RegistryApi,
  wanted: Omit<NextVersion, "normalize">,
): Promise<Plan<SchemaEntry>> {
  const plan = await planRegistration(registry, { ...wanted, normalize: false });
  return {
    ...plan,
    output: async () => await registry.ask("POST", subjectPath(wanted.subject), wanted.body) as SchemaEntry,
  };
}

async function planVersion(
  registry: RegistryApi,
  { subject, body: given, normalize, basedOn }: NextVersion,
): Promise<Plan<number>> {
  const query = `?normalize=${normalize}`;
  // The registry can neither find nor check a schema before it has its imports.
  const { body, missing } = await linkImports(registry, given);
  const versions = await seen<number[]>(registry.ask("GET", versionsPath(subject)));
  const target = await resolveSubject(registry, subject);
  const latest = Array.isArray(versions) ? versions.at(-1) : basedOn;
  if (basedOn !== undefined && latest !== basedOn) {
    throw new OperationError(
      "conflict",
      `this edit began with version ${basedOn} of subject "${target.subject}", but its latest version is now ${latest}`,
      "Copy your changes, and begin again with the latest version.",
    );
  }
  const found = Array.isArray(versions) && missing.length === 0
    ? await sameVersion(registry, { subject, body, query }, target.subject)
    : null;
  if (found !== null) return { steps: [], output: () => found.id };
  let id = -1;
  const change: Change = {
    action: versions === undefined ? "create" : "change",
    kind: "schema",
    ...named(target),
    details: [`new ${body.schemaType} version`],
  };
  const check = async () => {
    mustBeWritable(target.subject, await modeOf(registry, target.subject || null), { registers: true });
    const reasons = missing.length > 0 ? null : await incompatibilitiesOf(registry, { subject, body });
    if (reasons === null) return;
    throw new OperationError(
      "conflict",
      refusalText(target.subject, reasons),
    );
  };
  const run = async () => id = await registerWithImports(registry, { subject, body: given, query });
  return { steps: [{ ...step(change, run, check), idInput: [versions, body, normalize] }], output: () => id };
}

/** Returns the version of a subject that a registration of `body` would return; null if it may add one. */
async function sameVersion(
  registry: RegistryApi,
  { subject, body, query = "" }: Registration,
  behind: string,
): Promise<SchemaEntry | null> {
  const found = await seen<SchemaEntry>(registry.ask("POST", subjectPath(subject) + query, body));
  // A look-up also searches the subjects of this name in other contexts.
  if (typeof found !== "object" || found.subject !== behind) return null;
  // A new version inherits the metadata and rules of the latest version and of the config, and may differ by them.
  for (
    const path of [
      `${versionsPath(subject)}/latest`,
      `${settingPath("config", behind || null)}?defaultToGlobal=true`,
    ]
  ) {
    const source = await seen<object>(registry.ask("GET", path));
    if (typeof source !== "object") return null;
    if (Object.entries(source).some(([name, value]) => value && /(metadata|ruleSet)$/i.test(name))) {
      return null;
    }
  }
  return found;
}

/** Plans the deletion of a subject, or of one version. A permanent deletion follows a soft one. */
export async function planDeletion(
  registry: RegistryApi,
  { subject, version, permanent }: {
    readonly subject: string;
    readonly version: number | undefined;
    readonly permanent: boolean;
  },
): Promise<Plan> {
  const path = version === undefined ? subjectPath(subject) : `${versionsPath(subject)}/${version}`;
  const target = await resolveSubject(registry, subject);
  const chosen = async (query: string) => {
    const all = await seen<number[]>(registry.ask("GET", versionsPath(subject) + query)) ?? [];
    return all === UNKNOWN ? all : all.filter((one) => version === undefined || one === version);
  };
  const live = await chosen("");
  const stored = permanent ? await chosen("?deleted=true") : [];
  const settings = await lostSettings(registry, target.isAlias ? target.subject : subject, version);
  // The registry would refuse only the permanent deletion, after it has made the soft one.
  const mustBeErasable = async () => {
    if (stored !== UNKNOWN && stored.length > 0) {
      await mustBeUnusedByDeleted(registry, target.subject, stored);
    }
  };
  const deletion = (versions: number[] | typeof UNKNOWN, how: string, run: () => Promise<unknown>): Step => {
    const numbers = versions === UNKNOWN || versions.length === 0 ? version ?? UNKNOWN : versions.join(" ");
    const details = [`${String(numbers).includes(" ") ? "versions" : "version"} ${numbers}`, how];
    const warning = [target.warning, how === "soft" && settings].filter(Boolean).join("; ");
    return step(
      {
        action: "delete",
        kind: "schema",
        ...named(target),
        details,
        risk: "data",
        ...warning && { warning },
      },
      run,
      async () => {
        if (versions.length === 0) {
          throw new OperationError(
            "missing",
            `subject "${target.subject}" has no version ${version ?? "to delete"}`,
          );
        }
        mustBeWritable(target.subject, await modeOf(registry, target.subject || null));
        if (versions === UNKNOWN) return;
        for (const one of versions) await mustBeUnused(registry, subject, one);
        if (how === "soft" || live.length === 0) await mustBeErasable();
      },
    );
  };
  const soft = deletion(live, "soft", async () => {
    await mustBeErasable();
    await registry.ask("DELETE", path).catch((error) => {
      if (!permanent || !DELETED_ALREADY.includes(codeOf(error))) throw error;
    });
  });
  if (!permanent) return planOf(soft);
  const deletePermanently = () => registry.ask("DELETE", `${path}?permanent=true`);
  return planOf(
    ...live.length > 0 ? [soft] : [],
    deletion(stored, "permanent", deletePermanently),
  );
}

/** Warns of the config and the mode that a registry removes with the last version of a subject. */
async function lostSettings(
  registry: RegistryApi,
  subject: string,
  version: number | undefined,
): Promise<string | undefined> {
  const live = await seen<number[]>(registry.ask("GET", versionsPath(subject)));
  if (live === undefined) return undefined;
  if (live !== UNKNOWN && version !== undefined && live.some((one) => one !== version)) return undefined;
  const config = await seen<object>(registry.ask("GET", settingPath("config", subject)));
  const mode = await seen<object>(registry.ask("GET", settingPath("mode", subject)));
  if (live === UNKNOWN || config === UNKNOWN || mode === UNKNOWN) {
    return "not checked: whether this also removes its settings";
  }
  return settingsWarning({ ...config, ...mode });
}

/** The warning that a deletion removes these settings of a subject; undefined if there are none. */
export function settingsWarning(settings: object): string | undefined {
  const texts = Object.entries(settings).map(([name, value]) =>
    name === "compatibilityLevel" ? `compatibility ${value}` : name === "mode" ? `mode ${value}` : name
  );
  return texts.length === 0 ? undefined : `this also removes its settings: ${texts.join(", ")}`;
}

async function mustBeUnused(registry: RegistryApi, subject: string, version: number): Promise<void> {
  const path = `${versionsPath(subject)}/${version}/referencedby`;
  const [id] = await unlessMissing<number[]>(registry.ask("GET", path)) ?? [];
  if (id === undefined) return;
  throw new OperationError("conflict", `schema ${id} refers to version ${version} of subject "${subject}"`);
}

/** Throws if a soft-deleted schema refers to one of `versions`. The route `referencedby` leaves such schemas out. */
async function mustBeUnusedByDeleted(
  registry: RegistryApi,
  subject: string,
  versions: readonly number[],
): Promise<void> {
  const name = subjectText(parseSubject(subject));
  const all = await seen<ExportedSchema[]>(versionsOf(registry, ""));
  for (const one of Array.isArray(all) ? all : []) {
    if (!one.deleted || (one.subject === name && versions.includes(one.version))) continue;
    const used = one.references?.find((to) =>
      subjectSeenFrom(contextOf(one.subject), to.subject) === name && versions.includes(to.version)
    );
    if (used === undefined) continue;
    throw new OperationError(
      "conflict",
      `the soft-deleted version ${one.version} of subject "${one.subject}" refers to version ${used.version} ` +
        `of subject "${subject}"; delete it permanently first`,
    );
  }
}

/** Plans a new compatibility level. A null `subject` is the whole registry; a null `level` removes the config. */
export async function planLevel(
  registry: RegistryApi,
  { subject: name, level }: { readonly subject: string | null; readonly level: string | null },
): Promise<Plan> {
  const target = await settingTarget(registry, { setting: "config", subject: name, removes: level === null });
  const { subject } = target;
  const path = settingPath("config", subject);
  const own = await seen<Readonly<Record<string, unknown>>>(registry.ask("GET", path));
  if (level === null && own === undefined) return planOf();
  const { compatibilityLevel: before, ...others } = own === UNKNOWN ? { compatibilityLevel: own } : own ?? {};
  const details = [
    `compatibility: ${before ?? "default"} -> ${level ?? "default"}`,
    ...level === null ? Object.keys(others).map((name) => `${name}: default`) : [],
  ];
  return planOf(step(
    { action: "change", kind: "schema", ...named(target), details },
    () => setLevel(registry, subject, level),
    async () => subject !== null && mustBeWritable(subject, await modeOf(registry, subject)),
  ));
}

/** Sets the compatibility level of a subject, or with null removes its config. */
export function setLevel(
  registry: RegistryApi,
  subject: string | null,
  level: string | null,
): Promise<unknown> {
  const path = settingPath("config", subject);
  return level === null
    ? unlessMissing(registry.ask("DELETE", path))
    : registry.ask("PUT", path, { compatibility: level });
}

interface ModeChange {
  /** Null for the whole registry. */
  readonly subject: string | null;
  /** Null removes the mode. */
  readonly mode: string | null;
  /** Whether IMPORT is allowed although there are schemas. */
  readonly force: boolean;
}

export async function planMode(registry: RegistryApi, given: ModeChange): Promise<Plan> {
  const target = await settingTarget(registry, {
    setting: "mode",
    subject: given.subject,
    removes: given.mode === null,
  });
  const wanted = { ...given, ...target };
  const { subject, mode, force } = wanted;
  const own = await seen<{ readonly mode: string }>(registry.ask("GET", settingPath("mode", subject)));
  if (mode === null && own === undefined) return planOf();
  const before = own === UNKNOWN ? own : own?.mode;
  if (mode !== "IMPORT" || force || own === UNKNOWN || await modeOf(registry, subject) === mode) {
    return planOf(modeStep(registry, { ...wanted, before }));
  }
  const has = async (query: string) => {
    const path = subject === null ? "/subjects" : versionsPath(given.subject!);
    return (await unlessMissing<unknown[]>(registry.ask("GET", path + query)) ?? []).length > 0;
  };
  const hasLive = await has("");
  const made = modeStep(registry, { ...wanted, before, clears: !hasLive && await has("?deleted=true") });
  return planOf({ ...made, check: hasLive ? () => Promise.reject(notEmpty(subject)) : undefined });
}

/** The refusal of IMPORT. It has the words of Confluent's registry, which people search for. */
export function notEmpty(subject: string | null): OperationError {
  const name = subject === null ? "the registry" : `subject "${subject}"`;
  return new OperationError(
    "conflict",
    `Cannot import since found existing subjects: ${name} has other schemas`,
  );
}

/** `clears` is true if the registry removes soft-deleted versions, as it does when IMPORT begins without force. */
export function modeStep(
  registry: RegistryApi,
  { before, clears, ...wanted }: ModeChange & Target & {
    readonly before: string | undefined;
    readonly clears?: boolean;
  },
): Step {
  const loss = "IMPORT removes its soft-deleted versions permanently";
  const change: Change = {
    action: "change",
    kind: "schema",
    ...named(wanted),
    details: [`mode: ${before ?? "default"} -> ${wanted.mode ?? "default"}`],
    ...clears && { risk: "data", warning: [wanted.warning ?? [], loss].flat().join("; ") },
  };
  return step(change, () => setMode(registry, wanted));
}

export function setMode(registry: RegistryApi, { subject, mode, force }: ModeChange): Promise<unknown> {
  const path = settingPath("mode", subject);
  // The mode may be gone already: deleting the last version of a subject removes it.
  return mode === null
    ? unlessMissing(registry.ask("DELETE", path))
    : registry.ask("PUT", force ? `${path}?force=true` : path, { mode });
}

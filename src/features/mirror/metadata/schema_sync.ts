/**
 * Copies the schemas of the source's registry with their ids, as `sluice schema export` and `import` do, and reports
 * each subject that this cluster does not have completely.
 */

import { carryOut } from "../../../tools/admin/plan.ts";
import { matchStored } from "../../../tools/admin/schemas/equivalence.ts";
import {
  encryptedSubjects,
  type ExportedSchema,
  exportOf,
  KEYS_NOT_COPIED,
} from "../../../tools/admin/schemas/export.ts";
import { planImport } from "../../../tools/admin/schemas/import.ts";
import {
  idKey,
  levelOf,
  type RegistryApi,
  type SchemaEntry,
  type SchemaVersion,
  seen,
  settingOwnersOf,
  settingPath,
  unlessMissing,
  versionKey,
} from "../../../tools/admin/schemas/registry_api.ts";
import {
  RegistryReader,
  type SubjectConfig,
  versionsOf,
} from "../../../tools/admin/schemas/registry_reader.ts";
import type { SourceProbe } from "../plugin.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import { printExact } from "../../../common/core/text/exact_json.ts";
import type { Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { type MirrorNotice, withCause } from "../../../common/protocol/own/mirrors.ts";
import { contextOf, DEFAULT_CONTEXT, topicOf } from "../../../tools/registry/subjects.ts";
import type { MirrorContext, MirrorNode } from "../context.ts";
import { openSourceRegistry } from "../source_client.ts";
import { subjectNotice, type SyncResult } from "./notices.ts";

/** Bounds the load on a registry without new ids. A rate limit there is shared with the source's own clients. */
const REREADS_PER_PASS = 20;

const CONFIGS_NOT_LISTED =
  "the source's registry cannot list the configs of subjects without versions, such as aliases; set those here yourself";

export class SchemaSync {
  /** The subjects of both sides, each with its topic. */
  readonly subjects = new Map<string, string>();
  readonly #mirror: MirrorContext;
  readonly #node: MirrorNode;
  #listsConfigs = true;
  /** How the global compatibility levels differed in the last full pass. */
  #levelDifference: string | null = null;
  #reader: RegistryReader | null = null;
  /** Identifies the versions and configs of the last complete import. */
  #imported = "";
  /** The last id that was searched for. It may belong to a subject that the mirror's user cannot see. */
  #searchedId = 0;

  constructor(mirror: MirrorContext, node: MirrorNode) {
    this.#mirror = mirror;
    this.#node = node;
  }

  /** What the user must set here. Only `verify` and `promote` report it. */
  get caveats(): MirrorNotice[] {
    return [this.#listsConfigs ? null : CONFIGS_NOT_LISTED, this.#levelDifference]
      .flatMap((reason) => reason === null ? [] : subjectNotice("note", { name: "", reason }));
  }

  /** With `isFull`, reads both registries completely instead of relying on earlier passes. */
  async run({ isFull }: { readonly isFull: boolean }): Promise<SyncResult> {
    const { settings, broker } = this.#mirror;
    const source = await openSourceRegistry(settings, broker, { isClosed: () => !this.#mirror.isRunning });
    if (source === null) return { notices: [], compared: 0 };
    if (isFull) {
      this.#reader = null;
      this.#imported = "";
      this.#listsConfigs = true;
    }
    const reader = await this.#read(source).finally(() => this.#remember(this.#reader?.listed ?? []));
    const versions = versionsIn(reader);
    const notices = [...reader.failures].map(([name, error]) =>
      subjectNotice("pending", { name, reason: withCause("cannot read it at the source", error) })
    );
    // An import sets the source's global level on the subjects that would inherit another one here.
    const fingerprint = `${await seen(levelOf(source, null))} ${fingerprintOf(reader)}`;
    if (fingerprint !== this.#imported) {
      const problems = await this.#import(await exportOf(source, reader.subjects));
      this.#imported = problems.length === 0 ? fingerprint : "";
      notices.push(...problems);
    }
    notices.push(...await this.#copyUnusedConfigs(source, reader));
    if (isFull) this.#levelDifference = await levelDifference({ source, local: await this.#openLocal() });
    return {
      notices: [...notices, ...encryptionNotices(versions)],
      compared: new Set(versions.map(idKey)).size,
    };
  }

  /** An import covers only subjects with versions. Others can have a config too, such as an alias. */
  async #copyUnusedConfigs(
    source: RegistryApi,
    { subjects, failures }: RegistryReader,
  ): Promise<MirrorNotice[]> {
    if (!this.#listsConfigs) return [];
    const owners = await settingOwnersOf(source);
    this.#listsConfigs = owners !== null;
    const names = (owners?.configs ?? []).filter((name) => name !== null)
      .filter((name) => !subjects.get(name)?.versions.length && !failures.has(name));
    if (names.length === 0) return [];
    this.#remember(names);
    const local = await this.#openLocal();
    const notices = [];
    for (const name of names) {
      try {
        await copyConfig(name, { source, local });
      } catch (error) {
        notices.push(
          subjectNotice("pending", { name, reason: withCause("its config is not copied", error) }),
        );
      }
    }
    return notices;
  }

  /** Registries assign ids in ascending order, so one request usually shows whether any subject has a new schema. */
  async #read(source: RegistryApi): Promise<RegistryReader> {
    const reader = this.#reader ??= new RegistryReader(source, "");
    await reader.read({ rereads: REREADS_PER_PASS });
    const nextId = highestIdIn(reader) + 1;
    if (nextId === this.#searchedId) return reader;
    if (typeof await seen(source.ask("GET", `/schemas/ids/${nextId}`)) !== "object") return reader;
    this.#searchedId = nextId;
    await reader.read({ rereads: Infinity });
    if (highestIdIn(reader) >= nextId) return reader;
    // After a permanent deletion, a known version number may have a new schema.
    this.#reader = new RegistryReader(source, "");
    await this.#reader.read();
    return this.#reader;
  }

  /** Imports what this cluster lacks, and returns notices about what it still lacks afterwards. */
  async #import(exported: readonly ExportedSchema[]): Promise<MirrorNotice[]> {
    const local = await this.#openLocal();
    const stored = await versionsOf(local, "");
    this.#remember(
      [...stored, ...exported.flatMap(({ references = [] }) => references)].map(({ subject }) => subject),
    );
    const { entries, collisions } = await matchStored(local, { entries: exported, stored });
    const reasons = new Map(
      collisions.map((
        { subject, id },
      ) => [subject, `its id ${id} belongs to another schema in this cluster`]),
    );
    for (const { subject, version } of replacements(stored, entries)) {
      if (reasons.has(subject)) continue;
      reasons.set(
        subject,
        `version ${version} is another schema in this cluster; to copy the subject again, ` +
          "delete it here, which can make records with the old schema unreadable",
      );
    }
    const wanted = entries.filter(({ subject }) => !reasons.has(subject));
    const plan = await planImport(local, [...onlyStored(stored, wanted), ...wanted]);
    // A schema that this registry refuses must not hold up the others.
    const steps = plan.steps.map((one) =>
      one.changes[0]?.action === "create" ? { ...one, isIndependent: true } : one
    );
    for (const { change, error } of await carryOut(null, { steps })) {
      const name = this.subjects.has(change.name) ? change.name : "";
      if (error !== null && !reasons.has(name)) reasons.set(name, withCause("the import has failed", error));
    }
    for (const { subject, version, id } of missingFrom(await versionsOf(local, ""), wanted)) {
      if (!reasons.has(subject)) {
        reasons.set(subject, `version ${version} with the id ${id} is missing in this cluster`);
      }
    }
    return [...reasons].map(([name, reason]) => subjectNotice("pending", { name, reason }));
  }

  /** Opens this cluster's registry, which refuses the mirror's writes once the controller has recorded a promotion. */
  #openLocal(): Promise<RegistryApi> {
    let refusal: Error | null = null;
    return this.#node.openRegistry(async () => {
      // After one refusal, the remaining writes of an import do not each wait for the controller.
      refusal ??= await this.#mirror.update({}).then(
        () => null,
        (cause) => new Error(messageOf(cause), { cause }),
      );
      if (refusal !== null) throw refusal;
    });
  }

  #remember(subjects: Iterable<string>): void {
    for (const subject of subjects) this.subjects.set(subject, topicOf(subject));
  }
}

async function copyConfig(
  subject: string,
  { source, local }: Record<"source" | "local", RegistryApi>,
): Promise<void> {
  const path = settingPath("config", subject);
  const wanted = await unlessMissing<SubjectConfig>(source.ask("GET", path));
  if (wanted === undefined) return;
  if (printExact(wanted) === printExact(await unlessMissing(local.ask("GET", path)) ?? null)) return;
  const { compatibilityLevel: compatibility, ...others } = wanted;
  await local.ask("PUT", path, { compatibility, ...others });
}

async function levelDifference(
  { source, local }: Record<"source" | "local", RegistryApi>,
): Promise<string | null> {
  const [wanted, actual] = [await unlessMissing<string>(levelOf(source, null)), await levelOf(local, null)];
  return wanted === undefined || wanted === actual
    ? null
    : `the global compatibility level is ${wanted} at the source and ${actual} here; set it here yourself`;
}

function versionsIn({ subjects }: RegistryReader): SchemaVersion[] {
  return [...subjects.values()].flatMap(({ versions }) => versions);
}

function highestIdIn(reader: RegistryReader): number {
  return versionsIn(reader).filter(({ subject }) => contextOf(subject) === DEFAULT_CONTEXT).reduce(
    (highest, { id }) => Math.max(highest, id),
    0,
  );
}

function fingerprintOf({ subjects }: RegistryReader): string {
  const lines = [...subjects].map(([subject, { config = null, versions }]) =>
    printExact([subject, config, versions.map(({ version, id, deleted = false }) => [version, id, deleted])])
  );
  return JSON.stringify(lines.sort());
}

/**
 * The versions of mirrored subjects that the source has deleted permanently. They stay, because records may still use
 * them, and an import accepts only a subject whose versions are all in its input.
 */
function onlyStored(stored: readonly SchemaVersion[], wanted: readonly SchemaVersion[]): SchemaVersion[] {
  const subjects = new Set(wanted.map(({ subject }) => subject));
  const keys = new Set(wanted.map(versionKey));
  return stored.filter((one) => !one.deleted && subjects.has(one.subject) && !keys.has(versionKey(one)));
}

/** The versions of the source that have another id here, as after the source has deleted and recreated a subject. */
function replacements(stored: readonly SchemaVersion[], wanted: readonly SchemaVersion[]): SchemaVersion[] {
  const liveIds = new Map(stored.filter(({ deleted }) => !deleted).map((one) => [versionKey(one), one.id]));
  return wanted.filter((one) => (liveIds.get(versionKey(one)) ?? one.id) !== one.id);
}

/** A registry drops a soft-deleted version when its schema is registered again, so only the id of such a version counts. */
function missingFrom(stored: readonly SchemaVersion[], wanted: readonly SchemaVersion[]): SchemaVersion[] {
  const ids = new Set(stored.map(idKey));
  const idsByVersion = new Map(stored.map((one) => [versionKey(one), one.id]));
  return wanted.filter((one) =>
    one.deleted ? !ids.has(idKey(one)) : idsByVersion.get(versionKey(one)) !== one.id
  );
}

// Checks the schemas of a source before its mirror is created.

/** A large registry must not prevent the creation. The running mirror makes the same checks without a time limit. */
const READ_TIMEOUT_MS = 5_000;
const MAX_NAMED_IDS = 10;

function encryptionNotices(versions: readonly SchemaEntry[]): MirrorNotice[] {
  return encryptedSubjects(versions).sort().map((name) =>
    subjectNotice("note", { name, reason: KEYS_NOT_COPIED })
  );
}

/** Throws if an id has different schemas on the two sides. `local` is null if this cluster has no schemas. */
export async function probeSchemas(
  source: RegistryApi,
  { local, timers }: { readonly local: RegistryApi | null; readonly timers: Timers },
): Promise<Pick<SourceProbe, "notices" | "subjects">> {
  const entries = await within(timers, READ_TIMEOUT_MS, seen<SchemaEntry[]>(versionsOf(source, "")));
  if (!Array.isArray(entries)) {
    const reason = `not checked yet for colliding ids and encryption rules; see "sluice mirror status"`;
    return { notices: [subjectNotice("note", { name: "", reason })], subjects: new Map() };
  }
  if (local !== null) {
    const { collisions } = await matchStored(local, { entries, stored: await versionsOf(local, "") });
    const ids = [...new Set(collisions.map(({ id }) => String(id)))];
    if (ids.length > 0) {
      throw new Error(
        `these schema ids collide with other schemas in this cluster: ${firstOf(ids, MAX_NAMED_IDS)}; ` +
          "delete the local schemas permanently, or create the mirror without a registry",
      );
    }
  }
  return {
    notices: encryptionNotices(entries),
    subjects: new Map(entries.map(({ subject }) => [subject, topicOf(subject)])),
  };
}

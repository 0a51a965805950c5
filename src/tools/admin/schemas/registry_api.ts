/** The paths of Confluent's REST API for schema registries, and the requests that only read. */

import { isFields } from "../../../common/core/text/exact_json.ts";
import { urlPath } from "../../../common/core/text/url_path.ts";
import {
  contextOf,
  parseSubject,
  subjectBehind,
  subjectSegment,
  subjectText,
} from "../../registry/subjects.ts";

/** A schema registry over HTTP: Sluice's, or any other with Confluent's routes. */
export interface RegistryApi {
  /** Returns the JSON of the response. For an error response, throws an error with the registry's numeric `code`. */
  ask(method: string, path: string, body?: unknown): Promise<unknown>;
}

/** A schema in a registry's response. */
export interface SchemaEntry {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** The schema type. The registry omits it for Avro. */
  readonly schemaType?: string;
  readonly schema: string;
  readonly references?: readonly { readonly subject: string; readonly version: number }[];
  readonly metadata?: unknown;
  readonly ruleSet?: unknown;
}

export interface SchemaVersion extends SchemaEntry {
  /** Whether the version is soft-deleted. */
  readonly deleted?: boolean | undefined;
}

/** Identifies a version within a registry. */
export const versionKey = ({ subject, version }: Pick<SchemaEntry, "subject" | "version">): string =>
  `${version} ${subject}`;

/** Identifies a schema within a registry. Each context has its own ids. */
export const idKey = ({ subject, id }: SchemaEntry): string => `${id} ${contextOf(subject)}`;

export const subjectPath = (subject: string): string => urlPath("subjects", subjectSegment(subject));
export const versionsPath = (subject: string): string => `${subjectPath(subject)}/versions`;

/** The path of a subject's config or mode; for null, that of the whole registry. */
export function settingPath(setting: "config" | "mode", subject: string | null): string {
  return subject === null ? urlPath(setting) : urlPath(setting, subjectSegment(subject));
}

/** The code of a registry's error response, such as 40401; null for any other error. It begins with the HTTP status. */
export function codeOf(error: unknown): number | null {
  return error instanceof Error && "code" in error && typeof error.code === "number" ? error.code : null;
}

/** Resolves to a registry's response, or to undefined if its status is 404. */
export async function unlessMissing<T>(response: Promise<unknown>): Promise<T | undefined> {
  try {
    return await response as T;
  } catch (error) {
    if (String(codeOf(error)).startsWith("404")) return undefined;
    throw error;
  }
}

/** What a plan shows in place of something that the registry does not tell. */
export const UNKNOWN = "unknown";

/** Like `unlessMissing`, with {@link UNKNOWN} for any other error response: reading must not stop a change. */
export function seen<T>(response: Promise<unknown>): Promise<T | undefined | typeof UNKNOWN> {
  return unlessMissing<T>(response).catch((error) => {
    if (codeOf(error) !== null) return UNKNOWN;
    throw error;
  });
}

/** The subjects and contexts with a config of their own, and those with a mode. Null is the whole registry. */
export interface SettingOwners {
  readonly configs: readonly (string | null)[];
  readonly modes: readonly (string | null)[];
  /** True if this user may not read the settings of the whole registry and of contexts. */
  readonly hidesShared?: boolean;
}

/** Returns null if the registry cannot list them. Only Sluice's has this route. */
export async function settingOwnersOf(registry: RegistryApi): Promise<SettingOwners | null> {
  const found = await seen<SettingOwners>(registry.ask("GET", "/v1/metadata/settings"));
  return found !== UNKNOWN && Array.isArray(found?.configs) && Array.isArray(found.modes) ? found : null;
}

/** Returns the effective compatibility level of a subject or context, or the global level for null. */
export async function levelOf(registry: RegistryApi, subject: string | null): Promise<string | undefined> {
  const config = await registry.ask("GET", `${settingPath("config", subject)}?defaultToGlobal=true`);
  return (config as { readonly compatibilityLevel?: string }).compatibilityLevel;
}

/** Returns the effective mode of a subject; null if the registry does not tell, because not all have modes. */
export async function modeOf(registry: RegistryApi, subject: string | null): Promise<string | null> {
  try {
    const found = await registry.ask("GET", `${settingPath("mode", subject)}?defaultToGlobal=true`);
    return (found as { readonly mode?: string }).mode ?? null;
  } catch (error) {
    if (codeOf(error) === null) throw error;
    return null;
  }
}

/** Returns why a schema cannot be the next version of a subject; null if it can. Changes nothing. */
export async function incompatibilitiesOf(
  registry: RegistryApi,
  { subject, body }: { readonly subject: string; readonly body: object },
): Promise<string[] | null> {
  const path = `/compatibility${versionsPath(subject)}?verbose=true`;
  const response = await registry.ask("POST", path, body).catch((error) => {
    // An unknown subject has no versions, so any schema is compatible.
    if (codeOf(error) === 40401) return { is_compatible: true };
    throw error;
  });
  const { is_compatible: isCompatible, messages } = isFields(response) ? response : {};
  return isCompatible === true
    ? null
    : Array.isArray(messages)
    ? messages.map(String).flatMap(plainReason)
    : [];
}

const REASON = /^\{errorType:['"]\w+['"], description:['"](.*?)['"](?:, additionalInfo:'(.*)')?\}$/s;

/** Rewrites a message in the notation of Confluent's registry as a sentence. Leaves out the text of the old schema. */
function plainReason(message: string): string[] {
  if (message.startsWith("{oldSchema:")) return [];
  const version = /^\{oldSchemaVersion: (\d+)\}$/.exec(message)?.[1];
  if (version !== undefined) return [`the old schema is version ${version}`];
  const level = /^\{validateFields: '\w+', compatibility: '(\w+)'\}$/.exec(message)?.[1];
  if (level !== undefined) return [`the compatibility level is ${level}`];
  const [, description, info = ""] = REASON.exec(message) ?? [];
  if (description === undefined) return [message];
  const [, text = description, field] = /^(.*) \(field ([^ ]+)\)$/s.exec(description) ?? [];
  const sentence = text.replace(/^(The|A|An) /, (article) => article.toLowerCase());
  const detail = info.replace(
    /^reader type: (\w+) not compatible with writer type: (\w+)$/,
    (_, reader, writer) => `${reader} cannot read ${writer}`.toLowerCase(),
  );
  const named = field === undefined
    ? sentence
    : `field ${field}: ${sentence.replace(/ \(path '[^']*'\)| at path '[^']*'/, "")}`;
  return [text.includes(info) ? named : `${named} (${detail})`];
}

/** The registry's error code for a schema that it cannot parse. */
const INVALID_SCHEMA = 42201;

/** Throws if the registry says that a schema is invalid. A check of compatibility parses it, and changes nothing. */
export async function mustBeValid(
  registry: RegistryApi,
  { subject, body }: { readonly subject: string; readonly body: object },
): Promise<void> {
  await registry.ask("POST", `/compatibility${versionsPath(subject)}/latest`, body).catch((error) => {
    // Other error responses, such as that for an unknown subject, say nothing about the schema.
    if (codeOf(error) === null || codeOf(error) === INVALID_SCHEMA) throw error;
  });
}

// Finds the subject behind an alias. A registry redirects requests for the versions of an alias, but not those for its
// settings, and its responses to changes do not say so.

/** The subject that a name stands for. */
export interface Resolved {
  /** Its canonical name. */
  readonly subject: string;
  readonly isAlias: boolean;
  /** Set for an alias, or if the check failed. It is shown next to `subject`, to which its "it" refers. */
  readonly warning?: string;
}

export async function resolveSubject(registry: RegistryApi, name: string): Promise<Resolved> {
  const own = await seen<{ readonly alias?: string }>(registry.ask("GET", settingPath("config", name)));
  const canonical = subjectText(parseSubject(name));
  if (own === UNKNOWN) {
    return { subject: canonical, isAlias: false, warning: "not checked: whether it is an alias" };
  }
  const subject = subjectBehind(canonical, own);
  return subject === canonical
    ? { subject, isAlias: false }
    : { subject, isAlias: true, warning: `"${name}" is an alias of it` };
}

/**
 * Subjects and their contexts. For example, `:.team:orders-value` is the subject "orders-value" in the context ".team".
 * A name that does not start with `:.` belongs to the default context.
 */

export const DEFAULT_CONTEXT = ".";
/** The global context. Its settings apply to every context that has no settings of its own. */
export const GLOBAL_CONTEXT = ":.__GLOBAL:";

/** The parts of a subject's name. */
export interface SubjectName {
  /** The name of the context, which starts with a dot. */
  readonly context: string;
  /** The subject's name within the context; empty if the text names only a context. */
  readonly name: string;
}

export function parseSubject(text: string): SubjectName {
  const match = /^:(\.[^:]*)(?::(.*))?$/s.exec(text);
  return match === null
    ? { context: DEFAULT_CONTEXT, name: text }
    : { context: match[1]!, name: match[2] ?? "" };
}

/** The canonical name of a subject. */
export function subjectText({ context, name }: SubjectName): string {
  return `${contextPrefix(context)}${name}`;
}

/** The prefix of all subjects in a context. */
export function contextPrefix(context: string): string {
  return context === DEFAULT_CONTEXT ? "" : `:${context}:`;
}

export function contextOf(subject: string): string {
  return parseSubject(subject).context;
}

/**
 * Resolves the subject that a reference names. `context` is the context of the referring schema, and applies if the
 * subject has no explicit context.
 */
export function subjectSeenFrom(context: string, subject: string): string {
  const parsed = parseSubject(subject);
  return parsed.context === DEFAULT_CONTEXT ? subjectText({ ...parsed, context }) : subject;
}

/**
 * Resolves an alias by one step. `config` is the config of the subject `name`; without an alias in it, returns `name`.
 */
export function subjectBehind(name: string, config: { readonly alias?: string } | null | undefined): string {
  if (!config?.alias) return name;
  return subjectText(parseSubject(subjectSeenFrom(contextOf(name), config.alias)));
}

/** Spells a subject of the default context with that context, for places where its plain name has another meaning. */
export function qualifiedSubject(name: string): string {
  return `:${DEFAULT_CONTEXT}:${name}`;
}

/** Qualifies the subjects "." and "..", which a URL parser would remove from a path. It does no percent-encoding. */
export function subjectSegment(subject: string): string {
  return subject === "." || subject === ".." ? qualifiedSubject(subject) : subject;
}

/** Whether `subject` is a valid name: it has no control characters and is not reserved. */
export function isValidSubject(subject: string): boolean {
  // deno-lint-ignore no-control-regex -- they are what must not be there
  return !/[\x00-\x1f\x7f-\x9f]/.test(subject) && !/^__(?:GLOBAL|EMPTY)$/.test(parseSubject(subject).name);
}

/** Returns the topic that a subject belongs to. This is the subject's name without the suffix `-key` or `-value`. */
export function topicOf(subject: string): string {
  return parseSubject(subject).name.replace(/-(?:key|value)$/, "");
}

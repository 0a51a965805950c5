/**
 * Subjects and the contexts that they are in: `:.team:orders-value` is the subject "orders-value" of the context
 * ".team", and a name without colons belongs to the default context.
 */

export const DEFAULT_CONTEXT = ".";
/** The context whose settings apply to all contexts without their own. */
export const GLOBAL_CONTEXT = ":.__GLOBAL:";

/** The parts of a subject's name. */
export interface SubjectName {
  /** Starts with a dot. */
  readonly context: string;
  /** Empty where the context itself is meant. */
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
 * Resolves the subject of a reference made by a schema in `context`. A subject without an explicit context belongs to
 * `context`.
 */
export function subjectSeenFrom(context: string, subject: string): string {
  const parsed = parseSubject(subject);
  return parsed.context === DEFAULT_CONTEXT ? subjectText({ ...parsed, context }) : subject;
}

/** Whether schemas and settings may be stored under a subject. */
export function isValidSubject(subject: string): boolean {
  // deno-lint-ignore no-control-regex -- they are what must not be there
  return !/[\x00-\x1f\x7f-\x9f]/.test(subject) && !/^__(?:GLOBAL|EMPTY)$/.test(parseSubject(subject).name);
}

/** The topic whose records a subject describes: its name without `-key` or `-value`. */
export function topicOf(subject: string): string {
  return parseSubject(subject).name.replace(/-(?:key|value)$/, "");
}

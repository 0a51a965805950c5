/**
 * Finds the subject behind an alias. A registry redirects requests for the versions of an alias, but not those for its
 * settings, and its responses to changes do not say so.
 */

import { parseSubject, subjectBehind, subjectText } from "../../registry/subjects.ts";
import { type RegistryApi, seen, settingPath, UNKNOWN } from "./registry_api.ts";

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

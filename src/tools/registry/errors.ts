/** The registry's errors, with the codes and messages of Confluent's registry, which clients know. */

export class RegistryError extends Error {
  override readonly name = "RegistryError";
  /** The error code. Its first three digits are the HTTP status. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** The error code for a schema that cannot be parsed. */
export const INVALID_SCHEMA = 42201;

/** The error code for an HTTP status that has no more specific code. */
export function codeOfStatus(status: number): number {
  return status === 403 ? 40301 : status;
}

/** A version or id as it appears in error messages. */
type Shown = number | string;

export const refusals = {
  noSubject: (subject: string): RegistryError => new RegistryError(40401, `Subject '${subject}' not found.`),
  noVersion: (version: Shown): RegistryError => new RegistryError(40402, `Version ${version} not found.`),
  /** The error for a missing version: "version not found" if the subject exists, otherwise "subject not found". */
  noVersionOf: (subject: string, version: number | "latest", hasSubject: boolean) =>
    hasSubject ? refusals.noVersion(version === "latest" ? -1 : version) : refusals.noSubject(subject),
  noSchema: (id?: Shown) =>
    new RegistryError(40403, id === undefined ? "Schema not found" : `Schema ${id} not found`),
  subjectDeleted: (subject: string) =>
    new RegistryError(
      40404,
      `Subject '${subject}' was soft deleted.Set permanent=true to delete permanently`,
    ),
  subjectNotDeleted: (subject: string) =>
    new RegistryError(40405, `Subject '${subject}' was not deleted first before being permanently deleted`),
  versionDeleted: (subject: string, version: Shown) =>
    new RegistryError(
      40406,
      `Subject '${subject}' Version ${version} was soft deleted.Set permanent=true to delete permanently`,
    ),
  versionNotDeleted: (subject: string, version: Shown) =>
    new RegistryError(
      40407,
      `Subject '${subject}' Version ${version} was not deleted first before being permanently deleted`,
    ),
  noSubjectLevel: (subject: string) =>
    new RegistryError(40408, `Subject '${subject}' does not have subject-level compatibility configured`),
  noSubjectMode: (subject: string) =>
    new RegistryError(40409, `Subject '${subject}' does not have subject-level mode configured`),
  incompatible: (subject: string, messages: readonly string[]) =>
    new RegistryError(
      40901,
      `Schema being registered is incompatible with an earlier schema for subject "${subject}", details: ` +
        `[${messages.join(", ")}]`,
    ),
  invalidSchema: (detail: string) => new RegistryError(INVALID_SCHEMA, detail),
  invalidVersion: (version: Shown) =>
    new RegistryError(
      42202,
      `The specified version '${version}' is not a valid version id. Allowed values are between [1, 2^31-1] and ` +
        `the string "latest"`,
    ),
  invalidLevel: () =>
    new RegistryError(
      42203,
      "Invalid compatibility level. Valid values are none, backward, forward, full, backward_transitive, " +
        "forward_transitive, and full_transitive",
    ),
  invalidPolicy: () =>
    new RegistryError(42203, "Invalid compatibility policy. Valid values are STRICT and LENIENT"),
  invalidMode: () =>
    new RegistryError(
      42204,
      "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE, IMPORT and FORWARD",
    ),
  notPermitted: (why: string) => new RegistryError(42205, why),
  referenced: (subject: string, version: Shown) =>
    new RegistryError(
      42206,
      `One or more references exist to the schema {magic=1,keytype=SCHEMA,subject=${subject},version=${version}}.`,
    ),
  referencedByDeleted: (subject: string, version: Shown) =>
    new RegistryError(
      42206,
      `A soft-deleted schema refers to version ${version} of subject '${subject}'; delete that schema ` +
        "permanently first.",
    ),
  invalidSubject: (subject: string) =>
    new RegistryError(42208, `The specified subject '${subject}' is not a valid subject.`),
  invalidRules: (why: string) => new RegistryError(42210, why),
  contextNotEmpty: (context: string) =>
    new RegistryError(42211, `The specified context '${context}' is not empty.`),
  full: (sizeBytes: number, maxBytes: number) =>
    new RegistryError(
      42209,
      `The registry is full: it has ${sizeBytes} of ${maxBytes} bytes (schema.registry.max.bytes). ` +
        "Raise that config, or delete versions permanently.",
    ),
  tooLarge: () => new RegistryError(42209, "Register operation failed because schema is too large"),
} as const;

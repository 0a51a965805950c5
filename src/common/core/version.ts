/** The version and the build identifier of Sluice. */

/** The commit that an executable or a package was built from. The build defines it: see scripts/build/sources.ts. */
declare const SLUICE_COMMIT: string | undefined;

/**
 * The version of Sluice, shown by `--version` and sent to brokers. An automated check ensures that it equals the
 * version in deno.json.
 */
export const VERSION = "0.3.0";

/** The version with its commit, such as `0.3.0-940a98e9`; `0.3.0-sources` if the sources run without a build. */
export const BUILD = `${VERSION}-${typeof SLUICE_COMMIT === "string" ? SLUICE_COMMIT : "sources"}`;

/** Whether the software that a client reports, such as "sluice 0.3.0", is Sluice's own. */
export function isSluiceSoftware(software: string | null | undefined): boolean {
  return software?.startsWith("sluice ") ?? false;
}

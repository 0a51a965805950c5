/** The paths of the schema registry: Confluent's paths, which clients append to their registry URL. */

import { RegistryError } from "../../registry/errors.ts";

const REGISTRY_PATHS = [
  "/subjects",
  "/schemas",
  "/config",
  "/mode",
  "/compatibility",
  "/contexts",
  "/v1/metadata",
  // Newer clients use this path to look up the subject of a topic. They need a 404 response in order to fall back to
  // the default subject name.
  "/associations",
] as const;

/**
 * Throws if a request asks for a plan. Confluent's routes ignore unknown parameters, so a request that was meant as a
 * preview would make its change.
 */
export function refusePlan(query: URLSearchParams): void {
  const name = ["plan", "ifPlan"].find((one) => query.has(one));
  if (name === undefined) return;
  throw new RegistryError(
    400,
    `the schema registry does not support the query parameter "${name}"; nothing was changed. ` +
      'For a preview, run "sluice schema" with --dry-run',
  );
}

/** Whether a path belongs to the schema registry. */
export function isRegistryPath(path: string): boolean {
  return REGISTRY_PATHS.some((one) => path === one || path.startsWith(`${one}/`));
}

/** The paths of the schema registry: Confluent's paths, which clients append to their registry URL. */

export const REGISTRY_PATHS = [
  "/subjects",
  "/schemas",
  "/config",
  "/mode",
  "/compatibility",
  "/contexts",
  "/v1/metadata",
  // Newer clients request the subject of a topic here. They use the default subject name only after a 404.
  "/associations",
] as const;

/** Whether a path is one of the schema registry. */
export function isRegistryPath(path: string): boolean {
  return REGISTRY_PATHS.some((one) => path === one || path.startsWith(`${one}/`));
}

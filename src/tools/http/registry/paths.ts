/** The paths of the schema registry: Confluent's paths, which clients append to their registry URL. */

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

/** Whether a path belongs to the schema registry. */
export function isRegistryPath(path: string): boolean {
  return REGISTRY_PATHS.some((one) => path === one || path.startsWith(`${one}/`));
}

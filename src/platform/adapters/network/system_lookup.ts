/** Resolves host names like the operating system: with its hosts file and DNS. */

import { lookup } from "node:dns/promises";

/** Resolves `name` to its first address, and prefers IPv4 as Java does. Returns null if that fails. */
export async function systemLookUp(name: string): Promise<string | null> {
  const found = await lookup(name, { all: true }).catch(() => []);
  return (found.find(({ family }) => family === 4) ?? found[0])?.address ?? null;
}

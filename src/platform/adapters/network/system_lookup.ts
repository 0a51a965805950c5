/** Resolves host names like the operating system: with its hosts file and DNS. */

import { lookup } from "node:dns/promises";

/** The first address, preferring IPv4 as Java does. */
export async function systemLookUp(name: string): Promise<string | null> {
  const found = await lookup(name, { all: true }).catch(() => []);
  return (found.find(({ family }) => family === 4) ?? found[0])?.address ?? null;
}

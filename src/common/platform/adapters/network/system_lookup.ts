/** Resolves host names like the operating system: with its hosts file and DNS. */

/** Resolves `name` to all its addresses, in the system's order of preference. */
export async function addressesOf(name: string): Promise<string[]> {
  const { lookup } = await import("node:dns/promises");
  return (await lookup(name, { all: true, verbatim: true })).map(({ address }) => address);
}

/** Resolves `name` to its first address, and prefers IPv4 as Java does. Returns null if that fails. */
export async function systemLookUp(name: string): Promise<string | null> {
  const found = await addressesOf(name).catch(() => []);
  return found.find((address) => !address.includes(":")) ?? found[0] ?? null;
}

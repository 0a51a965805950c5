/**
 * Parses and formats IP addresses, which decide the matches of ACLs. `node:net` returns no bytes, Bun's URL parser refuses
 * `1:2:3:4::1.2.3.4` and accepts `::1:`, and ipaddr.js reads `010.0.0.1` as 8.0.0.1, where Java reads 10.0.0.1.
 */

/**
 * Parses an IP address into 4 or 16 bytes; returns null if the text is invalid. Dual-stack sockets report IPv4-mapped
 * addresses such as `::ffff:10.0.0.1`. These give 4 bytes, unless `keepsMapped` is set.
 */
export function parseIp(text: string, options: { readonly keepsMapped?: boolean } = {}): Uint8Array | null {
  if (!text.includes(":")) return parseIpv4(text);
  const bytes = parseIpv6(text.replace(/%.*$/, ""));
  if (bytes === null || options.keepsMapped === true) return bytes;
  const isMapped = bytes.every((byte, index) => index >= 12 || byte === (index < 10 ? 0 : 0xff));
  return isMapped ? bytes.subarray(12) : bytes;
}

function parseIpv4(text: string): Uint8Array | null {
  const parts = text.split(".");
  if (parts.length !== 4 || !parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) <= 255)) {
    return null;
  }
  return Uint8Array.from(parts, Number);
}

function parseIpv6(text: string): Uint8Array | null {
  const halves = text.split("::");
  if (halves.length > 2) return null;
  const [front, back] = halves.map(groupsOf);
  if (front === null || front === undefined || back === null) return null;
  const missing = 8 - front.length - (back?.length ?? 0);
  if (back === undefined ? missing !== 0 : missing < 1) return null;
  const groups = [...front, ...Array<number>(missing).fill(0), ...back ?? []];
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
}

/** Parses the 16-bit groups on one side of a "::". The last two groups may be written as an IPv4 address. */
function groupsOf(text: string): number[] | null {
  if (text === "") return [];
  const groups: number[] = [];
  const parts = text.split(":");
  for (const [index, part] of parts.entries()) {
    const tail = index === parts.length - 1 && part.includes(".") ? parseIpv4(part) : null;
    if (tail !== null) groups.push(tail[0]! << 8 | tail[1]!, tail[2]! << 8 | tail[3]!);
    else if (/^[0-9a-f]{1,4}$/i.test(part)) groups.push(parseInt(part, 16));
    else return null;
  }
  return groups;
}

/** Formats an IP address of 4 or 16 bytes. IPv6 addresses are written in full, without "::". */
export function formatIp(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  const groups = Array.from({ length: 8 }, (_, index) => bytes[index * 2]! << 8 | bytes[index * 2 + 1]!);
  return groups.map((group) => group.toString(16)).join(":");
}

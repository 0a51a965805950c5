/** The kinds of files in a data directory, and the ways to corrupt one of them. */

import type { Prng } from "../../simulator/prng.ts";
import type { Directory } from "../../simulator/disk/directory.ts";

/** Returns the new content of a file, null to remove it, or undefined if this corruption does not apply. */
type Corruption = (
  bytes: Uint8Array,
  older: Uint8Array | undefined,
  prng: Prng,
) => Uint8Array | null | undefined;

export const damages: Readonly<Record<string, Corruption>> = {
  flipped: (bytes, _, prng) => {
    if (bytes.length === 0) return undefined;
    const [at, bit] = [prng.below(bytes.length), 1 << prng.below(8)];
    return bytes.map((byte, index) => index === at ? byte ^ bit : byte);
  },
  cut: (bytes, _, prng) => bytes.length < 2 ? undefined : bytes.slice(0, 1 + prng.below(bytes.length - 1)),
  emptied: (bytes) => bytes.length === 0 ? undefined : new Uint8Array(0),
  removed: () => null,
  outdated: (bytes, older) => older?.join() === bytes.join() ? undefined : older,
};

/** A file's name without its offsets, such as `TOPIC-0/*.log`. */
export function kindOf(path: string): string {
  return path.replace("/data/", "").replace(/^[a-z]+-0\//, "TOPIC-0/").replace(/\d{20}(-\d{10})?/, "*");
}

/** The paths of the files to corrupt: of each kind in each directory the first, one in the middle, and the last. */
export function samplesOf(disk: Directory): string[] {
  const paths = [...disk.files("")].map(([path]) => path).filter((path) => !path.includes("/later-0/"));
  const groups = Map.groupBy(paths, (path) => path.replace(/\d{20}(-\d{10})?/, ""));
  return [...groups.values()].flatMap((
    same,
  ) => [...new Set([same[0]!, same[same.length >> 1]!, same.at(-1)!])]);
}

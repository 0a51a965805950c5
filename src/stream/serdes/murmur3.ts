/** MurmurHash3 with 128 bits, in the form for 32-bit processors. */

import { viewOf } from "../../common/core/bytes/buffers.ts";
import { idOfBytes } from "../stores/rows/key_codec.ts";

const MULTIPLIERS = [0x239b961b, 0xab0e9789, 0x38b34ae5, 0xa1e38b93] as const;
const ROTATIONS = [15, 16, 17, 18] as const;
/**
 * The number of bits by which each lane is rotated. A lane is one of the four 32-bit words of the hash state. After the
 * rotation, the next lane and a constant are added to the lane.
 */
const LANE_ROTATIONS = [19, 17, 15, 13] as const;
const LANE_CONSTANTS = [0x561ccd1b, 0x0bcaa747, 0x96cd1c35, 0x32ac3b17] as const;

function rotateLeft(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

function mixed(word: number, lane: number): number {
  const rotated = rotateLeft(Math.imul(word, MULTIPLIERS[lane]!), ROTATIONS[lane]!);
  return Math.imul(rotated, MULTIPLIERS[(lane + 1) % 4]!);
}

function finished(lane: number): number {
  lane = Math.imul(lane ^ (lane >>> 16), 0x85ebca6b);
  lane = Math.imul(lane ^ (lane >>> 13), 0xc2b2ae35);
  return lane ^ (lane >>> 16);
}

/** Adds lanes 1 to 3 to lane 0, then adds the new lane 0 to each of lanes 1 to 3. */
function blend(lanes: Int32Array): void {
  lanes[0]! += lanes[1]! + lanes[2]! + lanes[3]!;
  for (let lane = 1; lane < 4; lane++) lanes[lane]! += lanes[0]!;
}

/** Returns the 16-byte hash of `bytes`, as a string with one character per byte. */
export function murmur3(bytes: Uint8Array, seed = 0): string {
  const lanes = new Int32Array(4).fill(seed);
  const blocksEnd = bytes.length & ~15;
  const view = viewOf(bytes);
  for (let at = 0; at < blocksEnd; at += 16) {
    for (let lane = 0; lane < 4; lane++) {
      const taken = rotateLeft(
        lanes[lane]! ^ mixed(view.getInt32(at + 4 * lane, true), lane),
        LANE_ROTATIONS[lane]!,
      );
      lanes[lane] = Math.imul(taken + lanes[(lane + 1) % 4]!, 5) + LANE_CONSTANTS[lane]!;
    }
  }
  const rest = [0, 0, 0, 0];
  for (let at = blocksEnd; at < bytes.length; at++) rest[(at >> 2) & 3]! |= bytes[at]! << (8 * (at & 3));
  for (let lane = 0; lane < 4; lane++) lanes[lane]! ^= mixed(rest[lane]!, lane) ^ bytes.length;
  blend(lanes);
  for (let lane = 0; lane < 4; lane++) lanes[lane] = finished(lanes[lane]!);
  blend(lanes);
  const hash = new DataView(new ArrayBuffer(16));
  lanes.forEach((lane, index) => hash.setInt32(4 * index, lane, true));
  return idOfBytes(new Uint8Array(hash.buffer));
}

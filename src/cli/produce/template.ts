/** Generates lines of test data from a template with placeholders. */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { UsageError } from "../../common/core/errors.ts";
import { toHex } from "../../common/core/bytes/hex.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { generatedLines, type Lines } from "../shared/records/lines.ts";

type Services = Pick<Platform, "clock" | "random">;
/** Returns one part of a generated line, given the line's number. */
type Part = (number: number) => string | number;

const BATCH_LINES = 1_000;

/**
 * Generates lines from a template. With `isSlow`, each line is generated just before it is sent, so that any timestamp
 * in it is current. Throws {@link UsageError}.
 */
export function templateLines(
  template: string,
  { count, isSlow }: { readonly count: number; readonly isSlow: boolean },
  services: Services,
): Lines {
  const parts = template.split(/\{\{([^{}]*)\}\}/).map((text, index) =>
    index % 2 === 0 ? () => text : placeholder(text, services)
  );
  const size = isSlow ? 1 : BATCH_LINES;
  function* batches() {
    for (let first = 1; first <= count; first += size) {
      const numbers = Array.from({ length: Math.min(size, count - first + 1) }, (_, index) => first + index);
      yield numbers.map((number) => encodeUtf8(parts.map((part) => part(number)).join("")));
    }
  }
  return generatedLines("record", batches());
}

function placeholder(text: string, { clock, random }: Services): Part {
  const [name, ...words] = text.trim().split(/\s+/);
  const plain = new Map<string | undefined, Part>([
    ["n", (number) => number],
    ["uuid", () => uuidOf(random.bytes(16))],
    ["time", () => new Date(clock.wallMs()).toISOString()],
    ["timestamp", () => Math.floor(clock.wallMs())],
  ]).get(name);
  if (plain !== undefined && words.length === 0) return plain;
  if (name === "pick" && words.length > 0) return () => words[random.below(words.length)]!;
  const [min = NaN, max = NaN] = words.map(Number);
  const isRange = words.length === 2 && [min, max, max - min].every(Number.isSafeInteger) && min <= max;
  if (name === "random" && isRange) return () => min + Math.floor(random.next() * (max - min + 1));
  throw new UsageError(
    `--template: invalid placeholder "{{${text}}}"; expected {{n}}, {{uuid}}, {{time}}, {{timestamp}}, ` +
      "{{random MIN MAX}} or {{pick A B ...}}",
  );
}

/** Formats 16 random bytes as a version 4 UUID. */
function uuidOf(bytes: Uint8Array): string {
  bytes[6] = 0x40 | bytes[6]! & 0x0f;
  bytes[8] = 0x80 | bytes[8]! & 0x3f;
  return toHex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

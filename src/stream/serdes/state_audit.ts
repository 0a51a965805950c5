/**
 * Finds the traits of a value that its stored form lacks, and warns of them. The search is slow, so it covers only the
 * first values and then a sample. The checks that reject a value are in values.ts, and cover every value.
 */

import { typeOf } from "../../schemas/typed.ts";
import { isFields } from "./values.ts";

const FIRST_VALUES = 200;
/** A prime, so that the sample does not fall in step with a pattern in the input. */
const SAMPLE_INTERVAL = 499;
/** Listing the fields of bytes makes a text for each byte. */
const MAX_LISTED_BYTES = 256;

const WARNINGS = {
  getter: "a getter or setter, which becomes a field with a fixed value; compute the value where it is used",
  hidden: "a field that is not enumerable, which is lost; use an ordinary field",
  symbol: "a field with a symbol as its name, which is lost; use a text as the name",
  shared: "one object in two places, which comes back as two objects, so a change of one misses the other; " +
    "store it once, or store a copy",
  bare:
    'an object without a prototype, which comes back with inherited fields such as "constructor"; use a Map',
  class: "an object of a class, which comes back without its class; use plain data",
  holes: "an array with holes, which come back as undefined items; use a Map, or fill the array",
  frozen: "a frozen, sealed or read-only object, which comes back as one that can be changed; store a copy",
  bytes: "bytes with a field of their own, which is lost; keep the field beside the bytes",
};

type Loss = keyof typeof WARNINGS;

/** The losses of a copy by `unshared`. It keeps the other traits, so a store finds them later. */
export const LOST_IN_COPY: readonly Loss[] = ["getter", "hidden"];

const BUILT_INS = ["Array", "Set", "Map", "Date", "Uint8Array"];

function prototypeLoss(value: object, type: string): Loss | null {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null) return "bare";
  // Neither test compares with the prototypes of this realm, because Jest runs a program in another one.
  const isPlain = type === "Object"
    ? Object.getPrototypeOf(prototype) === null
    : [type, "Buffer"].includes(prototype.constructor?.name);
  return isPlain ? null : "class";
}

function fieldLoss(name: string | symbol, field: PropertyDescriptor, type: string): Loss | null {
  if (!("value" in field)) return "getter";
  if (typeof name === "symbol") return "symbol";
  if (!field.enumerable) return "hidden";
  if (type === "Uint8Array" && !/^\d+$/.test(name)) return "bytes";
  return field.writable ? null : "frozen";
}

/** Returns what `root` would lose in a store. It calls no getter, and skips the objects that a store rejects. */
export function lossesIn(root: unknown): Set<Loss> {
  const losses = new Set<Loss>();
  const note = (loss: Loss | null) => loss && losses.add(loss);
  const seen = new Set<object>();
  for (const waiting = [root]; waiting.length > 0;) {
    const value = waiting.pop();
    if (typeof value !== "object" || value === null) continue;
    const type = typeOf(value);
    if (!BUILT_INS.includes(type) && !(type === "Object" && isFields(value))) continue;
    if (seen.has(value)) {
      note("shared");
      continue;
    }
    seen.add(value);
    note(prototypeLoss(value, type));
    if (!Object.isExtensible(value)) note("frozen");
    if (type === "Uint8Array" && (value as Uint8Array).length > MAX_LISTED_BYTES) continue;
    if (type === "Set") { for (const item of value as Set<unknown>) waiting.push(item); }
    if (type === "Map") { for (const entry of value as Map<unknown, unknown>) waiting.push(...entry); }
    const names = Reflect.ownKeys(value);
    // The indexes come first, and "length" follows them.
    if (Array.isArray(value) && names[value.length] !== "length") note("holes");
    for (const name of names) {
      if (type === "Array" && name === "length") continue;
      const field = Object.getOwnPropertyDescriptor(value, name)!;
      note(fieldLoss(name, field, type));
      waiting.push(field.value);
    }
  }
  return losses;
}

/** Audits the values of one place, such as a store, and warns once of each kind of loss. */
export class StateAudit {
  readonly #place: string;
  readonly #warn: (warning: string) => void;
  readonly #untold: Set<Loss>;
  #count = 0;

  constructor(
    place: string,
    warn: (warning: string) => void,
    losses = Object.keys(WARNINGS) as readonly Loss[],
  ) {
    this.#place = place;
    this.#warn = warn;
    this.#untold = new Set(losses);
  }

  check(value: unknown): void {
    if (typeof value !== "object") return;
    if (++this.#count > FIRST_VALUES && this.#count % SAMPLE_INTERVAL !== 0) return;
    for (const loss of lossesIn(value)) {
      if (this.#untold.delete(loss)) this.#warn(`${this.#place} has ${WARNINGS[loss]}`);
    }
  }
}

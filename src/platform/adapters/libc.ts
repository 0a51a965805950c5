/** Calls functions of the C library that the runtimes do not offer, through the foreign functions of Bun and Deno. */

import process from "node:process";
import { denoOpenLibrary } from "./deno/deno_libc.ts";

/** The parameter and return types of a function, using the `bun:ffi` names of C's types. */
export interface Signature {
  readonly args: string[];
  readonly returns: string;
}

/** Loads functions of a library by their names; throws when it lacks one. */
export type OpenLibrary = <Calls>(
  library: string,
  symbols: Readonly<Record<keyof Calls, Signature>>,
) => { readonly symbols: Calls };

/** Opens libraries in this runtime; undefined when unsupported or not permitted. */
function openLibrary(): OpenLibrary | undefined {
  // Handles Deno first, because looking up a builtin module there costs tens of milliseconds.
  if ("Deno" in globalThis) return denoOpenLibrary();
  const builtin = process as { getBuiltinModule?: (name: string) => unknown };
  const bun = builtin.getBuiltinModule?.("bun:ffi") as { readonly dlopen: OpenLibrary } | undefined;
  return bun?.dlopen;
}

/** The file names of the C library, by `process.platform`. The second name for Linux is musl's. */
const C_LIBRARIES: Readonly<Record<string, readonly string[]>> = {
  linux: ["libc.so.6", "libc.so"],
  darwin: ["libSystem.B.dylib"],
};

/** Loads some functions; null on other systems and runtimes, and where the library lacks one of them. */
export function loadLibc<Calls>(signatures: Readonly<Record<keyof Calls, Signature>>): Calls | null {
  const libraries = C_LIBRARIES[process.platform];
  const open = libraries === undefined ? undefined : openLibrary();
  for (const library of libraries ?? []) {
    try {
      return open<Calls>?.(library, signatures).symbols ?? null;
    } catch {
      // Not this C library: try the next.
    }
  }
  return null;
}

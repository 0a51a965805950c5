/** Calls functions of the C library that the runtimes have no API for. It uses the FFI of Bun and Deno. */

import process from "node:process";
import { denoOpenLibrary } from "./deno/deno_libc.ts";

/** The parameter and return types of a function, using the `bun:ffi` names of C's types. */
export interface Signature {
  readonly args: string[];
  readonly returns: string;
}

/** Loads functions from a native library by name. Throws if the library lacks one of them. */
export type OpenLibrary = <Calls>(
  library: string,
  symbols: Readonly<Record<keyof Calls, Signature>>,
) => { readonly symbols: Calls };

/** Returns this runtime's function for loading native libraries; undefined if FFI is unsupported or not permitted. */
function openLibrary(): OpenLibrary | undefined {
  // Handles Deno first, because looking up a builtin module there costs tens of milliseconds.
  if ("Deno" in globalThis) return denoOpenLibrary();
  const builtin = process as { getBuiltinModule?: (name: string) => unknown };
  const bun = builtin.getBuiltinModule?.("bun:ffi") as { readonly dlopen: OpenLibrary } | undefined;
  return bun?.dlopen;
}

/**
 * The file names of the C library, by `process.platform`. The second name for Linux is musl's. On Windows it is the
 * system's own library.
 */
export const C_LIBRARIES: Readonly<Record<string, readonly string[]>> = {
  linux: ["libc.so.6", "libc.so"],
  darwin: ["libSystem.B.dylib"],
  win32: ["kernel32.dll"],
};

/**
 * Loads the functions in `signatures` from the C library. Returns null if the system or runtime does not support that,
 * or if a function is missing.
 */
export function loadLibc<Calls>(signatures: Readonly<Record<keyof Calls, Signature>>): Calls | null {
  const libraries = C_LIBRARIES[process.platform];
  const open = libraries === undefined ? undefined : openLibrary();
  for (const library of libraries ?? []) {
    try {
      return open<Calls>?.(library, signatures).symbols ?? null;
    } catch {
      // This library name failed to load, so the next one is tried.
    }
  }
  return null;
}

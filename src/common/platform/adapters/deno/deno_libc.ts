/** Adapts Deno's FFI to the calling convention of Bun's FFI, in which arguments and results are plain numbers. */

import type { OpenLibrary, Signature } from "../libc.ts";

/** Maps type names of `bun:ffi` to the names in Deno's FFI. Types with the same name in both are not listed. */
const TYPES: Readonly<Record<string, string>> = { ptr: "buffer", i64_fast: "i64" };

const typeOf = (name: string) => (TYPES[name] ?? name) as Deno.NativeType;

/**
 * Returns the function that loads a native library. Returns undefined if Deno's FFI permission is not granted. The user
 * is not prompted for the permission, because FFI is only an optimization.
 */
export function denoOpenLibrary(): OpenLibrary | undefined {
  if (Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return undefined;
  return <Calls>(library: string, signatures: Readonly<Record<keyof Calls, Signature>>) => {
    const names = Object.entries<Signature>(signatures);
    const interfaces = names.map(([name, { args, returns }]) =>
      [name, { parameters: args.map(typeOf), result: typeOf(returns) }] as const
    );
    const { symbols } = Deno.dlopen(library, Object.fromEntries(interfaces));
    const calls = names.map(([name, { returns }]) => {
      const call = symbols[name] as (...args: unknown[]) => unknown;
      // Converts 64-bit results to numbers, because Deno always returns them as a bigint.
      return [name, returns === "i64_fast" ? (...args: unknown[]) => Number(call(...args)) : call];
    });
    return { symbols: Object.fromEntries(calls) as Calls };
  };
}

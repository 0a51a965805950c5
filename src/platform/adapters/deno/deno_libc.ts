/** Deno's foreign functions, called like those of Bun: numbers in, numbers out. */

import type { OpenLibrary, Signature } from "../libc.ts";

/** Deno's names for the types of `bun:ffi`, where they differ. */
const TYPES: Readonly<Record<string, string>> = { ptr: "buffer", i64_fast: "i64" };

const typeOf = (name: string) => (TYPES[name] ?? name) as Deno.NativeType;

/** Undefined without the permission, which is not requested, because this only saves time. */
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
      // Deno returns 64-bit results as a bigint, whatever their value.
      return [name, returns === "i64_fast" ? (...args: unknown[]) => Number(call(...args)) : call];
    });
    return { symbols: Object.fromEntries(calls) as Calls };
  };
}

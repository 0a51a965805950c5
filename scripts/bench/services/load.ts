/** Builds and runs the clients of many small services, which are in the directory `load`. */

import { endWithUs } from "../peers/peer.ts";
import { runClient } from "../peers/process.ts";
import type { Servers } from "./servers.ts";

export const GROUPS_PER_SERVICE = 2;

/** The head of load/main.go describes them. */
export const VARIANTS = ["plain", "secure", "transactions", "shares"] as const;
export type Variant = typeof VARIANTS[number];

interface LoadOptions {
  readonly servers: Pick<Servers, "port" | "secure">;
  readonly services: number;
  readonly rate: number;
  readonly variant?: Variant;
}

export interface LoadTotals {
  /** The records that were stored and received since the start. */
  readonly acknowledged: number;
  readonly received: number;
  /** The time from sending to receiving, for the records since the previous totals. It includes a linger of 5 ms. */
  readonly medianMs: number;
  readonly p99Ms: number;
}

/** Returns the path of the program. */
export async function buildLoad(directory: string): Promise<string> {
  const program = `${directory}/load`;
  await runClient("go", ["build", "-C", `${import.meta.dirname}/load`, "-o", program, "."], {
    timeoutMs: 600_000,
  });
  return program;
}

export function startLoad(program: string, { servers, services, rate, variant = "plain" }: LoadOptions) {
  const { port, authority = "" } = variant === "secure" ? servers.secure! : { port: servers.port };
  const args = [`127.0.0.1:${port}`, String(services), String(rate), variant, authority];
  const child = new Deno.Command(program, { args, stdin: "piped", stdout: "piped" }).spawn();
  endWithUs(child);
  const input = child.stdin.getWriter();
  const output = child.stdout.pipeThrough(new TextDecoderStream()).getReader();
  return {
    async totals(): Promise<LoadTotals> {
      await input.write(Uint8Array.of(0x0a));
      const { value } = await output.read();
      if (value === undefined) throw new Error("the load has exited");
      return JSON.parse(value);
    },
    [Symbol.asyncDispose]: () => child[Symbol.asyncDispose](),
  };
}

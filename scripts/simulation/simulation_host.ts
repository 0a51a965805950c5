/** What simulations need of the real world, on Deno and on Bun. */

import { execFileSync } from "node:child_process";
import process from "node:process";
import type { Host } from "../../tests/simulator/scheduler.ts";

/** Who is told of errors that nobody caught. */
let onUncaught: (error: unknown) => void = (error) => {
  throw error;
};

process.on("unhandledRejection", (error: unknown) => onUncaught(error));
process.on("uncaughtException", (error: unknown) => onUncaught(error));

/**
 * How many turns are asked for at once: the way through the event loop costs more than many an event. Deno ends each of
 * them as if it were the last, with its microtasks and then the rejections that nobody has handled; Bun looks for those
 * only when all are over, which would be too late.
 */
const TURNS_AT_ONCE = "Deno" in globalThis ? 64 : 1;

let turnsLeft = 0;
let onTurn: (() => void) | null = null;

function takeTurn(): void {
  turnsLeft--;
  const resolve = onTurn;
  onTurn = null;
  resolve?.();
}

function nextTurn(): Promise<void> {
  if (turnsLeft === 0) {
    turnsLeft = TURNS_AT_ONCE;
    for (let count = 0; count < TURNS_AT_ONCE; count++) setImmediate(takeTurn);
  }
  return new Promise((resolve) => void (onTurn = resolve));
}

/** The event loop of the runtime. */
export const realHost: Host = {
  turn: nextTurn,
  onUncaught: (handler) => void (onUncaught = handler),
};

/** The commit of the sources, with a mark when they differ from it. */
export function currentCommit(): string {
  try {
    const git = (...args: string[]) => execFileSync("git", args, { encoding: "utf8" }).trim();
    return git("rev-parse", "--short", "HEAD") +
      (git("status", "--porcelain", "src", "tests/simulator") === "" ? "" : "+changes");
  } catch {
    return "unknown";
  }
}

/** Resolves after a whole iteration of the real event loop, in which an import or a hash can make progress. */
export function nextIteration(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

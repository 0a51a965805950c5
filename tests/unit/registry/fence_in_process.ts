/** A fence without helper processes, for tests of what is built on it. */

import { Fence } from "../../../src/registry/fence/fence.ts";
import { parserOf } from "../../../src/schemas/parse.ts";

export function fenceInProcess(parsers = parserOf): Fence {
  const platform = {
    clock: { monotonicMs: () => 0 },
    timers: { after: () => ({ cancel: () => {} }), yield: () => Promise.resolve() },
  };
  return new Fence({ platform, limits: { maxMs: 0, maxMemoryBytes: 0 }, parserOf: parsers });
}

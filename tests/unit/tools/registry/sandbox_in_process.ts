/** A sandbox without helper processes, for tests of what is built on it. */

import { Sandbox } from "../../../../src/tools/registry/sandbox/sandbox.ts";
import { parserOf } from "../../../../src/common/schemas/parse.ts";

export function sandboxInProcess(parsers = parserOf): Sandbox {
  const platform = {
    clock: { monotonicMs: () => 0 },
    timers: { after: () => ({ cancel: () => {} }), yield: () => Promise.resolve() },
  };
  return new Sandbox({ platform, limits: { maxMs: 0, maxMemoryBytes: 0 }, parserOf: parsers });
}

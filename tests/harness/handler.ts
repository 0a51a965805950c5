/** Calls handlers without a server. */

import { type Loop, runSteps } from "../../src/common/core/work/runner.ts";
import { outcomeOf } from "../../src/common/core/work/steps.ts";
import type { Handler } from "../../src/engine/server/handlers.ts";

/** Time stands still, so that steps take one turn however slow the machine is. */
const still: Loop = { clock: { monotonicMs: () => 0 }, timers: { yield: () => Promise.resolve() } };

/** What a handler answers in the end. `context` is what it looks at of its request's context. */
export async function answerOf(
  { api, handle }: Handler,
  request: unknown,
  context: object,
  loop = still,
): Promise<ReturnType<Handler["handle"]>> {
  return await runSteps(outcomeOf(handle(request, context as never)), { loop, what: api.name });
}

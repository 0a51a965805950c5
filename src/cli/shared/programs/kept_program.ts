/**
 * A deployed program's side of its link to the supervising broker. The program receives limits, and reports its
 * activity.
 */

import { encodeUtf8 } from "../../../core/bytes/bytes.ts";
import { type WatchLimits, watchThisProcess } from "../../../platform/adapters/process/watchdog.ts";
import type { LocalRoute } from "../../../platform/network/local_routes.ts";
import type { Process } from "../../../platform/process.ts";
import { type ProgramWord, WORD_MARK } from "../../../stream/deploy/keeper.ts";
import { KeptProcess } from "../node/kept_process.ts";

/** `routes` is missing if the broker is an older release whose executable was replaced while it was running. */
type Place = WatchLimits & { readonly routes?: readonly LocalRoute[] };

/** The environment variable with the {@link WatchLimits} of a program, and its routes to the brokers of its machine. */
export const LIMITS_VARIABLE = "SLUICE_STREAM_LIMITS";

export class KeptProgram {
  /** Its environment. */
  readonly process: Process;
  readonly routes: readonly LocalRoute[];
  /** How much memory its stores may take, in bytes. */
  readonly stateBytes: number;

  /** Null for a program that a user runs. */
  static in(process: Process): KeptProgram | null {
    const limits = process.env(LIMITS_VARIABLE);
    return limits === undefined ? null : new KeptProgram(process, JSON.parse(limits) as Place);
  }

  private constructor(process: Process, { routes = [], ...limits }: Place) {
    const kept = new KeptProcess(process, LIMITS_VARIABLE);
    watchThisProcess(limits, WORD_MARK, () => kept.stop());
    this.process = kept.process;
    this.routes = routes;
    this.stateBytes = limits.maxMemoryBytes / 2;
  }

  tell(word: ProgramWord): void {
    this.process.stderr.writeNow(encodeUtf8(`${WORD_MARK}${JSON.stringify(word)}\n`));
  }
}

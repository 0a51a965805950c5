/**
 * A deployed application's side of the link to the broker that supervises it. The application receives its resource
 * limits, and reports its activity.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { type WatchLimits, watchThisProcess } from "../../../common/platform/adapters/process/watchdog.ts";
import type { LocalRoute } from "../../../common/platform/network/local_routes.ts";
import type { Process } from "../../../common/platform/process.ts";
import { type ApplicationWord, WORD_MARK } from "../../../stream/deploy/supervisor.ts";
import { SupervisedProcess } from "../../../node/cores/supervised_process.ts";

/** The limits and routes that a broker passes to an application. */
type ChildSettings = WatchLimits & { readonly routes: readonly LocalRoute[]; readonly deployment: string };

/**
 * The environment variable through which a broker passes settings to a stream application, as JSON. It holds the
 * application's {@link WatchLimits}, and the routes to the brokers on the same machine.
 */
export const LIMITS_VARIABLE = "SLUICE_STREAM_LIMITS";

export class SupervisedApplication {
  /** The application's own process, wrapped so that the broker controls when it stops. */
  readonly process: Process;
  readonly routes: readonly LocalRoute[];
  /** How much memory the application's state stores may use, in bytes. */
  readonly stateBytes: number;
  /** Differs for each deployment of the application. */
  readonly deployment: string;

  /** Returns the `SupervisedApplication` of this process if a broker started it; null if a user did. */
  static in(process: Process): SupervisedApplication | null {
    const limits = process.env(LIMITS_VARIABLE);
    return limits === undefined
      ? null
      : new SupervisedApplication(process, JSON.parse(limits) as ChildSettings);
  }

  private constructor(process: Process, { routes, deployment, ...limits }: ChildSettings) {
    const supervised = new SupervisedProcess(process, LIMITS_VARIABLE);
    watchThisProcess(limits, WORD_MARK, () => supervised.stop());
    this.process = supervised.process;
    this.routes = routes;
    this.deployment = deployment;
    this.stateBytes = limits.maxMemoryBytes / 2;
  }

  /** Reports tasks, a warning or a failure to the broker, as a marked JSON line on standard error. */
  tell(word: ApplicationWord): void {
    this.process.stderr.writeNow(encodeUtf8(`${WORD_MARK}${JSON.stringify(word)}\n`));
  }
}

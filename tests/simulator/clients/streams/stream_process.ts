/** An instance of the application in a process of its own. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { messageOf } from "../../../../src/common/core/errors.ts";
import { StreamInstance } from "../../../../src/stream/runtime/instance.ts";
import type { StreamOptions } from "../../../../src/stream/runtime/options.ts";
import type { Life } from "../../life.ts";
import type { Boot } from "../../machine.ts";
import type { ClientOptions } from "../client_context.ts";
import { ProcessClient } from "../process_client.ts";
import { clientCluster, isTransient } from "./client_cluster.ts";

/** The settings of an instance. */
export type StreamSettings = Pick<StreamOptions, "topology"> & Partial<StreamOptions>;

export class StreamProcess extends ProcessClient {
  readonly #settings: StreamSettings;
  /** Whether the process that runs has had tasks. */
  #hasBegun = false;
  #running: { readonly instance: StreamInstance; readonly cluster: Cluster } | null = null;

  constructor(options: ClientOptions, host: string, settings: StreamSettings) {
    super(options, host);
    this.#settings = settings;
  }

  /** The reader of the results checks that the application makes progress. */
  readonly isSettled = true;

  protected async stop(): Promise<void> {
    await this.#running?.instance.stop();
  }

  protected start(boot: Boot): void {
    const { context } = this.options;
    const { life } = boot;
    const cluster = clientCluster(context, life.name, boot);
    const instance = new StreamInstance(cluster, {
      ...this.#settings,
      onTasks: (tasks) => {
        this.#hasBegun = true;
        context.note(life.name, "runs", ...tasks);
      },
    });
    this.#hasBegun = false;
    this.#running = { instance, cluster };
    instance.run().then(() => this.#onEnd(life), (error) => this.#onFailed(life, error));
  }

  #onFailed(life: Life, error: unknown): void {
    if (!life.alive) return;
    const { context } = this.options;
    context.note(life.name, "fails");
    // An instance that finds no cluster at its start fails with an error, and its caller decides what to do.
    if (this.#hasBegun || !isTransient(error)) {
      const text = error instanceof Error ? error.stack ?? error.message : messageOf(error);
      context.world.findings.report("a program outlives the faults of its cluster", text);
    }
    this.#onEnd(life);
  }

  #onEnd(life: Life): void {
    if (!life.alive) return;
    this.#running?.cluster.close();
    this.crash("process");
  }
}

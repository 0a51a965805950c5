/** The base of the clients: each acts, rests, and acts again until the run is over. */

import type { ClientOptions } from "./client_context.ts";
import { Session } from "./session.ts";

export abstract class Client {
  readonly name: string;
  protected readonly options: ClientOptions;
  /** The last fault-free round in which this client made progress. */
  #progressedIn = -1;

  constructor(options: ClientOptions) {
    this.name = options.name;
    this.options = options;
  }

  /** Whether it has finished its work of the current phase. */
  abstract get isSettled(): boolean;

  /** Does something, and returns how long to rest after it, in milliseconds. */
  protected abstract act(): Promise<number>;

  protected abstract close(): void | Promise<void>;

  /** Whether there is more to do. */
  protected get isBusy(): boolean {
    return this.options.context.phase !== "over";
  }

  async run(): Promise<void> {
    while (this.isBusy) await this.options.platform.timers.sleep(await this.act());
    await this.close();
  }

  protected onProgress(): void {
    const { phase, round } = this.options.context;
    if (phase !== "faults") this.#progressedIn = round;
  }

  protected get hasProgressed(): boolean {
    return this.#progressedIn === this.options.context.round;
  }
}

/** A client with connections to the nodes. */
export abstract class SessionClient extends Client {
  protected readonly session: Session;

  constructor(options: ClientOptions) {
    super(options);
    this.session = new Session(options);
  }

  protected close(): void {
    this.session.close();
  }
}

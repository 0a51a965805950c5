/** A broker's side of the link to its parent process, which supervises all brokers of this machine. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf } from "../../common/core/errors.ts";
import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import type { Neighbours } from "../http/neighbours.ts";
import type { LocalRoute } from "../../common/platform/network/local_routes.ts";
import type { Process } from "../../common/platform/process.ts";
import { SupervisedProcess } from "./supervised_process.ts";
import { linesOf } from "../../common/platform/lines.ts";
import { MEMBER_VARIABLE, type MemberPlace, withSettings } from "./member_settings.ts";
import type { MemberStatus } from "./member_status.ts";

/** The messages that the parent process sends to a broker's standard input, one JSON line each. */
export type SupervisorCommand =
  /** Sent only to the first broker: the status of the other brokers. */
  | { readonly neighbours: readonly MemberStatus[] }
  /** The local routes to all brokers of this machine. A route maps an advertised address to a local address. */
  | { readonly routes: readonly LocalRoute[] }
  /** The broker must print {@link PONG}, which shows that its event loop runs. */
  | "ping"
  /** The broker must leave its cluster permanently. */
  | "leave"
  /** Tells the first broker to apply the cluster file, if any. Sent once all brokers are ready. */
  | "apply";

/**
 * A broker prints this prefix on standard output after it has tried to apply the cluster file. The prefix is followed
 * by JSON: the error, or null on success.
 */
export const APPLIED = "applied ";

/** Printed by a broker on standard output when it has left the cluster. */
export const LEFT = "left";

export const PONG = "pong";

export class SupervisedBroker {
  /** The broker's own process, wrapped so that its parent process controls when it stops. */
  readonly process: Process;
  readonly core: number;
  /** Whether this broker should stay in the cluster. */
  readonly isWanted: boolean;
  /** Resolves when the parent process asks this broker to leave its cluster permanently. */
  readonly leaving: Promise<void>;
  /** The other brokers of this machine, which share one HTTP port with this broker. */
  readonly neighbours: Neighbours;
  /** The current local routes to the brokers of this machine. A route maps an advertised address to a local address. */
  routes: readonly LocalRoute[];
  readonly #place: MemberPlace;
  readonly #leaving = Promise.withResolvers<void>();
  readonly #applying = Promise.withResolvers<void>();

  /** Returns the `SupervisedBroker` of this process, or null if no parent process supervises it. */
  static in(process: Process): SupervisedBroker | null {
    const place = process.env(MEMBER_VARIABLE);
    return place === undefined ? null : new SupervisedBroker(process, JSON.parse(place) as MemberPlace);
  }

  private constructor(process: Process, place: MemberPlace) {
    const supervised = new SupervisedProcess(process, MEMBER_VARIABLE);
    this.process = supervised.process;
    this.core = place.core;
    this.isWanted = place.isWanted;
    this.routes = place.routes;
    this.#place = place;
    this.leaving = this.#leaving.promise;
    this.neighbours = { key: place.key, others: place.others };
    // Stops the broker when its standard input ends, which happens when the parent process exits for any reason.
    void this.#readCommands().catch(() => {}).finally(() => supervised.stop());
  }

  /** Returns the shared config, overridden by this broker's own settings. */
  settle(config: BrokerConfig): BrokerConfig {
    return withSettings(config, this.#place.settings);
  }

  /**
   * Waits until the parent process asks for the cluster file to be applied, then calls `apply` and reports the result.
   */
  async applyOnRequest(apply: () => Promise<void>): Promise<void> {
    await this.#applying.promise;
    const failure = await apply().then(() => null, messageOf);
    this.process.stdout.writeNow(encodeUtf8(`${APPLIED}${JSON.stringify(failure)}\n`));
  }

  async #readCommands(): Promise<void> {
    for await (const line of linesOf(this.process.stdin)) {
      const command = JSON.parse(line) as SupervisorCommand;
      if (command === "leave") this.#leaving.resolve();
      else if (command === "ping") this.process.stdout.writeNow(encodeUtf8(`${PONG}\n`));
      else if (command === "apply") this.#applying.resolve();
      else if ("routes" in command) this.routes = command.routes;
      else this.neighbours.others = command.neighbours;
    }
  }
}

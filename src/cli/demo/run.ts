/**
 * Runs `sluice demo` until it is stopped: starts the node processes, the dashboard's reverse proxy (`Front`) and the
 * sample traffic, and deletes all data at the end. Each node is `sluice demo` again, with its settings in an
 * environment variable, so this is also the entry point of the nodes.
 */

import { messageOf, UsageError } from "../../core/errors.ts";
import { type Address, NetworkError } from "../../platform/network/network.ts";
import { type CliContext, ExitCode, print, sayLine } from "../context.ts";
import { CommandError } from "../exit.ts";
import { formatAddress, isLoopback } from "../../platform/network/address.ts";
import type { DemoOptions } from "./command.ts";
import { runDemoNode } from "./demo_node.ts";
import type { HttpHandler } from "../../platform/http.ts";
import { Front } from "./front.ts";
import { DemoSupervisor } from "./supervisor.ts";
import { SupervisedNode } from "./supervised_node.ts";
import { type DemoNodeSettings, planNodes, SETTINGS_VARIABLE } from "./node_settings.ts";
import { REVENUE } from "./sample_program.ts";
import { Traffic } from "./traffic.ts";

/** How long open HTTP responses may continue during shutdown, in milliseconds. */
const HTTP_GRACE_MS = 200;
const DEFAULT_HTTP: Address = { host: "127.0.0.1", port: 8080 };

export async function runDemo(options: DemoOptions, context: CliContext): Promise<number> {
  const settings = context.process.env(SETTINGS_VARIABLE);
  if (settings !== undefined) return await runDemoNode(JSON.parse(settings) as DemoNodeSettings, context);
  const { platform, process } = context;
  if (platform.http === undefined) throw new CommandError("this platform has no HTTP server");
  if (options.http !== undefined && !isLoopback(options.http.host)) {
    throw new UsageError(
      `--http ${formatAddress(options.http)} is not allowed, because anyone who can reach the demo can ` +
        "kill its nodes; use a loopback address, such as 127.0.0.1:8080",
    );
  }
  const directory = process.makeTemporaryDirectory("sluice-demo-");
  const end = Promise.withResolvers<void>();
  // A second signal does not force an exit. The shutdown is short, and interrupting it would leave processes and data
  // behind.
  const releases = (["SIGINT", "SIGTERM", "SIGHUP"] as const).map((signal) =>
    process.onSignal(signal, () => {
      if (signal !== "SIGHUP" || !process.outlivesTerminal) end.resolve();
    })
  );
  const demo = new Demo(options, directory, context);
  try {
    await Promise.race([demo.start(), end.promise]);
    await end.promise;
    return ExitCode.DONE;
  } finally {
    await demo.end();
    for (const release of releases) release();
    platform.disk.remove(directory);
  }
}

class Demo {
  readonly #options: DemoOptions;
  readonly #context: CliContext;
  readonly #nodes: readonly SupervisedNode[];
  readonly #front: Front;
  readonly #handler: HttpHandler;
  readonly #traffic: Traffic | null;
  #stopFront: (graceMs: number) => Promise<void> = () => Promise.resolve();

  constructor(options: DemoOptions, directory: string, context: CliContext) {
    const { platform, process } = context;
    const onLog = (id: number, line: string) => {
      if (options.logs) sayLine(context, `node ${id} ${line}`).catch(() => {});
    };
    this.#options = options;
    this.#context = context;
    this.#nodes = planNodes(options, directory, platform.network)
      .map((plan) => new SupervisedNode(plan, { process, platform, onLog }));
    this.#front = new Front(platform.http!, this.#nodes);
    this.#handler = this.#front.handlerFor(
      new DemoSupervisor(this.#nodes, (node) => this.#front.abandon(node)),
    );
    this.#traffic = options.idle
      ? null
      : new Traffic(platform, this.#nodes.map(({ client }) => client), Math.min(3, options.brokers));
  }

  async start(): Promise<void> {
    const address = await this.#listen(this.#options.http ?? DEFAULT_HTTP);
    await Promise.all(this.#nodes.map((node) => node.start()));
    await this.#traffic?.start(this.#nodes[0]!.http);
    const brokers = this.#nodes.map(({ client }) => formatAddress(client)).join(",");
    const serve = this.#nodes.length === 1
      ? "A broker serves"
      : `A cluster of ${this.#nodes.length} brokers serves`;
    const lines = [
      `${serve}${this.#traffic === null ? "" : ", with sample traffic"}. Ctrl-C stops it and deletes its ` +
      "data.",
      "",
      `  Dashboard   http://${formatAddress(address)}/`,
      `  Brokers     ${brokers}`,
      ...(this.#traffic === null
        ? []
        : [`  Try         sluice consume ${REVENUE} -b ${formatAddress(this.#nodes[0]!.client)}`]),
      "",
    ];
    await print(this.#context, lines.join("\n"));
  }

  async #listen(http: Address): Promise<Address> {
    try {
      const server = await this.#context.platform.http!.serve(http, this.#handler);
      this.#stopFront = (graceMs) => server.stop(graceMs);
      return server.address;
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      if (http === DEFAULT_HTTP) return await this.#listen({ ...http, port: 0 });
      throw new CommandError(`${messageOf(error)}; pass --http 127.0.0.1:0 to use any free port`);
    }
  }

  /** Kills all nodes. A graceful stop is not needed, because their data is deleted anyway. */
  async end(): Promise<void> {
    this.#traffic?.stop();
    await Promise.all([...this.#nodes.map((node) => node.end()), this.#stopFront(HTTP_GRACE_MS)]);
  }
}

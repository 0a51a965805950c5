/**
 * Runs `sluice demo` until it is stopped: starts the cluster and the sample traffic, and reports when they are ready.
 * Each node is `sluice demo` again, with its settings in an environment variable, so this is also the entry point of
 * the nodes.
 */

import { CommandError } from "../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { followLines } from "../../common/platform/lines.ts";
import { type Address, NetworkError } from "../../common/platform/network/network.ts";
import { type CliContext, ExitCode, print, sayLine } from "../context.ts";
import { formatAddress, isLoopback } from "../../common/platform/network/address.ts";
import type { DemoOptions } from "./command.ts";
import { DemoCluster } from "../../node/local_cluster/demo_cluster.ts";
import { runDemoNode } from "./demo_node.ts";
import { type DemoNodeSettings, SETTINGS_VARIABLE } from "../../node/local_cluster/node_settings.ts";
import { REVENUE } from "./sample_application.ts";
import { Traffic } from "./traffic.ts";

const DEFAULT_HTTP: Address = { host: "127.0.0.1", port: 8080 };
const FREE_HTTP: Address = { ...DEFAULT_HTTP, port: 0 };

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
  const demo = new Demo(options, context);
  const end = Promise.withResolvers<void>();
  // A second signal does not force an exit. The shutdown is short, and interrupting it would leave processes and data
  // behind.
  const releases = (["SIGINT", "SIGTERM", "SIGHUP"] as const).map((signal) =>
    process.onSignal(signal, () => {
      if (signal !== "SIGHUP" || !process.outlivesTerminal) end.resolve();
    })
  );
  // The input ends when the test process exits, even if it is killed.
  if (options.fixture) followLines(process.stdin, () => {}).then(end.resolve, end.reject);
  try {
    await Promise.race([demo.start(), end.promise]);
    await end.promise;
    return ExitCode.DONE;
  } finally {
    await demo.end();
    for (const release of releases) release();
  }
}

class Demo {
  readonly #options: DemoOptions;
  readonly #context: CliContext;
  readonly #cluster: DemoCluster;
  #traffic: Traffic | null = null;

  constructor(options: DemoOptions, context: CliContext) {
    const { platform, process } = context;
    const { brokers, fixture, idle } = options;
    this.#options = options;
    this.#context = context;
    this.#cluster = new DemoCluster(
      {
        brokers,
        mode: fixture ? "fixture" : idle ? "idle" : "traffic",
        firstPort: options.port,
        configs: Object.fromEntries(options.set),
      },
      {
        platform,
        startCommand: (args, environment) => process.startAgain(args, environment),
        onLog(id, line) {
          if (options.logs) sayLine(context, `node ${id} ${line}`).catch(() => {});
        },
      },
    );
  }

  async start(): Promise<void> {
    const { brokers, fixture, idle } = this.#options;
    const { nodes } = this.#cluster;
    const http = await this.#listen(this.#options.http ?? (fixture ? FREE_HTTP : DEFAULT_HTTP));
    await this.#cluster.start();
    if (fixture) return await print(this.#context, this.#readyLine(http));
    if (idle) return await print(this.#context, this.#readyLine(http) + this.#greeting(http));
    this.#traffic = new Traffic(
      this.#context.platform,
      nodes.map(({ client }) => client),
      Math.min(3, brokers),
    );
    await this.#traffic.start(nodes[0]!.http);
    await print(this.#context, this.#greeting(http));
  }

  /** The line for programs. Like that of a broker, it is JSON with `event`, `clusterId`, `listeners` and `http`. */
  #readyLine(http: Address): string {
    const { bootstrap, nodes } = this.#cluster;
    const { clusterId, client } = nodes[0]!;
    const brokers = nodes.map(({ id, client }) => ({ id, ...client }));
    const listeners = { PLAINTEXT: client };
    return JSON.stringify({ event: "ready", clusterId, bootstrap, listeners, http, brokers }) + "\n";
  }

  /** The text for people. */
  #greeting(http: Address): string {
    const { bootstrap, nodes } = this.#cluster;
    const serve = nodes.length === 1 ? "A broker serves" : `A cluster of ${nodes.length} brokers serves`;
    return [
      `${serve}${this.#traffic === null ? "" : ", with sample traffic"}. Ctrl-C stops it and deletes its ` +
      "data.",
      "",
      `  Dashboard   http://${formatAddress(http)}/`,
      `  Brokers     ${bootstrap}`,
      ...(this.#traffic === null
        ? []
        : [`  Try         sluice consume ${REVENUE} -b ${formatAddress(nodes[0]!.client)}`]),
      "",
    ].join("\n");
  }

  async #listen(http: Address): Promise<Address> {
    try {
      return await this.#cluster.listen(http);
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      if (http === DEFAULT_HTTP) return await this.#listen(FREE_HTTP);
      throw new CommandError(`${messageOf(error)}; pass --http 127.0.0.1:0 to use any free port`);
    }
  }

  async end(): Promise<void> {
    this.#traffic?.stop();
    await this.#cluster.end();
  }
}

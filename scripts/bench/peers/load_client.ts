/**
 * Controls the processes that generate load. Each stays up for the whole benchmark, so that the JVM stays warm. A request
 * and its response are one line of JSON each; a response with the field `error` reports a failure.
 */

import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { endWithUs } from "./peer.ts";
import type { LoadWorkload } from "./workloads/under_load.ts";

export const PYTHON = Deno.env.get("SLUICE_BENCH_PYTHON") ?? "/usr/bin/python3";
const TIMEOUT_MS = 180_000;
/**
 * The same for all peers. The young generation holds the garbage of a whole run at a fixed rate, because the client's
 * pauses would otherwise dominate the tail latency.
 */
const CLIENT_JVM = ["-Xms3g", "-Xmx3g", "-Xmn2600m", "-XX:+UseParallelGC", "-XX:+AlwaysPreTouch"];

export type Configs = Readonly<Record<string, string>>;

type Request =
  | LoadWorkload & {
    readonly command: "start";
    readonly connection: Configs;
    readonly topic: string;
    readonly recordBytes: number;
    /** Written at the highest rate before the load starts. */
    readonly prefillRecords: number;
  }
  | { readonly command: "sample" | "stop" }
  | { readonly command: "configure"; readonly connection: Configs; readonly brokerConfigs: Configs };

/** The counts run from the start of the load, and the latencies from the previous sample. */
export interface ClientSample {
  /** Acknowledged records. */
  readonly producedRecords: number;
  readonly backlogRecords: number;
  /** Of the slowest consumer that follows the end of the log. */
  readonly consumerLag: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export class LoadClient {
  readonly #child: Deno.ChildProcess;
  readonly #requests: WritableStreamDefaultWriter<Uint8Array<ArrayBuffer>>;
  readonly #responses: AsyncIterator<string>;

  constructor(command: string, args: string[]) {
    this.#child = new Deno.Command(command, { args, stdin: "piped", stdout: "piped" }).spawn();
    endWithUs(this.#child);
    this.#requests = this.#child.stdin.getWriter();
    this.#responses = createInterface({ input: Readable.from(this.#child.stdout) })[Symbol.asyncIterator]();
  }

  get pid(): number {
    return this.#child.pid;
  }

  async send(request: Request): Promise<unknown> {
    await this.#requests.write(new TextEncoder().encode(`${JSON.stringify(request)}\n`));
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), TIMEOUT_MS);
    const { done, value } = await this.#responses.next().finally(() => clearTimeout(timer));
    if (done === true) throw new Error(`the client exited or timed out during "${request.command}"`);
    const response = JSON.parse(value);
    if (response.error !== undefined) throw new Error(`the client failed: ${response.error}`);
    return response;
  }

  async sample(): Promise<ClientSample> {
    return await this.send({ command: "sample" }) as ClientSample;
  }
}

export interface LoadClients {
  readonly java: LoadClient;
  readonly librdkafka: LoadClient;
}

export function startLoadClients(classPath: string): LoadClients {
  const jvm = [...CLIENT_JVM, "-XX:-UseDynamicNumberOfCompilerThreads", "--enable-native-access=ALL-UNNAMED"];
  return {
    java: new LoadClient("java", [...jvm, "-cp", classPath, `${import.meta.dirname}/java/Load.java`]),
    librdkafka: new LoadClient(PYTHON, ["-B", `${import.meta.dirname}/clients/librdkafka.py`]),
  };
}

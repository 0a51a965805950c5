/**
 * The fixture for nodes as real processes, one or a cluster; node.ts is the fixture for nodes in the process of the
 * test. A node runs from the sources, or from the executable that SLUICE_BINARY names. It can be stopped, killed,
 * paused and started again on the same data and port. No process and no directory outlives the test run.
 *
 * SLUICE_TEST_BROKER=HOST:PORT makes {@link sharedBroker} use a broker that runs already, which is how the tests
 * themselves are checked against Apache Kafka.
 */

import { freePort, freePorts } from "../../scripts/testing/free_ports.ts";
import { describeQuorum } from "../../src/client/admin/quorum.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { VERSION } from "../../src/common/core/version.ts";
import { formatDirectory } from "../../src/engine/data_dir/format_mark.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { parseAddress } from "../../src/common/platform/network/address.ts";
import type { Address } from "../../src/common/platform/network/network.ts";
import { becomes } from "./eventually.ts";
import type { Secured } from "./secured.ts";
import { sluiceProgram } from "./sluice_command.ts";
import { WireClient } from "./wire.ts";

/** How a broker is started. */
export interface BrokerOptions {
  /** Broker configs by Kafka's names. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
  /** A directory of the caller's; otherwise a temporary one that is removed at the end. */
  readonly dataDir?: string;
  /** Whether the directory is formatted before the first start, as for a node that other machines can join. */
  readonly isFormatted?: boolean;
  /** One that is free unless told; restarts keep it. With 0 the broker chooses. */
  readonly port?: number;
  /** Whether a file of configs among `args` says where it listens. */
  readonly listensAsConfigured?: boolean;
  /** The address to listen on; 127.0.0.1 unless told. */
  readonly host?: string;
  /** A node that is only a controller runs "controller", everything else "broker", which is the default. */
  readonly command?: "broker" | "controller";
  /** The words that start the program; the sources on Deno, or the executable of SLUICE_BINARY, unless told. */
  readonly program?: readonly string[];
  /** Words before the program, such as `ip netns exec NAME`; they have to replace themselves by it. */
  readonly prefix?: readonly string[];
  /** Where HTTP is served; off unless told, "default" says nothing of it. */
  readonly http?: string;
  /** Further words of the command line. */
  readonly args?: readonly string[];
  /** How long to wait for the line that says it serves, in milliseconds. */
  readonly readyTimeoutMs?: number;
}

/** How a process ended and what it said. */
export interface Ended {
  readonly code: number;
  readonly signal: Deno.Signal | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A broker did not get as far as its ready line. */
export class StartFailure extends Error {
  override readonly name = "StartFailure";
  readonly ended: Ended;

  constructor(ended: Ended) {
    super(`the broker ended with ${ended.signal ?? ended.code} before it was ready:\n${ended.stderr}`);
    this.ended = ended;
  }
}

const running = new Set<Deno.ChildProcess>();
const temporary = new Set<string>();

function leaveNothing(): void {
  for (const child of running) killQuietly(child, "SIGKILL");
  for (const path of temporary) removeQuietly(path);
}

globalThis.addEventListener("unload", leaveNothing);

/** A test run that is told to end takes its brokers with it, and then ends as it was told. */
for (const signal of ["SIGTERM", "SIGINT"] as const) {
  const onSignal = () => {
    leaveNothing();
    Deno.removeSignalListener(signal, onSignal);
    Deno.kill(Deno.pid, signal);
  };
  Deno.addSignalListener(signal, onSignal);
}

/** A directory that is gone when the test file is done. */
export function temporaryDirectory(): string {
  const path = Deno.makeTempDirSync({ prefix: "sluice-test-" });
  temporary.add(path);
  return path;
}

/** Starts a broker and waits until it serves. Throws {@link StartFailure} when it ends before that. */
export async function startBroker(options: BrokerOptions = {}): Promise<BrokerProcess> {
  const broker = new BrokerProcess(options);
  await broker.start();
  return broker;
}

/** Tests write records with old timestamps, which retention would delete in the middle of a test file. */
export const LATE_RETENTION = { "log.initial.task.delay.ms": "300000" };

/**
 * One broker for all tests of a file, started before the first and stopped after the last. Its address may be asked
 * for inside tests only.
 */
export function sharedBroker(
  options: BrokerOptions = {},
): { readonly address: Address; broker: BrokerProcess } {
  let started: BrokerProcess | undefined;
  const external = Deno.env.get("SLUICE_TEST_BROKER");
  Deno.test.beforeAll(async () => {
    if (external !== undefined) return;
    started = await startBroker({ ...options, configs: { ...LATE_RETENTION, ...options.configs } });
  });
  Deno.test.afterAll(async () => {
    await started?.[Symbol.asyncDispose]();
  });
  return {
    get address() {
      return external === undefined ? this.broker.address : parseAddress(external);
    },
    get broker() {
      if (started === undefined) throw new Error("this test needs a broker process of its own");
      return started;
    },
  };
}

/** `HOST:PORT` of an address. */
export function bootstrapOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

/** A broker process that can be stopped, killed and started again on the same data and port. */
export class BrokerProcess implements AsyncDisposable {
  readonly dataDir: string;
  /** Further words of the command line, for the next start. */
  args: readonly string[];
  /** The words that start the program, for the next start. */
  program: readonly string[];
  /** What it has written to stderr since it was first started. */
  stderr = "";
  readonly #options: BrokerOptions;
  readonly #ownsDataDir: boolean;
  #child: Deno.ChildProcess | undefined;
  #ended: Promise<Ended> | undefined;
  #address: Address;
  #http: Address | null = null;

  constructor(options: BrokerOptions) {
    this.#options = options;
    this.#ownsDataDir = options.dataDir === undefined;
    this.dataDir = options.dataDir ?? temporaryDirectory();
    this.#address = { host: options.host ?? "127.0.0.1", port: options.port ?? freePort() };
    this.args = options.args ?? [];
    this.program = options.program ?? sluiceProgram();
  }

  /** Where clients reach it. */
  get address(): Address {
    return this.#address;
  }

  /** Where its HTTP server is, without a slash at the end. */
  get httpUrl(): string {
    if (this.#http === null) throw new Error("the broker serves no HTTP");
    return `http://${this.#http.host}:${this.#http.port}`;
  }

  get pid(): number {
    return this.#running.pid;
  }

  /** How the process ended, once it has. */
  get ended(): Promise<Ended> {
    if (this.#ended === undefined) throw new Error("the broker was not started");
    return this.#ended;
  }

  /** Starts it, again if it has run before. */
  async start(): Promise<void> {
    if (this.#options.isFormatted && this.#child === undefined) {
      await formatDirectory(denoPlatform().disk, this.dataDir);
    }
    const child = spawnSluice([...this.#options.prefix ?? [], ...this.program, ...this.#words()]);
    this.#child = child;
    const ready = Promise.withResolvers<Ready>();
    const stdout = readLines(child.stdout, (line) => {
      const said = readyFacts(line);
      if (said !== null) ready.resolve(said);
    });
    const before = this.stderr.length;
    const errors = readText(child.stderr, (text) => this.stderr += text);
    this.#ended = child.status.then(async ({ code, signal }) => {
      running.delete(child);
      const printed = await stdout;
      await errors;
      return { code, signal, stdout: printed, stderr: this.stderr.slice(before) };
    });
    void this.#ended.then((ended) => ready.reject(new StartFailure(ended)));
    const timer = setTimeout(() => killQuietly(child, "SIGKILL"), this.#options.readyTimeoutMs ?? 60_000);
    try {
      ({ address: this.#address, http: this.#http } = await ready.promise);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Stops it the clean way (SIGTERM) and resolves when it is gone. */
  async stop(): Promise<Ended> {
    const timer = setTimeout(() => this.#child && killQuietly(this.#child, "SIGKILL"), 60_000);
    this.signal("SIGTERM");
    const ended = await this.ended;
    clearTimeout(timer);
    return ended;
  }

  /** Ends it as a crash of the process does (SIGKILL) and resolves when it is gone. */
  async kill(): Promise<Ended> {
    this.signal("SIGKILL");
    return await this.ended;
  }

  signal(signal: Deno.Signal): void {
    killQuietly(this.#running, signal);
  }

  /** Removes its data; only while it does not run. */
  wipe(): void {
    Deno.removeSync(this.dataDir, { recursive: true });
    Deno.mkdirSync(this.dataDir);
  }

  /** Stops it and starts it on the same data and port. */
  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  /**
   * The physical memory that the process has allocated, in bytes. It leaves out the pages of the executable, which a
   * node maps in the background after its start.
   */
  allocatedBytes(): number {
    return this.#statusBytes("RssAnon");
  }

  /** The most physical memory that the process has used, in bytes. */
  peakResidentBytes(): number {
    return this.#statusBytes("VmHWM");
  }

  #statusBytes(name: string): number {
    const status = Deno.readTextFileSync(`/proc/${this.pid}/status`);
    return Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(status)?.[1]) * 1024;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child !== undefined) await this.stop();
    if (this.#ownsDataDir) removeQuietly(this.dataDir);
  }

  get #running(): Deno.ChildProcess {
    if (this.#child === undefined) throw new Error("the broker was not started");
    return this.#child;
  }

  #words(): string[] {
    const { host, port } = this.#address;
    const settings = Object.entries(this.#options.configs ?? {})
      .flatMap(([name, value]) => ["--set", `${name}=${value}`]);
    const { command = "broker", listensAsConfigured = false } = this.#options;
    const listen = command === "broker" ? "--listen" : "--controller-listen";
    const { http = "off" } = this.#options;
    return [
      ...[command, ...(listensAsConfigured ? [] : [listen, `${host}:${port}`]), "--data-dir", this.dataDir],
      ...(http === "default" ? [] : ["--http", http]),
      ...["--log-format", "json", ...settings, ...this.args],
    ];
  }
}

/** What a cluster is to be. */
export interface ClusterOptions {
  /** How many nodes; three unless told. */
  readonly nodes?: number;
  /**
   * "join": the first founds the cluster, the others are told where it is. "controllers": all are told who votes, and
   * start at the same time.
   */
  readonly form?: "join" | "controllers";
  /** With `form: "controllers"`, so many nodes vote; all unless told. The others are only brokers. */
  readonly voters?: number;
  /** Configs of every node. */
  readonly configs?: BrokerOptions["configs"];
  /** When set, brokers, controllers and clients speak TLS and log in. */
  readonly secured?: Secured | null;
  /** What is different for one node, by its id from 1 on. */
  readonly node?: (id: number) => Partial<BrokerOptions>;
}

/** Leaders stay where they are while others keep the disk of this machine busy. */
const STEADY = { "log.dir.slow.ms": 0 };

/** Starts a cluster; resolves when all its nodes serve. */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  const cluster = new TestCluster(options);
  try {
    if (options.form === "controllers") await cluster.found(options.nodes ?? 3, options.voters);
    else {
      for (let id = 1; id <= (options.nodes ?? 3); id++) await cluster.add();
      await cluster.untilAllVote();
    }
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
  return cluster;
}

export class TestCluster implements AsyncDisposable {
  /** By id. */
  readonly nodes = new Map<number, BrokerProcess>();
  /** How tests come in; null where nobody asks for a login. */
  secured: Secured | null;
  readonly #options: ClusterOptions;
  readonly #paused = new Set<number>();
  readonly #running = new Set<number>();
  readonly #clients = new Set<Cluster>();

  constructor(options: ClusterOptions = {}) {
    this.#options = options;
    this.secured = options.secured ?? null;
  }

  /** Where clients find it: all its brokers. */
  get bootstrap(): string {
    return this.addresses.map(bootstrapOf).join(",");
  }

  get addresses(): Address[] {
    return [...this.nodes.values()].map((node) => node.address);
  }

  get ids(): number[] {
    return [...this.nodes.keys()];
  }

  /** The nodes that run and are not paused. */
  get runningIds(): number[] {
    return [...this.#running].filter((id) => !this.#paused.has(id));
  }

  node(id: number): BrokerProcess {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  /** Starts one more node, which joins those that run. Resolves with its id. */
  async add(options: Partial<BrokerOptions> = {}): Promise<number> {
    const id = Math.max(0, ...this.nodes.keys()) + 1;
    const members = this.runningIds.map((one) => bootstrapOf(this.node(one).address));
    const join = members.length === 0 ? [] : ["--join", members.join(",")];
    const process = this.#process(id, join, options);
    this.nodes.set(id, process);
    this.#running.add(id);
    await process.start();
    return id;
  }

  /** Resolves when as many of the nodes vote as ever will: an odd number, up to five. */
  async untilAllVote(): Promise<void> {
    const client = this.client();
    const wanted = Math.min(5, this.nodes.size - (1 - this.nodes.size % 2));
    const votes = async () => (await describeQuorum(client)).replicas.filter((one) => one.isVoter).length;
    if (wanted > 1) await becomes(votes, wanted);
  }

  /** Starts all nodes at once; the first `voters` of them are told to each. */
  async found(nodes: number, voters = nodes): Promise<void> {
    const hostOf = (id: number) => this.#options.node?.(id).host ?? "127.0.0.1";
    const ports = freePorts(voters);
    const list = ports.map((port, index) => `${index + 1}@${hostOf(index + 1)}:${port}`).join(",");
    const ids = Array.from({ length: nodes }, (_, index) => index + 1);
    for (const id of ids) {
      const isController = this.#options.node?.(id).command === "controller";
      const port = isController ? { port: ports[id - 1]! } : {};
      this.nodes.set(id, this.#process(id, ["--controllers", list], port));
      this.#running.add(id);
    }
    await Promise.all(ids.map((id) => this.node(id).start()));
  }

  #process(id: number, words: readonly string[], more: Partial<BrokerOptions>): BrokerProcess {
    const own = this.#options.node?.(id) ?? {};
    return new BrokerProcess({
      ...own,
      ...more,
      configs: {
        ...STEADY,
        ...this.secured?.configs,
        ...this.#options.configs,
        ...own.configs,
        ...more.configs,
      },
      args: ["--node-id", String(id), ...words, ...own.args ?? [], ...more.args ?? []],
    });
  }

  async kill(id: number): Promise<void> {
    this.#running.delete(id);
    this.#paused.delete(id);
    await this.node(id).kill();
  }

  async stop(id: number): Promise<void> {
    this.resume(id);
    this.#running.delete(id);
    await this.node(id).stop();
  }

  async start(id: number): Promise<void> {
    this.#running.add(id);
    await this.node(id).start();
  }

  async restart(id: number): Promise<void> {
    await this.stop(id);
    await this.start(id);
  }

  /** At its next start a node joins whoever runs then: its data is gone. */
  rejoin(id: number): void {
    const node = this.node(id);
    const at = node.args.findIndex((word) => word === "--join" || word === "--controllers");
    const others = this.runningIds.filter((one) => one !== id).map((one) =>
      bootstrapOf(this.node(one).address)
    );
    const before = at < 0 ? node.args : node.args.toSpliced(at, 2);
    node.args = [...before, "--join", others.join(",")];
  }

  /** Stops the process where it is (SIGSTOP): its connections stay open and nothing answers. */
  pause(id: number): void {
    this.#paused.add(id);
    this.node(id).signal("SIGSTOP");
  }

  resume(id: number): void {
    if (this.#paused.delete(id)) this.node(id).signal("SIGCONT");
  }

  isRunning(id: number): boolean {
    return this.#running.has(id);
  }

  /** Forgets a node that is no longer part of the cluster, and ends it. */
  async forget(id: number): Promise<void> {
    if (this.#running.has(id)) await this.stop(id);
    await this.node(id)[Symbol.asyncDispose]();
    this.nodes.delete(id);
  }

  /** A client of our own that begins with some of the nodes, or all; closed with the cluster. */
  client(ids: readonly number[] = this.ids): Cluster {
    const { network = denoPlatform().network, login = null } = this.secured ?? {};
    const client = new Cluster({
      ...denoPlatform(),
      network,
      login,
      logger: silentLogger,
      bootstrap: ids.map((id) => this.node(id).address),
      clientId: "test",
      softwareVersion: VERSION,
      requestTimeoutMs: 30_000,
      connectTimeoutMs: 30_000,
    });
    this.#clients.add(client);
    return client;
  }

  /** A connection to one node. */
  connect(id: number): Promise<WireClient> {
    const { address } = this.node(id);
    return this.secured?.connect(address) ?? WireClient.connect(address);
  }

  /** SLUICE_TEST_LOGS names a directory for what the nodes said, for whoever looks for a bug. */
  #keepLogs(): void {
    const directory = Deno.env.get("SLUICE_TEST_LOGS");
    if (directory === undefined) return;
    Deno.mkdirSync(directory, { recursive: true });
    for (const [id, node] of this.nodes) Deno.writeTextFileSync(`${directory}/node-${id}.log`, node.stderr);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.close();
    this.#keepLogs();
    for (const id of [...this.#paused]) this.resume(id);
    // Nobody is interested in how long the last of them waits for a quorum that is gone.
    await Promise.all([...this.nodes].map(async ([id, node]) => {
      if (this.#running.delete(id)) await node.kill().catch(() => {});
      await node[Symbol.asyncDispose]().catch(() => {});
    }));
  }
}

/** Starts a command line, its output piped. */
function spawnSluice([command, ...args]: readonly string[]): Deno.ChildProcess {
  const child = new Deno.Command(command!, {
    args,
    clearEnv: true,
    env: environment(),
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  running.add(child);
  return child;
}

/** The environment without what is meant for these tests, or for brokers that somebody starts by hand. */
function environment(): Record<string, string> {
  const kept = Object.entries(Deno.env.toObject()).filter(([name]) => !name.startsWith("SLUICE_"));
  return { ...Object.fromEntries(kept), SLUICE_DEBUG: "requests" };
}

/** What the line says that a node prints when it serves. */
interface Ready {
  readonly address: Address;
  readonly http: Address | null;
}

function readyFacts(line: string): Ready | null {
  if (!line.startsWith("{")) return null;
  const said = JSON.parse(line);
  if (said.event !== "ready") return null;
  const first = (Object.values(said.listeners)[0] ?? said.controller) as Address | null;
  return first === null ? null : { address: { host: first.host, port: first.port }, http: said.http };
}

async function readText(stream: ReadableStream<Uint8Array>, take: (text: string) => void): Promise<void> {
  for await (const text of stream.pipeThrough(new TextDecoderStream() as never)) take(text as string);
}

async function readLines(
  stream: ReadableStream<Uint8Array>,
  take: (line: string) => void,
): Promise<string> {
  let printed = "";
  let taken = 0;
  await readText(stream, (text) => {
    printed += text;
    for (let end = printed.indexOf("\n", taken); end >= 0; end = printed.indexOf("\n", taken)) {
      take(printed.slice(taken, end));
      taken = end + 1;
    }
  });
  return printed;
}

function killQuietly(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch {
    // It has ended by itself.
  }
}

function removeQuietly(path: string): void {
  temporary.delete(path);
  try {
    Deno.removeSync(path, { recursive: true });
  } catch {
    // Somebody else was faster.
  }
}

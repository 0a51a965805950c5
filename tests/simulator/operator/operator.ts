/**
 * The person who runs a cluster. The operator has the shipped commands, the service files and the disks, and follows
 * the advice of refusals and of `doctor`. A message without advice that works is a finding.
 */

import type { MetadataImage } from "../../../src/common/metadata/image.ts";
import { COMMIT_MARK } from "../../../src/engine/quorum/files/commit_mark.ts";
import { METADATA_LOG } from "../../../src/engine/quorum/files/metadata_log.ts";
import { type CommandResult, runCommand } from "../command.ts";
import { place } from "../disk/copies.ts";
import type { Directory } from "../disk/directory.ts";
import type { Machine } from "../machine.ts";
import type { Prng } from "../prng.ts";
import type { World } from "../world.ts";
import { DATA_DIRECTORY, type Flags, Server, SYNCHRONIZED } from "./server.ts";
import type { Writer } from "./writer.ts";

/** Ends a run after its first finding. */
export class RunEnded extends Error {}

const TIMEOUT_US = 180e6;
const TYPING_US = 300_000;
const MAX_ATTEMPTS = 4;

export class Operator {
  /** The machines that are meant to run a node of the cluster. */
  servers: Server[] = [];
  /** Whether the service files list the controllers. If not, they have `--join`. */
  isListed: boolean;
  readonly world: World;
  readonly prng: Prng;
  readonly #all: Server[] = [];
  readonly #laptop: Machine;
  #lastId = 0;

  constructor(world: World) {
    this.world = world;
    this.prng = world.prng.fork();
    this.isListed = this.prng.chance(0.4);
    this.#laptop = world.addMachine("10.0.1.1", SYNCHRONIZED);
  }

  get brokers(): Server[] {
    return this.servers.filter((server) => server.hasRole("broker"));
  }

  /** The addresses that clients know, which include those of nodes that have just left. */
  get addresses(): string[] {
    return this.#all.filter((server) => server.state !== "down" || this.servers.includes(server))
      .map(({ address }) => address);
  }

  get #leader(): Server | undefined {
    return this.servers.find(({ parts }) => parts?.quorum.leadership.isActive);
  }

  get image(): MetadataImage | undefined {
    return this.#leader?.parts?.quorum.image;
  }

  get voterIds(): number[] {
    return this.#leader?.parts?.quorum.voters.map(({ id }) => id) ?? [];
  }

  /** A new machine with an empty disk, which is not yet one of `servers`. */
  newServer(id = ++this.#lastId): Server {
    const server = new Server(this.world, `10.0.0.${this.#all.length + 1}`, id);
    this.#all.push(server);
    return server;
  }

  /** Notes that a node has chosen an id by itself. */
  noteId({ id }: Server): void {
    this.#lastId = Math.max(this.#lastId, id);
  }

  /** The flags by which a node finds the cluster, as the manual gives them. */
  peerFlags(voters: readonly Server[]): Flags {
    return this.isListed
      ? { "controller.quorum.voters": voters.map((one) => `${one.id}@${one.controllerAddress}`).join() }
      : { "cluster.join": this.brokers.map(({ address }) => address).join() };
  }

  note(text: string): void {
    this.world.scheduler.note("operator", text);
  }

  require(holds: boolean, rule: string, detail: () => string): void {
    this.world.findings.require(holds, rule, detail);
    if (this.world.findings.first !== null) throw new RunEnded();
  }

  /** Lets time pass until `isDone`, and returns whether that happened. */
  async wait(us: number, isDone: () => boolean = () => false): Promise<boolean> {
    const hasHappened = await this.world.runFor(us, isDone);
    const ids = new Set(
      this.#all.flatMap(({ node }) => (node?.image.offset ?? -1) >= 0 ? node!.clusterId : []),
    );
    this.require(
      ids.size <= 1,
      "there is one cluster",
      () => `nodes serve the clusters ${[...ids].join(" and ")}`,
    );
    return hasHappened;
  }

  async until(what: string, isDone: () => boolean): Promise<void> {
    this.require(
      await this.wait(TIMEOUT_US, isDone),
      "a procedure ends",
      () => `not seen: ${what}; ${this.faults()}`,
    );
  }

  /** Runs a command: against the cluster, or with `on` on the machine of a stopped node. */
  async try(line: string, { on, input = "" }: { on?: Server; input?: string } = {}): Promise<CommandResult> {
    await this.wait(TYPING_US);
    this.note(`$ sluice ${line}`);
    const machine = on?.machine ?? this.#laptop;
    const bootstrap = this.brokers.filter(({ state }) => state === "up").map(({ address }) => address).join();
    const words = [...line.split(" "), ...on === undefined ? ["-b", bootstrap] : []];
    const result = await runCommand(this.world, words, { ...machine.boot(), input, timeoutUs: TIMEOUT_US });
    this.world.onCrash();
    machine.crash("process");
    this.note(`exit ${result.code}: ${result.stderr}${result.stdout.slice(0, 2_000)}`);
    this.require(
      result.code !== undefined,
      "a command ends",
      () => `sluice ${line}: ${result.stderr}; ${this.faults()}`,
    );
    return result;
  }

  /** Runs a command until it succeeds, with what its refusals advise. Returns its output. */
  async run(line: string, options: Parameters<Operator["try"]>[1] = {}): Promise<string> {
    for (let attempt = 1, next = line;; attempt++) {
      const { code, stdout, stderr } = await this.try(next, options);
      if (code === 0) return stdout;
      const isAdvised = /--fewer-replicas|Run the command again/.test(stderr) && attempt < MAX_ATTEMPTS;
      this.require(isAdvised, "a refusal has advice that works", () => `sluice ${next}: ${stderr}`);
      if (stderr.includes("--fewer-replicas")) next = `${line} --fewer-replicas`;
    }
  }

  /** Starts a node with `changes` to its service's flags, and returns its refusal, or null once it runs. */
  async tryStart(server: Server, changes: Flags = {}): Promise<string | null> {
    this.note(
      `starts node ${server.id} on ${server.machine.host} with ${
        JSON.stringify({ ...server.flags, ...changes })
      }`,
    );
    server.start(changes);
    await this.until(`node ${server.id} starts or refuses`, () => server.state !== "starting");
    return server.refusal;
  }

  /** Starts a node, and follows the advice of its refusals. */
  async start(server: Server, changes: Flags = {}): Promise<void> {
    for (let attempt = 1; await this.tryStart(server, attempt === 1 ? changes : {}) !== null; attempt++) {
      const isAdvised = attempt < MAX_ATTEMPTS && await this.#follow(server, server.refusal!);
      this.require(
        isAdvised,
        "a refusal has advice that works",
        () => `node ${server.id}: ${server.refusal}`,
      );
    }
  }

  async #startAgain(server: Server): Promise<void> {
    const isAdvised = await this.#follow(server, server.refusal!);
    this.require(isAdvised, "a refusal has advice that works", () => `node ${server.id}: ${server.refusal}`);
    await this.start(server);
  }

  /** Does what an exit message says, before the node starts with the flags of its service. */
  async #follow(server: Server, message: string): Promise<boolean> {
    const command = /run "sluice (cluster (?:quorum remove|drain) \d+)"/.exec(message)?.[1];
    if (command !== undefined) await this.run(command);
    else if (/give it an empty directory|give it another data directory/.test(message)) server.mount();
    else if (message.includes("To discard a node's metadata")) {
      const data = server.machine.medium.entryAt(DATA_DIRECTORY) as Directory;
      for (const name of [METADATA_LOG, COMMIT_MARK]) place(data, name, null);
    } else return /pass --join|start it again/.test(message);
    return true;
  }

  /** Starts nodes that need each other. */
  async startAll(servers: readonly Server[]): Promise<void> {
    for (const server of this.prng.shuffled(servers)) {
      server.start();
      await this.wait(this.prng.below(3e6));
    }
    await this.until("the nodes start", () => servers.every(({ state }) => state !== "starting"));
    for (const server of servers) if (server.refusal !== null) await this.#startAgain(server);
  }

  async stop(...servers: Server[]): Promise<void> {
    this.note(`stops ${servers.map(({ id }) => `node ${id}`).join(", ")}`);
    for (const server of servers) server.stop();
    await this.until("the nodes stop", () => servers.every(({ state }) => state === "down"));
  }

  /** What is wrong with the cluster, as the simulation sees it; empty if it is healthy. */
  faults(): string {
    const { image, voterIds, servers } = this;
    if (image === undefined) return "no controller is active";
    const controllers = servers.filter((server) => server.hasRole("controller"));
    return [
      ...servers.filter(({ state }) => state !== "up").map(({ id, state }) => `node ${id} is ${state}`),
      ...voterIds.filter((id) => !controllers.some((one) => one.id === id)).map((id) =>
        `voter ${id} does not vote`
      ),
      ...controllers.filter(({ id, parts }) => voterIds.includes(id) && parts?.quorum.role === "observer")
        .map(({ id }) => `the voter ${id} has another directory than its node`),
      ...voterIds.length < 3 && controllers.length >= 3 ? [`the voters are only ${voterIds.join()}`] : [],
      ...this.#visibleFaults(image),
    ].join("; ");
  }

  /** The faults that `doctor` must report. */
  #visibleFaults({ brokers, topics }: MetadataImage): string[] {
    const wanted = Math.min(
      3,
      [...brokers.values()].filter((one) => one.cordonedLogDirs.length === 0).length,
    );
    return [
      ...[...brokers.values()].filter(({ fenced }) => fenced).map(({ id }) => `broker ${id} is fenced`),
      ...[...topics.byName.values()].flatMap(({ name, partitions }) =>
        partitions.flatMap(({ replicas, isr }, index) =>
          isr.length === replicas.length && isr.length >= wanted
            ? []
            : `${name}-${index} has ${isr} of ${replicas}`
        )
      ),
    ];
  }

  /** Follows the advice of `doctor` and of the nodes until the cluster is healthy, takes writes, and `doctor` says so. */
  async heal(writer: Writer): Promise<void> {
    const deadlineUs = this.world.scheduler.nowUs + TIMEOUT_US;
    const isHealthy = () => this.faults() === "" && writer.hasWrittenWithin(2_000);
    const hasFenced = () => [...this.image?.brokers.values() ?? []].some(({ fenced }) => fenced);
    while (true) {
      await this.wait(4e6);
      await this.wait(12e6, isHealthy);
      for (const server of this.servers) if (server.refusal !== null) await this.#startAgain(server);
      const [wasHealthy, hadFenced] = [isHealthy(), hasFenced()];
      const { code, stdout } = await this.try("doctor");
      this.require(
        code !== 0 || !hadFenced || !hasFenced(),
        "doctor tells the truth",
        () => `${this.faults()}: ${stdout}`,
      );
      if (code === 0 && wasHealthy && isHealthy()) return;
      const wrong = stdout.split("\n").filter((line) => line.startsWith("wrong")).join("\n");
      const isInTime = this.world.scheduler.nowUs < deadlineUs;
      this.require(
        isInTime || !isHealthy(),
        "doctor tells the truth",
        () => `the cluster is healthy, but: ${wrong}`,
      );
      this.require(
        isInTime,
        "the advice leads to a healthy cluster",
        () => `${this.faults() || "no writes"}; doctor: ${wrong}`,
      );
      const gone = /gone for good, run "sluice (cluster remove (\d+))"/.exec(wrong);
      if (gone !== null && !this.servers.some(({ id }) => id === Number(gone[2]))) await this.run(gone[1]!);
    }
  }
}

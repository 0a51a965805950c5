/** The parent process's handle for one demo node: the child process, and the simulated failures applied to it. */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { CommandError } from "../../common/core/command_error.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { ChildProcess } from "../../common/platform/process.ts";
import { Supervisor } from "../../common/platform/supervisor.ts";
import { within } from "../../common/platform/time/within.ts";
import { readyIn } from "../ready.ts";
import { type PlannedNode, SETTINGS_VARIABLE, type SupervisorCommand } from "./node_settings.ts";
import { followLines } from "../../common/platform/lines.ts";

/** How long a node may take to start, and to stop, in milliseconds. */
const START_MS = 120_000;
const STOP_MS = 20_000;
/** The number of recent log lines that are kept to explain why the node exited. */
const KEPT_LINES = 20;

export interface SupervisedNodeParts {
  readonly platform: Platform;
  /** Starts the `sluice` command with additional environment variables. */
  startCommand(args: readonly string[], environment: Readonly<Record<string, string>>): ChildProcess;
  /** Called with each line of the node's log. */
  onLog(id: number, line: string): void;
}

export class SupervisedNode {
  readonly id: number;
  /** The settings for the next start. */
  plan: PlannedNode;
  /** Empty until the node has been ready. */
  clusterId = "";
  readonly #parts: SupervisedNodeParts;
  /** One promise per start, resolved when the node and its stream applications have closed their shared stdout. */
  readonly #outputs: Promise<void>[] = [];
  #child: ChildProcess | null = null;
  #supervisor: Supervisor | null = null;
  #log: string[] = [];
  isReady = false;
  isIsolated = false;
  isFrozen = false;

  constructor(plan: PlannedNode, parts: SupervisedNodeParts) {
    this.id = plan.settings.id;
    this.plan = plan;
    this.#parts = parts;
  }

  get client(): Address {
    return this.plan.client;
  }

  get http(): Address {
    return this.plan.http;
  }

  get isRunning(): boolean {
    return this.#child !== null;
  }

  /** Whether the node can serve requests. */
  get isHealthy(): boolean {
    return this.isReady && !this.isIsolated && !this.isFrozen;
  }

  /** Starts the node; resolves when it serves. Throws `CommandError` with the end of its log when the start fails. */
  async start(): Promise<void> {
    const { platform } = this.#parts;
    const { settings, directory } = this.plan;
    const environment = {
      [SETTINGS_VARIABLE]: JSON.stringify(settings),
      SLUICE_STATE_DIR: `${directory}/state-${this.id}`,
      TMPDIR: directory,
    };
    const child = this.#child = this.#parts.startCommand(["demo"], environment);
    this.#log = [];
    const ready = Promise.withResolvers<"ready">();
    this.#outputs.push(followLines(child.stdout, (line) => {
      const reported = readyIn(line);
      if (reported === null) return;
      this.clusterId = reported.clusterId;
      // A restart must not undo the changes of a test.
      this.plan = { ...this.plan, settings: { ...settings, apply: undefined } };
      ready.resolve("ready");
    }));
    const logged = followLines(child.stderr, (line) => this.#addLogLine(line));
    const supervisor = this.#supervisor = new Supervisor({
      platform,
      stopTimeoutMs: STOP_MS,
      start: () => ({ ended: logged.then(() => child.ended), signal: (signal) => child.signal(signal) }),
      // Never restarts automatically: the user decides when a node comes back.
      onEnded: () => "never",
      onKill: () => this.#addLogLine(`killing node ${this.id}: it did not stop within ${STOP_MS / 1_000} s`),
    });
    const ended = supervisor.ended.then(() => this.#onEnded());
    const outcome = await within(platform.timers, START_MS, Promise.race([ready.promise, ended]));
    this.isReady = outcome === "ready";
    if (this.isReady) return;
    await supervisor.kill();
    const why = outcome === null
      ? `took longer than ${START_MS / 1_000} s; if the machine is busy, try "--brokers 1"`
      : `ended with ${await child.ended}`;
    throw new CommandError([`node ${this.id} failed to start: it ${why}`, ...this.#log]);
  }

  /** Stops the node gracefully, and kills it after a timeout. */
  async stop(): Promise<void> {
    this.isReady = false;
    await this.#supervisor?.stop();
  }

  /** Kills the node's process. */
  async kill(): Promise<void> {
    this.isReady = false;
    await this.#supervisor?.kill();
  }

  /** Kills the node and waits for its stream applications, which outlive it briefly and may still write files. */
  async end(): Promise<void> {
    await this.kill();
    // An application that is still starting notices the end of its node only afterwards.
    await within(this.#parts.platform.timers, START_MS, Promise.all(this.#outputs));
  }

  freeze(): void {
    this.#child?.signal("SIGSTOP");
    this.isFrozen = true;
  }

  thaw(): void {
    this.isFrozen = false;
    this.#child?.signal("SIGCONT");
  }

  async isolate(): Promise<void> {
    this.isIsolated = true;
    await this.#sendCommand("isolate");
  }

  async heal(): Promise<void> {
    this.isIsolated = false;
    await this.#sendCommand("heal");
  }

  async #sendCommand(word: SupervisorCommand): Promise<void> {
    await this.#child?.write(encodeUtf8(`${word}\n`));
  }

  #onEnded(): void {
    this.#child = null;
    this.isReady = false;
    this.isIsolated = false;
    this.isFrozen = false;
  }

  #addLogLine(line: string): void {
    this.#log.push(line);
    if (this.#log.length > KEPT_LINES) this.#log.shift();
    this.#parts.onLog(this.id, line);
  }
}

/** A node of the demo cluster as its keeper sees it: the process, and the actions applied to it. */

import { encodeUtf8 } from "../../core/bytes.ts";
import type { Address } from "../../platform/network.ts";
import type { Timers } from "../../platform/platform.ts";
import type { ChildProcess, Process } from "../../platform/process.ts";
import { within } from "../../platform/within.ts";
import { readyIn } from "../broker/ready.ts";
import type { KeeperWord } from "./demo_node.ts";
import { followLines } from "../lines.ts";
import { type PlannedNode, SETTINGS_VARIABLE } from "./node_settings.ts";

/** How long a node may take to serve, and to end in order, in milliseconds. */
const START_MS = 30_000;
const STOP_MS = 20_000;
/** How many of its last log lines are kept, to explain its exit. */
const KEPT_LINES = 20;

export interface KeptNodeParts {
  readonly process: Process;
  readonly timers: Timers;
  /** Called with every line of its log. */
  onLog(id: number, line: string): void;
}

export class KeptNode {
  readonly id: number;
  readonly client: Address;
  readonly http: Address;
  readonly #plan: PlannedNode;
  readonly #parts: KeptNodeParts;
  #child: ChildProcess | null = null;
  #log: string[] = [];
  isReady = false;
  isIsolated = false;
  isFrozen = false;

  constructor(plan: PlannedNode, parts: KeptNodeParts) {
    this.id = plan.settings.id;
    this.client = plan.client;
    this.http = plan.http;
    this.#plan = plan;
    this.#parts = parts;
  }

  get isRunning(): boolean {
    return this.#child !== null;
  }

  /** Whether the node can answer requests. */
  get isFit(): boolean {
    return this.isReady && !this.isIsolated && !this.isFrozen;
  }

  /** Starts it; resolves when it serves. Throws an `Error` with the end of its log when it does not. */
  async start(): Promise<void> {
    const environment = { [SETTINGS_VARIABLE]: JSON.stringify(this.#plan.settings) };
    const child = this.#child = this.#parts.process.startAgain(["demo"], environment);
    this.#log = [];
    const ready = Promise.withResolvers<void>();
    void followLines(child.stderr, (line) => this.#keep(line));
    void followLines(child.stdout, (line) => {
      if (readyIn(line) !== null) ready.resolve();
    });
    const ended = child.ended.then((code) => {
      if (this.#child === child) this.#onEnded();
      return code;
    });
    const outcome = await within(this.#parts.timers, START_MS, Promise.race([ready.promise, ended]));
    if (outcome === undefined) {
      this.isReady = true;
      return;
    }
    child.signal("SIGKILL");
    const why = outcome === null ? `took longer than ${START_MS / 1_000} s` : `ended with ${outcome}`;
    throw new Error([`node ${this.id} does not start: it ${why}`, ...this.#log].join("\n"));
  }

  /** Asks the process to stop. Throws after a timeout. */
  async stop(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    this.isReady = false;
    child.signal("SIGTERM");
    if (await within(this.#parts.timers, STOP_MS, child.ended) === null) {
      throw new Error(`node ${this.id} did not stop within ${STOP_MS / 1_000} s`);
    }
  }

  /** Ends it at once. */
  async kill(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    this.isReady = false;
    child.signal("SIGKILL");
    await child.ended;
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
    await this.#say("isolate");
  }

  async heal(): Promise<void> {
    this.isIsolated = false;
    await this.#say("heal");
  }

  async #say(word: KeeperWord): Promise<void> {
    await this.#child?.write(encodeUtf8(`${word}\n`));
  }

  #onEnded(): void {
    this.#child = null;
    this.isReady = false;
    this.isIsolated = false;
    this.isFrozen = false;
  }

  #keep(line: string): void {
    this.#log.push(line);
    if (this.#log.length > KEPT_LINES) this.#log.shift();
    this.#parts.onLog(this.id, line);
  }
}

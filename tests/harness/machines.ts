/** Machines on the test network, on which a test runs shell commands as a user would. Each has its own directory. */

import assert from "node:assert/strict";
import { type LabOptions, NetworkLab } from "../chaos/namespaces.ts";
import { temporaryDirectory } from "./broker.ts";
import { eventually } from "./eventually.ts";
import { sluiceProgram } from "./sluice_command.ts";

/** How long a command, or a state that a test waits for, may take on a busy machine. */
const PATIENCE_MS = 90_000;

export class Machine {
  readonly directory = temporaryDirectory();
  /** Shell commands that run before each command, such as `export`. */
  profile = "";
  readonly #prefix: readonly string[];
  #node: Deno.ChildProcess | null = null;

  constructor(prefix: readonly string[]) {
    this.#prefix = prefix;
    this.install(sluiceProgram());
  }

  /** Makes `program` the machine's `sluice` command. */
  install(program: readonly string[]): void {
    const script = `#!/bin/sh\nexec ${program.map((word) => `'${word}'`).join(" ")} "$@"\n`;
    Deno.writeTextFileSync(`${this.directory}/sluice`, script, { mode: 0o755 });
  }

  /** Returns the standard output of a command, which must exit with `code`. */
  async run(command: string, { code = 0 } = {}): Promise<string> {
    const result = await this.#shell(command, ["timeout", "-s", "KILL", `${PATIENCE_MS / 1000}`]).output();
    assert.equal(result.code, code, `${command}\n${await new Blob([result.stdout, result.stderr]).text()}`);
    return new TextDecoder().decode(result.stdout);
  }

  /** Repeats a command until it succeeds with an output that matches. */
  async until(command: string, expected = /^/): Promise<void> {
    await eventually(async () => assert.match(await this.run(command), expected), PATIENCE_MS);
  }

  /** The output of the node that was started last. */
  get log(): string {
    return Deno.readTextFileSync(`${this.directory}/log`);
  }

  /** Starts a node in the background, and waits for a line of its output. */
  async start(command: string, awaited = / serves on /): Promise<void> {
    Deno.writeTextFileSync(`${this.directory}/log`, "");
    this.#node = this.#shell(`exec ${command} >>log 2>&1`, ["setpriv", "--pdeathsig", "KILL"]).spawn();
    await eventually(() => assert.match(this.log, awaited, `${command}\n${this.log}`), PATIENCE_MS);
  }

  async stop(signal: Deno.Signal = "SIGTERM"): Promise<void> {
    const node = this.#node;
    this.#node = null;
    if (node === null) return;
    if (await Promise.race([node.status, new Promise((resolve) => setTimeout(resolve))]) === undefined) {
      node.kill(signal);
    }
    await node.status;
  }

  #shell(script: string, wrapper: readonly string[]): Deno.Command {
    const [command, ...args] = [...this.#prefix, ...wrapper, "bash", "-ec", `${this.profile}\n${script}`];
    const inherited = Object.entries(Deno.env.toObject()).filter(([name]) =>
      !/^(SLUICE|KAFKA|AWS)_|_PROXY$/i.test(name)
    );
    const cwd = this.directory;
    const own = {
      PATH: `${cwd}:${Deno.env.get("PATH")}`,
      XDG_CONFIG_HOME: cwd,
      XDG_STATE_HOME: cwd,
      NO_COLOR: "1",
    };
    return new Deno.Command(command!, {
      args,
      cwd,
      stdin: "null",
      clearEnv: true,
      env: { ...Object.fromEntries(inherited), ...own },
    });
  }
}

/** Creates `count` machines for nodes, and one more for a client. */
export async function openMachines(count: number, options: LabOptions = {}) {
  const lab = await NetworkLab.open(count + 1, options);
  const servers = lab.ids.map((id) => new Machine(lab.prefixOf(id)));
  const client = servers.pop()!;
  return {
    lab,
    servers,
    client,
    async [Symbol.asyncDispose]() {
      await Promise.all(servers.map((one) => one.stop("SIGKILL")));
      await lab[Symbol.asyncDispose]();
    },
  };
}

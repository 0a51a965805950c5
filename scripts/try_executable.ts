/** Tries what was built: a broker that starts, takes a record, gives it back and stops. */

import { runProgram } from "./checks/check.ts";

/** How long the whole trial may take, in milliseconds. */
const LIMIT_MS = 60_000;

/** What does not work, in one line; null when everything does. `env` adds to the variables of the broker. */
export async function tryExecutable(path: string, env: Record<string, string> = {}): Promise<string | null> {
  const broker = new Deno.Command(path, {
    args: ["broker", "--ephemeral", "--listen", "127.0.0.1:0", "--http", "off"],
    env,
    stdin: "null",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  const limit = setTimeout(() => broker.kill("SIGKILL"), LIMIT_MS);
  try {
    const said = await firstLine(broker.stdout);
    const address = /serves on (\S+)/.exec(said)?.[1];
    if (address === undefined) return `its broker did not start: ${said.trim()}`;
    const file = Deno.makeTempFileSync();
    Deno.writeTextFileSync(file, "tried\n");
    const stored = await runProgram(path, ["produce", "trial", "-b", address, "-f", file]);
    Deno.removeSync(file);
    if (!stored.success) return `it stores no record: ${stored.output.trim()}`;
    const read = await runProgram(path, ["consume", "trial", "-b", address, "--from", "start", "--exit"]);
    if (read.output !== "tried") return `it reads another record than it stored: ${read.output.trim()}`;
    broker.kill("SIGTERM");
    const { code } = await broker.status;
    return code === 0 ? null : `its broker ended with ${code}`;
  } finally {
    clearTimeout(limit);
    try {
      broker.kill("SIGKILL");
    } catch {
      // It has ended.
    }
  }
}

async function firstLine(output: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<string> {
  let text = "";
  const reader = output.pipeThrough(new TextDecoderStream()).getReader();
  while (!text.includes("\n")) {
    const { value, done } = await reader.read();
    if (done) break;
    text += value;
  }
  void reader.cancel();
  return text;
}

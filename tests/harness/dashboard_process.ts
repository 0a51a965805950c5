/** `sluice dashboard`, for tests. */

import { spawnCommand } from "./sluice_command.ts";

export interface DashboardProcess extends AsyncDisposable {
  /** Without a slash at the end. */
  readonly url: string;
  /** Its standard error so far. */
  said(): string;
}

/** Starts it on a free port of loopback; resolves when it serves. */
export async function startDashboard(
  words: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<DashboardProcess> {
  const child = spawnCommand(["dashboard", "--http", "127.0.0.1:0", ...words], env);
  let said = "";
  const errors = child.stderr.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write: (text) => void (said += text) })).then(() => said);
  const reader = child.stdout.pipeThrough(new TextDecoderStream()).getReader();
  const { value: line = "" } = await reader.read();
  const url = /https?:\S+(?=\/)/.exec(line)?.[0];
  if (url === undefined) throw new Error(`sluice dashboard ended before it served:\n${await errors}`);
  return {
    url,
    said: () => said,
    async [Symbol.asyncDispose]() {
      child.kill("SIGINT");
      const [{ code }] = await Promise.all([
        child.status,
        errors,
        reader.cancel(),
        child.stdin.close(),
      ]);
      if (code !== 0 || said.includes("request failed")) {
        throw new Error(`sluice dashboard ended with ${code}:\n${said}`);
      }
    },
  };
}

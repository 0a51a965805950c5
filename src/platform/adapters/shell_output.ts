/** Runs a command line of the user in the system's shell. */

import { exec } from "node:child_process";

const TIMEOUT_MS = 60_000;
const MAX_OUTPUT_BYTES = 1024 * 1024;

/**
 * Runs a command and returns its standard output. On failure, the error includes standard error but not the command,
 * which may contain secrets.
 */
export function outputOf(command: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = exec(
      command,
      { timeout: TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES },
      (error, stdout, stderr) => {
        if (error === null) return resolve(stdout);
        const end = error.killed
          ? `did not end within ${TIMEOUT_MS} ms`
          : `failed with ${error.code ?? error.signal}`;
        reject(new Error([`the command ${end}`, stderr.trim().slice(0, 500)].filter(Boolean).join(": ")));
      },
    );
    child.stdin?.end();
  });
}

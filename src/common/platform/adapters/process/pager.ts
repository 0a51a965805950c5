/** The user's pager: the program in `PAGER`, or `less` by default. */

import process from "node:process";
import { childProcess } from "../builtins.ts";

/** The exit code of a shell that does not find the program. */
const NOT_FOUND = 127;

/** See `Process.showInPager`. */
export function showInPager(text: string): Promise<boolean> {
  const named = process.env["PAGER"];
  if (named === "" || named === "cat") return Promise.resolve(false);
  return new Promise((resolve) => {
    const pager = childProcess().spawn(named ?? "less", {
      // Runs the pager through a shell, because the environment variable may contain options.
      shell: named !== undefined,
      stdio: ["pipe", "inherit", "inherit"],
      // Uses git's default options for `less`: quit if the text fits on the screen, show styles, and do not clear the
      // screen.
      env: { LESS: "FRX", ...process.env },
    });
    // Ignores Ctrl-C, because the pager handles it.
    const ignore = () => {};
    process.on("SIGINT", ignore);
    const finish = (isShown: boolean) => {
      process.off("SIGINT", ignore);
      resolve(isShown);
    };
    pager.on("error", () => finish(false));
    pager.on("exit", (code) => finish(code !== NOT_FOUND));
    // Ignores write errors, because the user may quit the pager before all text is written.
    pager.stdin.on("error", () => {});
    pager.stdin.end(text);
  });
}

/** Notifies systemd that a service is ready (`Type=notify`), using systemd's own program. */

import process from "node:process";
import { childProcess } from "../builtins.ts";

export function tellReady(): void {
  if (process.env["NOTIFY_SOCKET"] === undefined) return;
  // Ignores a failure to start `systemd-notify`. If it is missing, there is no service manager to notify.
  childProcess().spawn("systemd-notify", ["--ready"], { stdio: "ignore" }).on("error", () => {}).unref();
}

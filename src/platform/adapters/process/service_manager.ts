/** Notifies systemd that a service is ready (`Type=notify`), using systemd's own program. */

import { spawn } from "node:child_process";
import process from "node:process";

export function tellReady(): void {
  if (process.env["NOTIFY_SOCKET"] === undefined) return;
  // Ignores a failure to start `systemd-notify`. If it is missing, there is no service manager to notify.
  spawn("systemd-notify", ["--ready"], { stdio: "ignore" }).on("error", () => {}).unref();
}

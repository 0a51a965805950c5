/**
 * Handles `systemctl reload` (SIGHUP) for a node that runs in a single process. If the configs have changed, it asks
 * run.ts to restart the node in the same process. Invalid configs and ephemeral nodes cause no restart.
 */

import type { LoadedConfig } from "../../../common/config/sources/load.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Process } from "../../../common/platform/process.ts";

/** Whether systemd has started this very process. It then has no terminal that SIGHUP could be about. */
export function isService(process: Pick<Process, "env" | "pid">): boolean {
  return process.env("NOTIFY_SOCKET") !== undefined ||
    process.env("SYSTEMD_EXEC_PID") === String(process.pid);
}

interface ReloadParts {
  readonly process: Pick<Process, "onSignal">;
  readonly logger: Logger;
  load(): Promise<LoadedConfig>;
}

export class Reload {
  /** The new configs, once {@link requested} has resolved. */
  configs: LoadedConfig | null = null;
  /** Resolves when the node must stop, to start with other configs. */
  readonly requested: Promise<string>;
  /** Removes the handler of the signal. */
  readonly release: () => void;
  /** A reload that comes during the start waits for this call. */
  readonly onReady: () => void;

  constructor(running: LoadedConfig, parts: ReloadParts) {
    const ready = Promise.withResolvers<void>();
    const requested = Promise.withResolvers<string>();
    this.onReady = ready.resolve;
    this.requested = requested.promise;
    this.release = parts.process.onSignal("SIGHUP", () =>
      void ready.promise.then(async () => {
        const configs = await changedConfigs(running, parts);
        if (configs === null) return;
        this.configs = configs;
        requested.resolve("SIGHUP");
      }));
  }
}

/** Reads the configs anew. Returns null if the node goes on as it is. */
async function changedConfigs(
  running: LoadedConfig,
  { logger, load }: ReloadParts,
): Promise<LoadedConfig | null> {
  const textOf = ({ config }: LoadedConfig) =>
    JSON.stringify(Array.from(config.statics, ([name, { text }]) => `${name}=${text}`).sort());
  try {
    const fresh = await load();
    if (textOf(fresh) === textOf(running)) {
      for (const warning of fresh.warnings) logger.warn(warning);
      logger.info("reload: no config has changed");
    } else if (running.config.get("ephemeral")) {
      logger.error("reload refused: an ephemeral node would lose its data");
    } else return fresh;
  } catch (error) {
    logger.error("reload refused; the node keeps its configs", { reason: messageOf(error) });
  }
  return null;
}

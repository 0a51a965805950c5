/**
 * Runs `sluice dashboard`: an HTTP server with the dashboard and REST API for remote clusters, until Ctrl-C. On a
 * non-loopback address, visitors must log in unless --no-login is given. Changes by logged-in visitors are logged.
 */

import { UsageError } from "../../common/core/errors.ts";
import { listenHttp } from "../../tools/http/listen.ts";
import { RemoteServer } from "../../tools/http/remote/server.ts";
import { formatAddress, isLoopback } from "../../common/platform/network/address.ts";
import type { HttpTls } from "../../common/platform/http.ts";
import { ClientConfig } from "../../common/config/client_config.ts";
import { sslConfigsOf } from "../../common/security/client_security.ts";
import { ReloadingTls } from "../../common/security/reloading_tls.ts";
import { type CliContext, print } from "../context.ts";
import { stderrLogger } from "../../tools/access/loggers.ts";
import { listenForInterrupts } from "../shared/terminal/interrupt.ts";
import { clustersOf } from "./clusters.ts";
import type { DashboardOptions } from "./command.ts";
import { loggedText } from "../../tools/admin/change.ts";

const DEFAULT_ADDRESS = { host: "127.0.0.1", port: 8080 };
/** How long unfinished HTTP responses may continue after Ctrl-C, in milliseconds. */
const STOP_GRACE_MS = 1_000;

export async function runDashboard(options: DashboardOptions, context: CliContext): Promise<void> {
  const { platform, process } = context;
  if (platform.http === undefined) throw new UsageError("HTTP is not supported on this platform");
  if (options.login && options.noLogin) {
    throw new UsageError("--login and --no-login cannot be used together");
  }
  const address = options.http ?? DEFAULT_ADDRESS;
  const isNonLoopback = !isLoopback(address.host);
  const hasLogin = options.login || (isNonLoopback && !options.noLogin);
  if (hasLogin && options.user !== undefined) {
    throw new UsageError("--user has no effect, because visitors log in with their own credentials");
  }
  if (isNonLoopback && hasLogin && options.httpTls === undefined && !options.allowRemote) {
    throw new UsageError(
      `cannot serve at ${formatAddress(address)}: browsers would send passwords unencrypted; ` +
        "pass --http-tls FILE, or --allow-remote if a proxy adds TLS",
    );
  }
  const certificates = options.httpTls === undefined ? undefined : await tlsOf(options.httpTls, context);
  const tls: HttpTls | undefined = certificates && {
    side: () => ({ context: certificates.context, clientAuth: "none" }),
    onChange: (listener) => certificates.onChange(listener),
  };
  const logger = stderrLogger(context);
  const remote = new RemoteServer(await clustersOf(options, context, { hasLogin }), {
    platform,
    logger,
    isReadOnly: options.readOnly,
    hostNames: [address.host, process.hostName(), ...options.hosts],
    onChange({ cluster, user, method, path, changes = [] }) {
      if (user === null) return;
      const time = new Date(platform.clock.wallMs()).toISOString();
      const what = changes.length === 0
        ? ""
        : `: ${JSON.stringify(changes.map(loggedText).join("; ")).slice(1, -1)}`;
      logger.warn(
        `${time} change cluster=${cluster} user=${JSON.stringify(user)} request="${method} ${path}"${what}`,
      );
    },
  });
  const server = await listenHttp(
    platform.http,
    { address, isChosen: options.http !== undefined, tls },
    remote.handler,
    logger,
  );
  const { promise: stopped, resolve } = Promise.withResolvers<void>();
  const interrupts = listenForInterrupts(context, resolve);
  try {
    await print(
      context,
      `the dashboard serves at ${tls === undefined ? "http" : "https"}://${formatAddress(server.address)}/\n`,
    );
    await stopped;
  } finally {
    certificates?.close();
    await remote.close();
    await server.stop(STOP_GRACE_MS);
    interrupts.release();
  }
}

async function tlsOf(file: string, context: CliContext): Promise<ReloadingTls> {
  const { platform } = context;
  if (platform.tls === undefined) throw new UsageError("--http-tls: TLS is not supported on this platform");
  const config = new ClientConfig(new Map([["ssl.keystore.location", file]]));
  const configs = sslConfigsOf(config, platform);
  return await ReloadingTls.open({
    ...platform,
    tls: platform.tls,
    configs,
    logger: stderrLogger(context),
    name: file,
  });
}

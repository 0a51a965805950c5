/** The plans of the HTTP port, and of the ports that serve only the schema registry. */

import { ownListenerSetting } from "../../common/config/listeners/listener_settings.ts";
import { httpAddress } from "../../tools/http/listen.ts";
import { registryListeners } from "../../tools/http/registry/listeners.ts";
import { isLoopback } from "../../common/platform/network/address.ts";
import {
  authenticates,
  HTTP_LISTENER,
  type HttpLoginPlan,
  type HttpPlan,
  type ListenerPlan,
  type PortPlans,
} from "./plan.ts";
import type { Planning } from "./planning.ts";
import { signedTokenPlan } from "./sasl_plan.ts";
import { tlsPlan } from "./tls_plan.ts";

export function httpPlans(
  planning: Planning,
  { listeners, authorizer }: Pick<PortPlans, "listeners" | "authorizer">,
): HttpPlan[] {
  const { config, mistakes } = planning;
  // A node without a broker has no clients, but its HTTP port reaches the cluster with the node's credentials.
  const entrances = listeners.filter(({ role }) => role === listeners[0]!.role);
  const needsSasl = entrances.length > 0 && entrances.every(({ sasl }) => sasl !== null);
  const planOf = (role: HttpPlan["role"], address: HttpPlan["address"], isSecure: boolean): HttpPlan => {
    const tls = isSecure ? tlsPlan(planning, HTTP_LISTENER) : null;
    const login = loginPlan(planning, { tls, entrances, address });
    const allowsAccessChanges = login !== null || !needsSasl || authorizer?.allowsUnruled === false;
    return { role, address, tls, login, open: config.get("http.open"), allowsAccessChanges };
  };
  const registries = registryListeners(config).map(({ address, isSecure }) =>
    planOf("registry", address, isSecure)
  );
  const address = httpAddress(config);
  if (address === null) return registries;
  const main = planOf("http", address, config.get("http.tls"));
  const wantsCertificates =
    ownListenerSetting(config, "ssl.client.auth", { listener: HTTP_LISTENER }) === "required";
  if (wantsCertificates && !config.statics.has("http.tls") && registries.every(({ tls }) => tls === null)) {
    mistakes.push("listener.name.http.ssl.client.auth: HTTP has no TLS; set http.tls=true");
  }
  const isProtected = main.tls !== null && (main.login !== null || main.tls.clientAuth === "required");
  if (!isLoopback(address.host) && !isProtected && !config.get("http.allow.remote")) {
    mistakes.push(
      `http.listen: "${
        config.get("http.listen").trim()
      }" is reachable from other machines, but HTTP lacks TLS or ` +
        "authentication. Do one of these: (1) use a loopback address such as 127.0.0.1:8080; (2) set " +
        "http.tls=true and http.login=true; (3) set http.tls=true and ssl.client.auth=required; (4) set " +
        "http.allow.remote=true to accept the risk",
    );
  }
  return [main, ...registries];
}

/** Without `http.login`, HTTP must not be the only way in that needs no credentials. */
function loginPlan(
  planning: Planning,
  { tls, entrances, address }: Pick<HttpPlan, "tls" | "address"> & {
    readonly entrances: readonly ListenerPlan[];
  },
): HttpLoginPlan | null {
  const { config } = planning;
  if (config.statics.has("http.login")) {
    return config.get("http.login")
      ? { tokens: signedTokenPlan(planning, HTTP_LISTENER), admitsMonitoring: false }
      : null;
  }
  if (entrances.length === 0 || !entrances.every(authenticates)) return null;
  const scope = { listener: HTTP_LISTENER, mechanism: "OAUTHBEARER" };
  // SASL listeners ignore the general `ssl.client.auth`, so it does not show that a certificate is meant to be enough.
  const isCertificateEnough = entrances.some(({ sasl }) => sasl === null) ||
    ownListenerSetting(config, "ssl.client.auth", scope) !== undefined;
  if (tls?.clientAuth === "required" && isCertificateEnough) return null;
  const tokens = ownListenerSetting(config, "sasl.oauthbearer.jwks.endpoint.url", scope)
    ? signedTokenPlan(planning, HTTP_LISTENER)
    : entrances.map(({ sasl }) => sasl?.tokens).find((one) => one?.isSigned) ?? null;
  // Metrics name topics and groups, so other machines get them only where they could without this login.
  const isReachableAnyway = isLoopback(address.host) || config.get("http.allow.remote") ||
    tls?.clientAuth === "required";
  return { tokens, admitsMonitoring: isReachableAnyway && !config.statics.has("http.open") };
}

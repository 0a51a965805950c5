/**
 * Chooses the clusters that `sluice dashboard` shows, and builds their client and schema registry settings at startup.
 * With a login page (`hasLogin`), each visitor's own credentials are used; otherwise those of the command. A context is
 * a cluster connection saved with `sluice context set`.
 */

import { ClientConfig, isSecretConfig } from "../../common/config/client_config.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { AccessFor } from "../../tools/http/remote/logins.ts";
import type { RemoteCluster } from "../../tools/http/remote/server.ts";
import type { RemoteAccess } from "../../tools/http/remote/site.ts";
import { Problem } from "../../tools/admin/problem.ts";
import { RegistryError } from "../../tools/registry/errors.ts";
import { planConnection } from "../../common/security/connection_plan.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import { clientSettings } from "../../tools/access/settings.ts";
import { clientOf, setsBrokers, withClientConfig } from "../../tools/access/connect.ts";
import { type CliContext, ExitCode, sayLine } from "../context.ts";
import { contextFile, contextNames } from "../../tools/access/context_files.ts";
import { jaasOfUser } from "../../tools/access/login.ts";
import { MissingPassword } from "../../tools/access/password.ts";
import { openSchemasLazily } from "../../tools/access/schemas/later_sources.ts";
import { HiddenRegistry, openRegistry, type RegistryOptions } from "../../tools/access/schemas/registry.ts";
import { type RegistryClient, RegistryRefusal } from "../../tools/access/schemas/registry_client.ts";
import type { DashboardOptions } from "./command.ts";

/**
 * Returns the cluster that flags or variables other than SLUICE_CONTEXT select. Otherwise returns all contexts, the
 * current one first, or the default address if there are none. Invalid settings throw for the first cluster; any other
 * context is left out with a message.
 */
export async function clustersOf(
  given: DashboardOptions,
  context: CliContext,
  { hasLogin }: { readonly hasLogin: boolean },
): Promise<RemoteCluster[]> {
  const open = (options: DashboardOptions & RegistryOptions) =>
    hasLogin ? accessForUsers(options, context) : accessOf(options, context);
  const { options, inUse } = await withClientConfig(given, context);
  const isNamed = given.context !== undefined || (inUse === null &&
    Boolean(options.bootstrap ?? options.clientConfig ?? context.process.env("SLUICE_BOOTSTRAP")));
  const names = isNamed || setsBrokers(given) ? [] : contextNames(context).sort();
  const first = inUse?.name ?? names[0];
  const isUnselected = inUse === null && names.length > 1;
  if (
    isUnselected && (given.passwordFile !== undefined || given.set.some(([name]) => isSecretConfig(name)))
  ) {
    throw new UsageError(
      "no context is in use, so the credentials on the command line belong to no cluster; set SLUICE_CONTEXT to " +
        `one of ${names.join(", ")}`,
    );
  }
  const access = await open(
    first === undefined ? options : { ...options, clientConfig: contextFile(first, context), isUnselected },
  );
  if (first === undefined) {
    // Only the bootstrap address is needed here. It is the same for every user, so a dummy user name and password are
    // enough.
    const { options: { bootstrap } } = typeof access === "function" ? await access("nobody", "none") : access;
    return [{ name: formatAddress(bootstrap[0]!).replaceAll(/[^\w.:-]/g, ""), access }];
  }
  const clusters = [{ name: first, access }];
  for (const name of names.filter((name) => name !== first)) {
    try {
      // Clears the login flags for the other contexts. The flags belong to the first cluster, and its password must not
      // be sent to other clusters.
      const own = {
        user: undefined,
        passwordFile: undefined,
        ca: undefined,
        cert: undefined,
        registry: undefined,
        set: [],
        isUnselected: true,
      };
      clusters.push({
        name,
        access: await open({ ...given, ...own, context: name, clientConfig: contextFile(name, context) }),
      });
    } catch (error) {
      if (!(error instanceof UsageError || error instanceof CommandError)) throw error;
      const hint = error instanceof MissingPassword
        ? ` (flags and SLUICE_PASSWORD apply only to "${first}"; save the password in this context)`
        : "";
      await sayLine(
        context,
        `${context.command}: the context "${name}" is left out: ${messageOf(error)}${hint}`,
      );
    }
  }
  return clusters;
}

async function accessOf(
  options: DashboardOptions & RegistryOptions,
  context: CliContext,
): Promise<RemoteAccess> {
  const { client } = await clientOf(options, context);
  let opening: Promise<RegistryClient> | null = null;
  // Opens the schema registry once and caches it. A failure is not cached, because the cluster may have been down only
  // temporarily.
  const registry = () =>
    opening ??= openRegistry(options, context).catch((error) => {
      opening = null;
      throw error;
    });
  return {
    options: { ...client, clientId: "sluice-dashboard", skipsFaults: true },
    registry: {
      exists: () => registry().then(() => true, () => false),
      ask: (method, path, body) => registry().then((one) => one.ask(method, path, body)).catch(asProblem),
    },
    openSchemas(cluster) {
      const schemas = openSchemasLazily(cluster, { ...options, isServer: true }, context);
      return {
        ...schemas,
        newest: (subject) => schemas.newest(subject).catch(asProblem),
        register: (subject, body) => schemas.register(subject, body).catch(asProblem),
      };
    },
  };
}

/** Converts the errors of the CLI's registry client to the server's error types. */
function asProblem(error: unknown): never {
  if (error instanceof RegistryRefusal) throw new RegistryError(error.code, error.message);
  if (!(error instanceof CommandError)) throw error;
  if (error.exitCode === ExitCode.UNREACHABLE) throw new Problem(503, error.message);
  if (error instanceof HiddenRegistry) {
    throw new Problem(
      403,
      'this user is not authorized to look up the address of the schema registry; pass it with "sluice ' +
        'dashboard --registry URL"',
    );
  }
  throw new Problem(404, `no schema registry is configured; use "sluice dashboard --registry URL"`);
}

/**
 * Returns a function that builds the client settings for a visitor's name and password. Throws {@link UsageError} if
 * the client configs select something other than password authentication, because a visitor could then log in under any
 * name.
 */
async function accessForUsers(options: DashboardOptions, context: CliContext): Promise<AccessFor> {
  const config = new ClientConfig([...clientSettings(options, context), [
    "sasl.jaas.config",
    jaasOfUser("nobody"),
  ]]);
  const { protocol, authenticates } = planConnection(config);
  const mechanism = config.has("sasl.mechanism") ? config.get("sasl.mechanism").toUpperCase() : "PLAIN";
  const obstacle = !authenticates
    ? `security.protocol=${protocol}`
    : /^(PLAIN|SCRAM-SHA-\d+)$/.test(mechanism)
    ? null
    : `sasl.mechanism=${mechanism}`;
  if (obstacle !== null) {
    throw new UsageError(
      `the dashboard cannot check the passwords of visitors, because the cluster uses ${obstacle}. ` +
        "Listen on a loopback address, or pass --no-login. With --no-login, every visitor uses the " +
        "credentials of this command",
    );
  }
  const accessFor: AccessFor = (name, password) => {
    const set = [...options.set, ["sasl.jaas.config", jaasOfUser(name, password)] as const];
    return accessOf({ ...options, user: undefined, set, isVisitor: true }, context);
  };
  // Builds settings for a dummy user, without connecting, so that invalid TLS settings fail at startup.
  await accessFor("nobody", "none");
  return accessFor;
}

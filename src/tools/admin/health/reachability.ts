/** Finds the brokers that do not respond before the checks of `sluice doctor` begin, so that it waits for them once. */

import { metadataOffsetOf, withNewestView } from "../../../client/admin/newest_view.ts";
import { Cluster } from "../../../client/cluster.ts";
import { isConnectionError } from "../../../client/errors.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";
import { type Network, NetworkError } from "../../../common/platform/network/network.ts";
import { within } from "../../../common/platform/time/within.ts";

/** A busy broker must not count as unreachable, even if the client's connect timeout is short. */
const MIN_WAIT_MS = 5_000;

type Check<T> = (cluster: Cluster, unreachable: readonly number[]) => Promise<T>;

/**
 * Calls `check` with the ids of the unreachable brokers, and a client whose requests to them fail at once. The client
 * has the newest view of the cluster.
 */
export function withReachableBrokers<T>(cluster: Cluster, check: Check<T>): Promise<T> {
  return withNewestView(cluster, (informed) => withoutUnreachable(informed, check));
}

async function withoutUnreachable<T>(cluster: Cluster, check: Check<T>): Promise<T> {
  await cluster.refresh([]);
  const probes = await Promise.all(
    [...cluster.brokers].map(async ([id, address]) => ({
      id,
      address,
      problem: await problemOf(cluster, id),
    })),
  );
  const failed = probes.filter(({ problem }) => problem !== null);
  if (failed.length === 0) return await check(cluster, []);
  const problems = new Map(failed.map(({ address, problem }) => [formatAddress(address), problem]));
  const { options } = cluster;
  const network: Network = {
    listen: (...args) => options.network.listen(...args),
    connect(address, connectOptions) {
      const problem = problems.get(formatAddress(address));
      return problem
        ? Promise.reject(new NetworkError("unreachable", problem))
        : options.network.connect(address, connectOptions);
    },
  };
  const limited = new Cluster({
    ...options,
    network,
    bootstrap: [...options.bootstrap, ...cluster.brokers.values()],
  });
  return await check(limited, failed.map(({ id }) => id)).finally(() => limited.close());
}

async function problemOf(cluster: Cluster, brokerId: number): Promise<string | null> {
  const waitMs = Math.max(MIN_WAIT_MS, cluster.options.connectTimeoutMs);
  try {
    return await within(cluster.options.timers, waitMs, metadataOffsetOf(cluster, brokerId)) === null
      ? `no response within ${waitMs} ms`
      : null;
  } catch (error) {
    if (isConnectionError(error)) return messageOf(error);
    throw error;
  }
}

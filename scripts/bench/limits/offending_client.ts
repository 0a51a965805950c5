/** How the clients that ask for much speak to the broker that {@link file://./main.ts} has started for them. */

import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { VERSION } from "../../../src/common/core/version.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteGroups } from "../../../src/common/protocol/messages/42_delete_groups.ts";
import { sleep } from "../peers/process.ts";

/** The broker that is asked, and how many topics there are for the requests that name all. */
export interface Target {
  readonly port: number;
  readonly httpPort: number;
  readonly topics: number;
}

const RETRY_MS = 100;

export const topicNames = ({ topics }: Pick<Target, "topics">) =>
  Array.from({ length: topics }, (_, index) => `many-${index}`);

/** Connects as a client that decodes the answers. */
export function openClient({ port }: Pick<Target, "port">): Promise<ClientConnection> {
  const { network, clock, timers } = denoPlatform();
  return ClientConnection.open({ host: "127.0.0.1", port }, {
    network,
    clock,
    timers,
    clientId: "bench",
    softwareVersion: VERSION,
    requestTimeoutMs: 60_000,
  });
}

/** How often each of the codes was answered. */
export function tally(errorCodes: readonly number[]): string {
  const counts = Map.groupBy(errorCodes, (code) => errorInfo(code).name);
  return [...counts].map(([name, { length }]) => `${length} ${name}`).join(", ");
}

/** Creates topics with one partition unless told; those that are there stay. */
export async function createThem(
  connection: ClientConnection,
  names: readonly string[],
  { partitions = 1, configs = {} }: {
    readonly partitions?: number;
    readonly configs?: Readonly<Record<string, string>>;
  } = {},
): Promise<void> {
  await connection.send(createTopics, {
    topics: names.map((name) => ({
      name,
      numPartitions: partitions,
      replicationFactor: 1,
      assignments: [],
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    })),
    timeoutMs: 60_000,
    validateOnly: false,
  });
}

/** Resolves when the broker coordinates these groups, for which their topic has to be created first. */
export async function untilCoordinated(
  connection: ClientConnection,
  groups: readonly string[],
): Promise<void> {
  await connection.send(findCoordinator, { keyType: 0, coordinatorKeys: groups });
  const notYet: readonly number[] = [ErrorCode.NOT_COORDINATOR, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS];
  while (true) {
    const { results } = await connection.send(deleteGroups, { groupsNames: groups });
    if (!results.some(({ errorCode }) => notYet.includes(errorCode))) return;
    await sleep(RETRY_MS);
  }
}

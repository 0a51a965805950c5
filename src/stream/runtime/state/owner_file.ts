/**
 * Keeps two applications whose files have the same name, such as `main.ts`, from sharing the application id that the
 * name gives them. The second would take the offsets of the first, and skip the records that the first has read.
 *
 * A file is a new version of the application only if it has the same path.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { readEntries, writeEntry } from "../../../client/stream_application.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { applicationTopic } from "../../../common/core/topic_names.ts";
import { topicsRead, type Topology } from "../../graph/topology.ts";
import { isDenied, positionsOf } from "./state_checks.ts";

/** The key of the entry in the application's topic. Its value is a JSON array that begins with the path. */
const OWNER_ENTRY = "owner file";

export interface ApplicationFile {
  /** The absolute path. */
  readonly path: string;
  /** Whether the application id was taken from the file's name, because the user gave none. */
  readonly namesApplication: boolean;
}

/** Runs `task` if the application has a topic of its own. Returns undefined if it has none, or access is denied. */
async function inOwnTopic<T>(
  cluster: Cluster,
  applicationId: string,
  task: () => Promise<T>,
): Promise<T | undefined> {
  const topic = applicationTopic(applicationId);
  await cluster.refresh([topic]);
  if (cluster.known(topic) === undefined) return undefined;
  return await task().catch((error) => isDenied(error) ? undefined : Promise.reject(error));
}

const storedOwner = (cluster: Cluster, applicationId: string) =>
  inOwnTopic(
    cluster,
    applicationId,
    async () => (await readEntries(cluster, applicationId)).get(OWNER_ENTRY),
  );

/** Throws {@link UsageError} if `file` would take the offsets of another application. `flag` names an application. */
export async function checkOwnerFile(
  cluster: Cluster,
  topology: Topology,
  { file, flag }: { readonly file: ApplicationFile; readonly flag: string },
): Promise<void> {
  const { applicationId, subtopologies } = topology;
  const stored = file.namesApplication ? await storedOwner(cluster, applicationId) : undefined;
  if (stored === undefined) return;
  const [path] = JSON.parse(stored) as string[];
  if (path === file.path) return;
  const read = topicsRead(topology);
  const hasPatterns = subtopologies.some(({ patterns }) => patterns.length > 0);
  const positions = await positionsOf(cluster, applicationId);
  if (!positions.some(({ topic, offset }) => offset > 0 && (hasPatterns || read.has(topic)))) return;
  throw new UsageError(
    `the application id "${applicationId}" belongs to another application, ${path}, so this one would skip the ` +
      `records that the other has read; pass ${flag} NAME. If this is the same application in another place, pass ` +
      `${flag} ${applicationId}`,
  );
}

/** Records that `file` runs under the application id, if this user may write the application's topic. */
export async function saveOwnerFile(
  cluster: Cluster,
  topology: Topology,
  file: ApplicationFile,
): Promise<void> {
  const { applicationId } = topology;
  const owner = JSON.stringify([file.path]);
  if (await storedOwner(cluster, applicationId) === owner) return;
  await inOwnTopic(cluster, applicationId, () => writeEntry(cluster, applicationId, [OWNER_ENTRY, owner]));
}

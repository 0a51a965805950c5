/** Checks that the schema ids in the records of a restored topic mean the same in the cluster that gets them. */

import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { SCHEMAS_TOPIC } from "../../common/core/topic_names.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { batches, type BatchView } from "../../common/records/batch.ts";
import { recordsOf } from "../../common/records/record.ts";
import { decodeRecord, type StoredSchema } from "../../tools/registry/records.ts";
import type { Point } from "./point.ts";
import { restoredLog, type Source } from "./saved_batches.ts";
import { RegistryState } from "../../tools/registry/state.ts";
import { SchemasTopic } from "../../tools/registry/topic.ts";

/** Throws unless `cluster` has each schema of the topic's subjects under the id that it has in the point. */
export async function checkSchemas(
  source: Omit<Source, "chains" | "onRead">,
  { point, topic, cluster }: { readonly point: Point; readonly topic: string; readonly cluster: Cluster },
): Promise<void> {
  const registry = point.topics.find(({ name }) => name === SCHEMAS_TOPIC);
  await cluster.refresh([]);
  if (registry === undefined || cluster.clusterId === point.clusterId) return;
  const chains = await source.repository.chains([registry.id]);
  const saved: StoredSchema[] = [];
  for await (const range of restoredLog({ ...source, chains, onRead: () => {} }, registry, 0)) {
    for (const schema of schemasIn(batches(range))) {
      if ([`${topic}-key`, `${topic}-value`].includes(schema.subject)) saved.push(schema);
    }
  }
  if (saved.length === 0) return;
  const state = await registryStateOf(cluster);
  const other = saved.find(({ id, schema }) => state.byId(id)[0]?.schema !== schema);
  if (other === undefined) return;
  const [found, advice] = state.subjects("with").length === 0
    ? ["no schemas", `restore the topic ${SCHEMAS_TOPIC} first`]
    : [
      `${state.byId(other.id).length > 0 ? "another" : "no"} schema with this id`,
      'restore the cluster with --data-dir, and copy the records with "sluice consume" and "sluice produce"',
    ];
  throw new CommandError(
    `the records of "${topic}" refer to schema ${other.id} (${other.subject}), but this cluster has ${found}; ${advice}`,
  );
}

async function registryStateOf(cluster: Cluster): Promise<RegistryState> {
  const [found] = (await cluster.refresh([SCHEMAS_TOPIC])).topics;
  if (found!.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return new RegistryState();
  mustSucceed(`cannot compare the schemas in ${SCHEMAS_TOPIC}`, found!);
  const topic = SchemasTopic.forReading(cluster);
  await topic.read();
  return topic.state;
}

function* schemasIn(log: Iterable<BatchView>): Generator<StoredSchema> {
  for (const batch of log) {
    for (const { key, value } of batch.isControl ? [] : recordsOf(batch)) {
      const record = decodeRecord(key, value);
      if (record?.type === "SCHEMA" && record.value !== null) yield record.value;
    }
  }
}

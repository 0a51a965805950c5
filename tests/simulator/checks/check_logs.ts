/** Reads every log from start to end and compares it with what the clients know. */

import type { ReadRecord } from "../model/partition_history.ts";
import type { KnownTopic } from "../model/topic_catalog.ts";
import type { ClientOptions } from "../clients/client_context.ts";
import { fetchOnce } from "../clients/fetch_once.ts";
import { PartitionReader } from "../clients/partition_reader.ts";
import { Session } from "../clients/session.ts";

/** Checks the logs of all topics that exist, through the protocol. */
export async function checkLogs(options: ClientOptions): Promise<void> {
  const session = new Session(options);
  for (const topic of options.context.topics.present()) {
    for (let partition = 0; partition < topic.partitions; partition++) {
      await checkLog(options, session, { topic, partition });
    }
  }
  session.close();
}

async function checkLog(
  { context, platform }: ClientOptions,
  session: Session,
  place: { readonly topic: KnownTopic; readonly partition: number },
): Promise<void> {
  const reader = new PartitionReader(context, session, { ...place, position: 0 });
  const log: ReadRecord[] = [];
  while (context.world.findings.first === null) {
    // After "out of range" the reader has jumped ahead, and its bounds are still those from before.
    reader.answered = false;
    const records = await fetchOnce(session, [reader], { maxWaitMs: 0, maxBytes: 1_000_000 });
    log.push(...records);
    if (records.length > 0) continue;
    const { highWatermark, logStartOffset } = reader.bounds;
    if (reader.answered && reader.position >= highWatermark && logStartOffset >= 0) break;
    await platform.timers.sleep(100);
  }
  // Records may have expired meanwhile.
  const { bounds } = reader;
  reader.history.checkLog(log.filter(({ offset }) => offset >= bounds.logStartOffset), bounds);
}

/**
 * The clients of a share group (KIP-932): the producer of its jobs, its workers, and the reader of its dead letters.
 */

import { ConfigResourceType } from "../../../../src/common/protocol/config_resources.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { Jobs } from "../../model/jobs.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { Rescuer } from "../operators/rescuer.ts";
import { Session } from "../session.ts";
import { FRAGILE, FragileTopic } from "./fragile_topic.ts";
import { JobProducer, LARGE_JOB_BYTES } from "./job_producer.ts";
import { LetterReader } from "./letter_reader.ts";
import { ShippedWorker } from "./shipped_worker.ts";
import { Worker } from "./worker.ts";

const GROUP = "workers";
/** Brokers learn of configs a moment after the controller. */
const SPREAD_MS = 1000;

/** The group reads `from` or a fragile topic, and has its dead letters in `to`. */
export async function shareClients(
  newOptions: (name: string) => ClientOptions,
  { from, to }: { readonly from: KnownTopic; readonly to: KnownTopic },
): Promise<Client[]> {
  const options = newOptions("shares");
  const { context, prng } = options;
  const { world, cluster } = context;
  // Where the cluster may lose the state of the group, only the rules for a fragile topic hold.
  const isFragile = prng.chance(0.4) || !context.isDurable(cluster.plan);
  const topic = isFragile ? FRAGILE : from.name;
  const jobs = new Jobs(world.findings, prng.chance(0.5));
  const delays = prng.chance(0.5);
  // Plain workers send the requests that the shipped one never does. They keep to their assigned partitions.
  const plainWorkers = isFragile ? 0 : prng.pick([0, 2]);
  await configure(options, [ConfigResourceType.TOPIC, to.name], {
    "errors.deadletterqueue.group.enable": true,
    "max.message.bytes": LARGE_JOB_BYTES / 2,
  });
  await configure(options, [ConfigResourceType.GROUP, GROUP], {
    "share.auto.offset.reset": "earliest",
    "share.delivery.count.limit": prng.pick([2, 5]),
    "share.partition.max.record.locks": 100,
    "share.retry.backoff.ms": prng.pick([0, 100]),
    "share.delayed.delivery.enable": delays,
    "share.key.order.enable": jobs.ordersKeys,
    "errors.deadletterqueue.topic.name": to.name,
    "errors.deadletterqueue.whole.record.enable": true,
  });
  await options.platform.timers.sleep(SPREAD_MS);
  const boot = (host: string) => world.addMachine(host).boot();
  const producer = new JobProducer(newOptions("jobs"), boot("10.0.2.1"), {
    topic,
    delays,
    onProduced: isFragile ? () => {} : (job) => {
      jobs.onProduced(job.name);
      jobs.noteIfReady(job, world.scheduler.nowUs);
    },
  });
  return [
    producer,
    ...isFragile ? [new FragileTopic(newOptions("fragile"), boot("10.0.2.2"), { jobs, producer })] : [],
    ...[1, 2, 3, 4].map((number) => {
      const plan = { groupId: GROUP, topic: from, jobs };
      return number <= plainWorkers
        ? new Worker(newOptions(`worker-${number}`), plan)
        : new ShippedWorker(newOptions(`worker-${number}`), boot(`10.0.3.${number}`), {
          ...plan,
          topic,
          hangs: number > 2 && plainWorkers === 0,
        });
    }),
    new LetterReader(newOptions("letters"), boot("10.0.4.1"), { topic: to, jobs }),
    new Rescuer(newOptions("rescuer")),
  ];
}

/** Sets the configs of a topic or a group, and tries until that succeeds. */
export async function configure(
  options: ClientOptions,
  [resourceType, resourceName]: readonly [number, string],
  settings: Readonly<Record<string, string | number | boolean>>,
): Promise<void> {
  const session = new Session(options);
  const configs = Object.entries(settings).map(([name, value]) => ({
    name,
    configOperation: 0,
    value: String(value),
  }));
  const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
  while ((await session.send(incrementalAlterConfigs, request))?.responses[0]?.errorCode !== ErrorCode.NONE) {
    await options.platform.timers.sleep(100);
  }
  session.close();
}

/** The applications of the simulated year. Each remembers what it has processed, across its deployments. */

import type { Cluster } from "../../../src/client/cluster.ts";
import { GroupConsumer } from "../../../src/client/group/member/group_consumer.ts";
import type { GroupConsumerOptions } from "../../../src/client/group/member/options.ts";
import { ShareWorker } from "../../../src/client/share/worker.ts";
import { textOf } from "../../../src/common/core/bytes/utf8.ts";

interface Instance {
  readonly ended: Promise<void>;
  stop(): unknown;
}

/** Starts one instance, which passes each value to `process`. */
type Launch = (cluster: Cluster, process: (value: Uint8Array | null) => void) => Instance;

class Application {
  readonly name: string;
  readonly topic: string;
  readonly processed: string[] = [];
  readonly #launch: Launch;
  #running: { readonly cluster: Cluster; readonly instance: Instance } | null = null;

  constructor(name: string, topic: string, launch: Launch) {
    this.name = name;
    this.topic = topic;
    this.#launch = launch;
  }

  start(cluster: Cluster): void {
    this.#running = {
      cluster,
      instance: this.#launch(cluster, (value) => this.processed.push(textOf(value!)!)),
    };
  }

  async stop(): Promise<void> {
    const { cluster, instance } = this.#running!;
    await instance.stop();
    await instance.ended;
    cluster.close();
  }
}

export function consumerOf(
  topic: string,
  options: Partial<GroupConsumerOptions> & { readonly groupId: string },
): Application {
  return new Application(options.groupId, topic, (cluster, process) => {
    const consumer = new GroupConsumer(cluster, { topics: [topic], startAt: { at: "start" }, ...options });
    const run = async () => {
      for (let fetched = await consumer.next(); fetched !== null; fetched = await consumer.next()) {
        for (const { value } of fetched.records()) process(value);
      }
    };
    return { ended: run(), stop: () => consumer.close() };
  });
}

export function workerOf(topic: string, groupId: string): Application {
  return new Application(groupId, topic, (cluster, process) => {
    const worker = new ShareWorker(cluster, {
      topic,
      groupId,
      parallel: 1,
      stopsWhenEmpty: false,
      handle({ value }) {
        process(value);
        return Promise.resolve({ type: "accept" });
      },
    });
    return { ended: worker.run(), stop: () => worker.stop() };
  });
}

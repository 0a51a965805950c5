/** The two ways to copy a topic that the benchmark compares. */

import { fileURLToPath } from "node:url";
import { mavenClassPath } from "../../testing/java.ts";
import { KAFKA_JVM } from "../peers/kafka_peer.ts";
import { type PeerProcess, spawnPeer } from "../peers/peer.ts";
import { runClient } from "../peers/process.ts";

/** A topic to copy, with the addresses of both clusters and a scratch directory. */
export interface CopyJob {
  readonly topic: string;
  readonly source: string;
  readonly target: string;
  readonly directory: string;
}

/** A product that copies topics. */
export interface Copier {
  readonly name: string;
  /** Starts copying. Returns the processes that run in addition to the target broker. */
  start(job: CopyJob): Promise<readonly PeerProcess[]>;
}

/** A mirror inside the target broker, with default settings. */
export function sluiceMirror(executable: string): Copier {
  return {
    name: "sluice mirror",
    async start({ topic, source, target }) {
      const words = ["mirror", "create", "bench", "--source", source, "--topics", topic, "-b", target];
      await runClient(executable, words, { timeoutMs: 60_000 });
      return [];
    },
  };
}

function mirrorMakerProperties({ topic, source, target }: CopyJob): string[] {
  return [
    "clusters=source,target",
    `source.bootstrap.servers=${source}`,
    `target.bootstrap.servers=${target}`,
    "source->target.enabled=true",
    `source->target.topics=${topic}`,
    "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
    `tasks.max=${navigator.hardwareConcurrency}`,
    // Heartbeats would start a second worker for the opposite direction.
    "emit.heartbeats.enabled=false",
    "sync.topic.acls.enabled=false",
    "replication.factor=1",
    "checkpoints.topic.replication.factor=1",
    "heartbeats.topic.replication.factor=1",
    "offset-syncs.topic.replication.factor=1",
    "offset.storage.replication.factor=1",
    "status.storage.replication.factor=1",
    "config.storage.replication.factor=1",
  ];
}

/** MirrorMaker 2 in dedicated mode, whose producer sends batches of `batchKib`. */
export async function mirrorMaker(batchKib: number): Promise<Copier> {
  const classPath = await mavenClassPath(fileURLToPath(new URL("pom.xml", import.meta.url)));
  if (classPath === null) throw new Error("failed to resolve MirrorMaker's jars; expected a JDK and Maven");
  return {
    name: `MirrorMaker 2, ${batchKib} KiB batches`,
    async start(job) {
      const file = `${job.directory}/mirror-maker.properties`;
      const properties = [...mirrorMakerProperties(job), `target.producer.batch.size=${batchKib * 1024}`];
      await Deno.writeTextFile(file, properties.join("\n"));
      const java = ["java", ...KAFKA_JVM, "-cp", classPath];
      const words = [...java, "org.apache.kafka.connect.mirror.MirrorMaker", file];
      return [spawnPeer(words, { port: 0, logFile: `${job.directory}/mirror-maker.log` })];
    },
  };
}

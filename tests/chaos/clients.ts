/** Producers and consumers that keep a cluster busy and write down what they are told. */

import { fileURLToPath } from "node:url";
import { type Consumer, Kafka, logLevel, type Producer } from "kafkajs";
import { javaProgram } from "../../scripts/testing/java.ts";
import { javaAccess, kafkaJsAccess, librdkafkaAccess } from "../harness/client_access.ts";
import { eventually } from "../harness/eventually.ts";
import { spareKafkaJsWorkers } from "../harness/patient_clients.ts";
import { DEBIAN_LIBRDKAFKA } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import type { Secured } from "../harness/secured.ts";
import { javaClassPath } from "../interop/clients/java.ts";
import type { History } from "./history.ts";

const PYTHON = "/usr/bin/python3";
const here = fileURLToPath(new URL(".", import.meta.url));

/** So much of what a client has said is told when it fails. */
const MOST_LINES = 40;

export interface Target {
  readonly bootstrap: string;
  readonly topic: string;
  readonly partitions: number;
  /** Records a second of each producer. */
  readonly rate: number;
  /** What clients have to bring; null where they need nothing. */
  readonly secured: Secured | null;
}

/** A client at work. */
export interface WorkingClient {
  readonly name: string;
  /** Ends it; a producer first gets everything acknowledged that it has sent. Resolves with what it could not do. */
  stop(): Promise<string | null>;
  /** Ends it at once, whatever it has under way. */
  abandon(): void;
}

export function hasConfluent(): boolean {
  return requires(DEBIAN_LIBRDKAFKA).areAvailable();
}

/** Clients that are programs of their own: they take the same words and tell the same things. */
export interface WorkerKind {
  readonly name: string;
  /** The program and its first words. */
  readonly command: readonly [string, ...string[]];
  /** How the library finds the cluster and comes in. */
  configsOf(target: Target): Record<string, string>;
}

export const librdkafka: WorkerKind = {
  name: "rd",
  command: [PYTHON, "-B", `${here}confluent_worker.py`],
  configsOf: ({ secured }) => secured === null ? {} : librdkafkaAccess(secured.access),
};

/** Kafka's own client; null where there is no Java for it. */
export async function javaWorker(): Promise<WorkerKind | null> {
  const jars = await javaClassPath();
  if (jars === null) return null;
  const words = await javaProgram(`${here}JavaWorker.java`, jars);
  return {
    name: "java",
    command: ["java", ...words],
    configsOf: ({ secured }) => secured === null ? {} : javaAccess(secured.access),
  };
}

/** An idempotent producer. */
export function workerProducer(kind: WorkerKind, target: Target, history: History): WorkingClient {
  const { topic, partitions, rate } = target;
  const { name } = kind;
  let left: number | null = null;
  return startWorker(`producer ${name}`, kind, [
    "produce",
    configsOf(kind, target),
    topic,
    String(partitions),
    name,
    String(rate),
  ], {
    sent: ([partition, value]) => history.onSent(name, partition, value),
    acked: ([partition, offset, value]) => history.onAcked({ partition, offset, value }),
    failed: ([partition, value, reason]) =>
      history.violated(`producer ${name} gave up on ${value} of partition ${partition}: ${reason}`),
    fatal: (reason) => history.violated(`producer ${name} can not go on: ${reason}`),
    restarted: () => history.restarts++,
    left: (count) => left = count,
  }, () => left === 0 ? null : `${left ?? "some"} records of producer ${name} were never acknowledged`);
}

/** A consumer that reads all partitions from their start. */
export function workerConsumer(kind: WorkerKind, target: Target, history: History): WorkingClient {
  const { topic, partitions } = target;
  const name = `consumer ${kind.name}`;
  return startWorker(name, kind, ["consume", configsOf(kind, target), topic, String(partitions)], {
    read: (records: [number, number, string][]) => {
      for (const [partition, offset, value] of records) history.onRead(name, { partition, offset, value });
    },
    failed: (reason) => history.violated(`${name}: ${reason}`),
  }, () => null);
}

function configsOf(kind: WorkerKind, target: Target): string {
  return JSON.stringify({ "bootstrap.servers": target.bootstrap, ...kind.configsOf(target) });
}

// deno-lint-ignore no-explicit-any -- each line of the worker has a form of its own
type Handlers = Readonly<Record<string, (what: any) => void>>;

function startWorker(
  name: string,
  { command: [program, ...first] }: WorkerKind,
  args: readonly string[],
  handlers: Handlers,
  problem: () => string | null,
): WorkingClient {
  const child = new Deno.Command(program, {
    args: [...first, ...args],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const errors = new Response(child.stderr).text();
  const read = readLines(child.stdout, (line) => {
    for (const [kind, what] of Object.entries(JSON.parse(line))) handlers[kind]?.(what);
  });
  return {
    name,
    abandon() {
      try {
        child.kill("SIGKILL");
      } catch {
        // It has ended by itself.
      }
    },
    async stop() {
      await child.stdin.close().catch(() => {});
      const timer = setTimeout(() => child.kill("SIGKILL"), 90_000);
      const { code } = await child.status;
      clearTimeout(timer);
      await read;
      const said = (await errors).split("\n").slice(-MOST_LINES).join("\n");
      if (code !== 0) return `${name} ended with ${code}: ${said}`;
      const what = problem();
      return what === null ? null : `${what}:\n${said}`;
    },
  };
}

async function readLines(stream: ReadableStream<Uint8Array>, take: (line: string) => void): Promise<void> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of stream) {
    const parts = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = parts.pop()!;
    for (const line of parts) take(line);
  }
}

/** How long to wait between attempts, and to make as many as it takes. */
const RETRY = { retries: 100_000, initialRetryTime: 50, maxRetryTime: 500, factor: 0.2 };

function kafkaJs({ bootstrap, secured }: Target, clientId: string): Kafka {
  return new Kafka({
    ...(secured === null ? {} : kafkaJsAccess(secured.access)),
    clientId,
    brokers: bootstrap.split(","),
    logLevel: logLevel.NOTHING,
    connectionTimeout: 2_000,
    requestTimeout: 5_000,
    retry: RETRY,
  });
}

/**
 * Whether kafkajs has given up because the setup of a connection was interrupted. It takes that for a wrong password, or
 * sends a request before it knows the API versions.
 */
function isInterruptedSetup(error: unknown): boolean {
  return error instanceof Error &&
    (error.name === "KafkaJSSASLAuthenticationError" || error.message === "Broker not connected");
}

/** Repeats `action` while it fails with such an error. */
async function untilConnected<T>(action: () => Promise<T>, gaveUp = () => {}): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!isInterruptedSetup(error)) throw error;
      gaveUp();
      await new Promise((resolve) => setTimeout(resolve, RETRY.initialRetryTime));
    }
  }
}

/** An idempotent producer of kafkajs. */
export async function kafkaJsProducer(target: Target, history: History, name = "js"): Promise<WorkingClient> {
  const { topic, partitions, rate } = target;
  const open = async () => {
    const producer = kafkaJs(target, `producer-${name}`).producer({
      idempotent: true,
      maxInFlightRequests: 1,
      allowAutoTopicCreation: false,
      retry: RETRY,
    });
    await producer.connect();
    return producer;
  };
  let producer: Producer | null = await untilConnected(open);
  let isStopping = false;
  let problem: string | null = null;
  const close = async () => {
    await producer?.disconnect().catch(() => {});
    producer = null;
  };
  let number = 0;
  let requests = 0;
  const sendSome = async () => {
    producer ??= await open();
    const partition = requests++ % partitions;
    const values = Array.from({ length: 10 }, () => `${name}:${number++}`);
    for (const value of values) history.onSent(name, partition, value);
    const messages = values.map((value) => ({ value, partition }));
    const [answer] = await producer.send({ topic, messages, acks: -1 });
    const base = Number(answer?.baseOffset ?? -1);
    for (const [index, value] of values.entries()) {
      history.onAcked({ partition, offset: base < 0 ? null : base + index, value });
    }
    await new Promise((resolve) => setTimeout(resolve, 1000 * values.length / rate));
  };
  const work = async () => {
    while (!isStopping) {
      await untilConnected(sendSome, () => {
        history.restarts++;
        void close();
      });
    }
  };
  const working = work().catch((error) => problem = `producer ${name} ended: ${error}`);
  return {
    name: `producer ${name}`,
    abandon() {
      isStopping = true;
      void close();
    },
    async stop() {
      isStopping = true;
      await working;
      await close();
      return problem;
    },
  };
}

/** A consumer of kafkajs in a group. */
export async function kafkaJsConsumer(target: Target, history: History): Promise<WorkingClient> {
  const name = "consumer js";
  let isStopping = false;
  let consumer: Consumer;
  const open = async () => {
    consumer = kafkaJs(target, name).consumer({
      groupId: "chaos-kafkajs",
      sessionTimeout: 6_000,
      heartbeatInterval: 1_000,
      maxWaitTimeInMs: 200,
      retry: { ...RETRY, restartOnFailure: () => Promise.resolve(true) },
    });
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (!payload.restart && !isStopping) void untilConnected(open).catch(failed);
    });
    // kafkajs does not retry a subscription whose broker stops.
    await eventually(async () => {
      await consumer.connect();
      await consumer.subscribe({ topic: target.topic, fromBeginning: true });
    });
    await consumer.run({
      ...spareKafkaJsWorkers,
      autoCommitInterval: 500,
      eachMessage: ({ partition, message }) => {
        const value = new TextDecoder().decode(message.value!);
        history.onReadByGroup(name, { partition, offset: Number(message.offset), value });
        return Promise.resolve();
      },
    });
  };
  const failed = (error: unknown) => history.violated(`${name}: ${error}`);
  await untilConnected(open);
  const close = async () => {
    isStopping = true;
    await consumer.disconnect().catch(() => {});
  };
  return {
    name,
    abandon: () => void close(),
    async stop() {
      await close();
      return null;
    },
  };
}

/**
 * Runs transcripts of transaction shards. The commands, with the keys they know; what is not said has a default:
 *
 *     init LABEL id= timeout= from=PRODUCER/EPOCH          from: who the client was until now (KIP-360)
 *     add LABEL id= by=PRODUCER/EPOCH to=TOPIC:PARTITION,... v=      v: the transaction.version of the client, 0 or 2
 *     look LABEL id= by=PRODUCER/EPOCH to=TOPIC:PARTITION,...        whether partitions are in the transaction
 *     commit LABEL id= by=PRODUCER/EPOCH v=    abort LABEL id= by=PRODUCER/EPOCH v=
 *     show ID                                  what is known of a transactional id
 *     log manual | log auto                    whether appends wait for `appended`; auto at first
 *     markers manual | markers auto            whether markers wait for `written`; auto at first
 *     written TOPIC:PARTITION,... id=          partitions have the markers that were sent last
 *     appended ID    failed ID ERROR    advance MILLISECONDS    restart    unload    loading
 *     found ID by=PRODUCER/EPOCH               another coordinator left this in the log; the shard starts anew
 *     config KEY=NUMBER...                     begins anew with another configuration
 *     set KEY=NUMBER...                        version: the cluster's transaction.version; next: the next producer id;
 *                                              ids: 0 when there are no producer ids at hand
 *
 * A transaction is shown as STATUS PRODUCER/EPOCH and its partitions; lines are marked with the time in milliseconds
 * since the start once it has moved.
 */

import type {
  TopicPartition,
  TopicPartitions,
} from "../../../src/engine/coordinator/transaction/partition_set.ts";
import { created } from "../../../src/engine/coordinator/transaction/transitions.ts";
import type {
  Producer,
  TransactionEffects,
  TransactionRequest,
  TransactionResponse,
  TransactionState,
} from "../../../src/engine/coordinator/transaction/types.ts";
import { ErrorCode, errorInfo, type ErrorName } from "../../../src/common/protocol/error_codes.ts";
import { type Args, type Command, runBlocks } from "../commands.ts";
import { START_WALL_MS, TransactionDriver } from "./driver.ts";

/** Runs a transcript and returns it with the output that came out now. */
export function runTranscript(text: string): string {
  const session = new Session();
  return runBlocks(text, (command) => session.run(command));
}

class Session {
  #driver: TransactionDriver;
  #output: string[] = [];
  readonly #labels: string[] = [];

  constructor() {
    this.#driver = this.#newDriver({});
  }

  run(command: Command): string[] {
    this.#output = [];
    const request = parseRequest(command, this.#labels.length);
    if (request === null) this.#control(command);
    else {
      this.#labels.push(command.words[0] ?? "?");
      this.#driver.step(request);
    }
    return this.#output;
  }

  #newDriver(config: Record<string, number>): TransactionDriver {
    const driver: TransactionDriver = new TransactionDriver(config, (effects) => {
      this.#output.push(...formatEffects(effects, driver.nowMs, (token) => this.#labels[token]!));
    });
    driver.step({ type: "loaded" });
    return driver;
  }

  #control({ verb, words, args }: Command): void {
    const driver = this.#driver;
    const [word = ""] = words;
    switch (verb) {
      case "config":
        this.#driver = this.#newDriver(
          Object.fromEntries(Array.from(args.entries(), ([key, value]) => [key, Number(value)])),
        );
        return;
      case "set":
        driver.transactionVersion = args.number("version", driver.transactionVersion);
        driver.nextProducerId = args.number("next", driver.nextProducerId);
        driver.hasProducerIds = args.number("ids", 1) > 0;
        return;
      case "log":
        driver.autoAppend = word === "auto";
        return;
      case "markers":
        driver.autoMarkers = word === "auto";
        return;
      case "written":
        return this.#written(word, args.text("id", "tx"));
      case "look": {
        const topics = topicsOf(args);
        const codes = driver.shard.verify(args.text("id", "tx"), producerOf(args, "by")!, topics);
        this.#output.push(`${word} <- ${codes.map((code) => errorInfo(code).name).join(" ")}`);
        return;
      }
      case "found": {
        const { producerId, producerEpoch } = producerOf(args, "by")!;
        const state = { ...created(producerId, 60_000, START_WALL_MS), producerEpoch };
        driver.log.push({ transactionalId: word, state });
        return driver.restart();
      }
      case "show": {
        const found = driver.shard.find(word);
        this.#output.push(found === undefined ? "nothing" : formatState(found.state, found.partitions));
        return;
      }
      default:
        return this.#drive(verb, words);
    }
  }

  #written(partitions: string, transactionalId: string): void {
    const sent = this.#driver.markers.findLast((one) => one.transactionalId === transactionalId);
    if (sent === undefined) throw new Error(`no markers were sent for ${transactionalId}`);
    const written: TopicPartition[] = partitions.split(",").map((item) => {
      const [topic = "", partition] = item.split(":");
      return { topic, partition: Number(partition) };
    });
    this.#driver.written({ ...sent, partitions: written });
  }

  #drive(verb: string, [first = "", second = ""]: readonly string[]): void {
    const driver = this.#driver;
    switch (verb) {
      case "appended":
        return driver.appended(Number(first));
      case "failed":
        return driver.appendFailed(Number(first), ErrorCode[second as ErrorName]);
      case "advance":
        return driver.advance(Number(first));
      case "restart":
        return driver.restart();
      case "loading":
        driver.shard = driver.newShard();
        return;
      case "unload":
        return driver.step({ type: "unload" });
      default:
        throw new Error(`there is no command "${verb}"`);
    }
  }
}

/** The request that a command makes, or null when it is none. */
export function parseRequest({ verb, args }: Command, token: number): TransactionRequest | null {
  const transactionalId = args.text("id", "tx");
  const transactionVersion = args.number("v", 2);
  const of = { token, transactionalId };
  switch (verb) {
    case "init":
      return {
        ...of,
        type: "initProducerId",
        timeoutMs: args.number("timeout", 60_000),
        expected: producerOf(args, "from"),
      };
    case "add":
      return {
        ...of,
        type: "addPartitions",
        ...producerOf(args, "by")!,
        partitions: topicsOf(args),
        transactionVersion,
      };
    case "commit":
    case "abort":
      return {
        ...of,
        type: "endTransaction",
        ...producerOf(args, "by")!,
        isCommit: verb === "commit",
        transactionVersion,
      };
    default:
      return null;
  }
}

/** The producer that a command names. */
export function producerOf(args: Args, key: string): Producer | null {
  if (!args.has(key)) return key === "by" ? { producerId: 1_000, producerEpoch: 0 } : null;
  const [producerId, producerEpoch] = args.text(key).split("/").map(Number);
  return { producerId: producerId!, producerEpoch: producerEpoch! };
}

/** The partitions that a command names. */
export function topicsOf(args: Args): TopicPartitions[] {
  return args.partitions("to").map(({ name, partitionIndex }) => ({
    topic: name,
    partitions: [partitionIndex],
  }));
}

function formatEffects(
  effects: TransactionEffects,
  nowMs: number,
  labelOf: (token: number) => string,
): string[] {
  const at = nowMs === 0 ? "" : `[${nowMs}] `;
  return [
    ...effects.appends.flatMap(({ appendId, records }) =>
      records.map(({ transactionalId, state }) =>
        `${at}append ${appendId}: ${transactionalId} ${
          state === null ? "tombstone" : formatState(state, state.partitions.byTopic())
        }`
      )
    ),
    ...effects.markers.map(({ transactionalId, producer, isCommit, partitions, transactionVersion }) => {
      const where = partitions.map(({ topic, partition }) => `${topic}-${partition}`).join(" ");
      const end = isCommit ? "commit" : "abort";
      return `${at}markers: ${transactionalId} ${end} ${
        formatProducer(producer)
      } v${transactionVersion} ${where}`;
    }),
    ...effects.replies.map(({ token, response }) => `${at}${labelOf(token)} <- ${formatResponse(response)}`),
  ];
}

/** An answer as transcripts show it. */
export function formatResponse(response: TransactionResponse): string {
  const { name } = errorInfo(response.errorCode);
  return response.errorCode === ErrorCode.NONE ? `${name} ${formatProducer(response)}` : name;
}

function formatProducer({ producerId, producerEpoch }: Producer): string {
  return `${producerId}/${producerEpoch}`;
}

function formatState(state: TransactionState, topics: Iterable<TopicPartitions>): string {
  const where = [...topics].flatMap(({ topic, partitions }) => partitions.map((one) => ` ${topic}-${one}`));
  const began = state.startMs < 0 ? "" : ` began=${state.startMs - START_WALL_MS}`;
  const next = state.nextProducerId < 0 ? "" : ` next=${state.nextProducerId}`;
  return `${state.status} ${formatProducer(state)}${next}${began}${where.join("")}`;
}

/** Stores have copies in other instances, which go on without reading their whole changelogs. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { type LogFields, type Logger, silentLogger } from "../../../src/common/core/logger.ts";
import { stream, table } from "../../../src/stream/index.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { spawnCommand } from "../../harness/sluice_command.ts";
import { committedRecords, createStreamTopics, startInstance, store } from "../../harness/stream_world.ts";

const application = fileURLToPath(new URL("count_words.ts", import.meta.url));

const shared = sharedBroker({
  args: ["--set", "group.initial.rebalance.delay.ms=0", "--set", "group.min.session.timeout.ms=500"],
});

/** What the application does, for the instance in this process. */
const countWords = () =>
  stream("lines", { value: "text" })
    .flatMapValues((line) => line.split(" "))
    .groupBy((word) => word)
    .count()
    .to("counts");

/** Collects what an instance logs of its tasks. */
function collecting() {
  const lines: [message: string, fields: LogFields][] = [];
  const of = (message: string) => lines.filter(([one]) => one === message).map(([, fields]) => fields);
  const logger: Logger = {
    ...silentLogger,
    info: (message, fields = {}) => void lines.push([message, fields]),
    with: () => logger,
  };
  return {
    ...logger,
    tasksOf: (message: string) => new Set(of(message).map(({ task }) => task)),
    /** How many records it has read to restore stores. */
    restored: () => of("restored the state of a task").reduce((sum, { records }) => sum + Number(records), 0),
  };
}

Deno.test("when an instance with large stores is killed, standby replicas take over and restore fewer than 100 records", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { lines: 2, counts: 1 });
  const words = Array.from({ length: 5_000 }, (_, index) => `word${index}`);
  const writeAll = () =>
    store(
      cluster,
      "lines",
      Array.from(
        { length: 50 },
        (_, line) => [`${line}`, words.slice(line * 100, line * 100 + 100).join(" ")],
      ),
    );
  const allCounted = (times: number) =>
    eventually(async () => {
      const counts = Map.groupBy(await committedRecords(cluster, "counts"), ([word]) => word);
      assert.equal(counts.size, words.length);
      const expected = Array.from({ length: times }, (_, index) => `${index + 1}`);
      for (const found of counts.values()) assert.deepEqual(found.map(([, count]) => count), expected);
    }, 60_000);

  const flags = ["-b", `${shared.address.host}:${shared.address.port}`, "--session-timeout", "2s"];
  const child = spawnCommand(["stream", "run", application, ...flags, "--standby-replicas", "1"]);
  const ended = child.output();
  await writeAll();
  await allCounted(1);

  const logger = collecting();
  await using survivor = await startInstance([shared.address], "count_words", countWords, {
    logger,
    standbyReplicas: 1,
    sessionTimeoutMs: 2_000,
    heartbeatIntervalMs: 100,
  });
  await until(() => logger.tasksOf("a standby replica has caught up").size === 2, "copies of both stores");
  child.kill("SIGKILL");
  await ended;
  await until(() => survivor.tasks().length === 4, "the tasks of the other");
  await writeAll();
  await allCounted(2);
  assert.equal(logger.tasksOf("restored the state of a task").size, 2);
  assert.ok(logger.restored() < 100, `${logger.restored()} records`);
});

Deno.test("after a failover to a table's standby replica, join results are correct and fewer than 10 records are restored", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { prices: 1, orders: 1, totals: 1 });
  const declare = () =>
    stream<number>("orders").join(table<number>("prices"), (count, price) => count * price).to("totals");
  const totalsAre = (totals: readonly string[]) =>
    eventually(async () => {
      assert.deepEqual((await committedRecords(cluster, "totals")).map(([, total]) => total), totals);
    });
  const options = { standbyReplicas: 1, heartbeatIntervalMs: 100 };
  await store(cluster, "prices", Array.from({ length: 500 }, (_, price) => [`${price}`, `${price}`]));
  const logger = collecting();
  const first = await startInstance([shared.address], "totals", declare, options);
  await store(cluster, "orders", [["7", "1"]]);
  await totalsAre(["7"]);
  await using _ = await startInstance([shared.address], "totals", declare, { ...options, logger });
  await until(() => logger.tasksOf("a standby replica has caught up").size === 1, "a copy");
  await store(cluster, "prices", [["7", "100"]]);
  await store(cluster, "orders", [["8", "1"]]);
  await totalsAre(["7", "8"]);
  await first[Symbol.asyncDispose]();
  await store(cluster, "orders", [["7", "1"]]);
  await totalsAre(["7", "8", "100"]);
  assert.ok(logger.restored() < 10, `${logger.restored()} records`);
});

Deno.test("an instance with standbyReplicas=1 and an instance without standby replicas each get one of two active tasks", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { letters: 2, numbers: 1 });
  const declare = () => stream("letters").groupByKey().count().to("numbers");
  const options = { heartbeatIntervalMs: 100 };
  await using first = await startInstance([shared.address], "mixed", declare, {
    ...options,
    standbyReplicas: 1,
  });
  await until(() => first.tasks().length === 2, "all tasks");
  {
    await using second = await startInstance([shared.address], "mixed", declare, options);
    await until(() => first.tasks().length === 1 && second.tasks().length === 1, "a task for each");
  }
  await until(() => first.tasks().length === 2, "the task of the other");
});

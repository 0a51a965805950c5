// `node --expose-gc scripts/soak/embedded.cjs COUNT`: starts and stops embedded brokers in one process. It prints the
// heap and the number of open descriptors after each fifth of them. Run `deno task build` first.

const { readdirSync } = require("node:fs");
const process = require("node:process");
const { setTimeout: sleep } = require("node:timers/promises");
const { startBroker } = require("sluice");
const { connect } = require("sluice/client");

async function main(count) {
  for (let brokers = 1; brokers <= count; brokers++) {
    const broker = await startBroker();
    const client = await connect(broker.bootstrap);
    await client.send("orders", { value: brokers });
    await client.close();
    await broker.stop();
    if (brokers % Math.ceil(count / 5) !== 0) continue;
    await sleep(200);
    globalThis.gc();
    const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
    console.log(
      JSON.stringify({ brokers, heapUsed, arrayBuffers, rss, descriptors: readdirSync("/dev/fd").length }),
    );
  }
}

main(Number(process.argv[2]));

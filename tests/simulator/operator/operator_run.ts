/** A run in which an operator forms a cluster, and performs procedures of the manual under load. */

import type { World } from "../world.ts";
import { Operator, RunEnded } from "./operator.ts";
import { procedures } from "./procedures.ts";
import { DATA_DIRECTORY } from "./server.ts";
import { PARTITIONS, TOPIC, Writer } from "./writer.ts";

const PROCEDURES = 3;
const MISTAKE_SHARE = 0.7;

/** Returns a description of what the operator has done. The result is in the findings of `world`. */
export async function operate(world: World, nodes: number): Promise<string> {
  const operator = new Operator(world);
  const writer = new Writer(world.addMachine("10.0.1.2").boot().platform);
  const done = [`${nodes} ${operator.isListed ? "listed" : "joined"} nodes`];
  try {
    await form(operator, nodes);
    world.spawn("the writer", () => writer.run(() => operator.addresses, world.prng.fork()));
    await operator.heal(writer);
    for (let count = 0; count < PROCEDURES; count++) {
      const { prng } = operator;
      const [name, procedure] = prng.pick(
        Object.entries(procedures).filter(([, one]) => one.isPossible(operator)),
      );
      const mistake = procedure.mistakes.length > 0 && prng.chance(MISTAKE_SHARE)
        ? prng.pick(procedure.mistakes)
        : null;
      done.push(mistake === null ? name : `${name} (${mistake})`);
      operator.note(`begins ${done.at(-1)}`);
      await procedure.run(operator, mistake);
      await operator.heal(writer);
    }
    writer.stop();
    await checkRecords(operator, writer);
  } catch (error) {
    if (!(error instanceof RunEnded)) world.onUncaught(error, "the operator");
  }
  return done.join(", ");
}

async function form(operator: Operator, nodes: number): Promise<void> {
  const servers = operator.servers = Array.from({ length: nodes }, () => operator.newServer());
  for (const server of servers) server.flags = operator.peerFlags(servers.slice(0, 3));
  // Someone who comes from Kafka formats every node that is listed.
  const formatted = operator.isListed ? [] : servers.slice(0, operator.prng.pick([1, 3]));
  for (const server of formatted) await operator.run(`cluster format ${DATA_DIRECTORY}`, { on: server });
  await operator.startAll(servers);
  await operator.run(`topic create ${TOPIC} --partitions ${PARTITIONS}`);
}

/** No command of a run is forced, so every acknowledged record must be at its offset. */
async function checkRecords(operator: Operator, { acknowledged }: Writer): Promise<void> {
  await operator.wait(5e6);
  const stored = new Set((await operator.run(`consume ${TOPIC} --exit --format %p,%o,%v`)).split("\n"));
  const lost = acknowledged.filter((record) => !stored.has(record));
  operator.require(
    lost.length === 0,
    "no acknowledged record is lost",
    () => `${lost.length} are, first ${lost[0]}`,
  );
}

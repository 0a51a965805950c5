/** The procedures of the manual, each with the ordinary mistakes that an operator can make in it. */

import type { Operator } from "./operator.ts";
import { DATA_DIRECTORY, type Flags, type Server } from "./server.ts";

export type Mistake = "empty directory" | "old copy" | "forgotten flag" | "leftover flag" | "wrong order";

interface Procedure {
  readonly mistakes: readonly Mistake[];
  isPossible(operator: Operator): boolean;
  run(operator: Operator, mistake: Mistake | null): Promise<void>;
}

const NO_PEERS: Flags = { "cluster.join": undefined, "controller.quorum.voters": undefined };

function voters(operator: Operator): Server[] {
  return operator.servers.filter(({ id }) => operator.voterIds.includes(id));
}

/** Whether the quorum and all writes go on without any one node. */
function mayLoseOne(operator: Operator): boolean {
  return operator.brokers.length >= 3 && operator.voterIds.length >= 3;
}

/** Brings `--join` up to date in all service files. */
function updateServices(operator: Operator): void {
  if (operator.isListed) return;
  for (const server of operator.servers) Object.assign(server.flags, operator.peerFlags([]));
}

function leave(operator: Operator, server: Server): void {
  operator.servers = operator.servers.filter((one) => one !== server);
  updateServices(operator);
}

async function stopSafely(operator: Operator, server: Server): Promise<void> {
  await operator.run(`cluster can-stop ${server.id} --wait`);
  await operator.stop(server);
}

/** The nodes that can leave. A listed controller stays, because that would change the list. */
function dispensable(operator: Operator): Server[] {
  const { brokers, isListed, voterIds } = operator;
  return brokers.length < 3
    ? []
    : brokers.filter(({ id }) => !voterIds.includes(id) || !isListed && voterIds.length >= 3);
}

const restart: Procedure = {
  mistakes: ["empty directory", "forgotten flag", "leftover flag"],
  isPossible: mayLoseOne,
  async run(operator, mistake) {
    const server = operator.prng.pick(operator.servers);
    await stopSafely(operator, server);
    if (mistake === "empty directory") {
      // The disk is not mounted, which the operator notices after a while.
      const disk = server.snapshot();
      server.mount();
      server.start();
      await operator.wait(operator.prng.below(20e6));
      await operator.stop(server);
      server.mount(disk);
    }
    if (mistake === "forgotten flag") return await operator.start(server, { "cluster.join": undefined });
    await operator.start(server, mistake === "leftover flag" ? { "cluster.join": "10.0.9.9:9092" } : {});
  },
};

const replace: Procedure = {
  mistakes: ["old copy", "forgotten flag"],
  isPossible: mayLoseOne,
  async run(operator, mistake) {
    const server = operator.prng.pick(operator.servers);
    const snapshot = server.snapshot();
    await operator.wait(5e6);
    server.crash("power");
    server.mount(mistake === "old copy" ? snapshot : undefined);
    await operator.wait(operator.prng.below(15e6));
    if (mistake !== "forgotten flag") return await operator.start(server);
    const forgetsId = !operator.isListed && server.hasRole("broker") && operator.prng.chance(0.5);
    await operator.start(server, forgetsId ? { "node.id": undefined } : NO_PEERS);
    operator.noteId(server);
  },
};

const grow: Procedure = {
  mistakes: ["old copy", "forgotten flag"],
  isPossible: ({ servers }) => servers.length < 6,
  async run(operator, mistake) {
    const server = operator.newServer();
    const model = operator.prng.pick(operator.servers);
    server.flags = { ...model.flags, "process.roles": undefined };
    // The new machine is a clone of a running one.
    if (mistake === "old copy") server.mount(model.snapshot());
    const copiedId = mistake === "old copy" && operator.prng.chance(0.5) ? { "node.id": undefined } : {};
    await operator.start(server, mistake === "forgotten flag" ? NO_PEERS : copiedId);
    operator.servers.push(server);
    updateServices(operator);
  },
};

const remove: Procedure = {
  mistakes: ["wrong order", "leftover flag"],
  isPossible: (operator) => dispensable(operator).length > 0,
  async run(operator, mistake) {
    const server = operator.prng.pick(dispensable(operator));
    if (mistake === "wrong order") await operator.stop(server);
    await operator.run(`cluster remove ${server.id}`);
    if (mistake !== "wrong order") await operator.stop(server);
    leave(operator, server);
    if (mistake !== "leftover flag") return;
    // The service was not disabled.
    server.start();
    await operator.wait(15e6);
    const isBack = operator.image!.brokers.has(server.id as never) || operator.voterIds.includes(server.id);
    operator.require(!isBack, "a removed node stays out", () => `node ${server.id} is back`);
    await operator.stop(server);
  },
};

const drain: Procedure = {
  mistakes: ["wrong order"],
  isPossible: mayLoseOne,
  async run(operator, mistake) {
    const server = operator.prng.pick(operator.brokers);
    if (mistake === "wrong order") await operator.stop(server);
    await operator.run(`cluster drain ${server.id}`);
    if (mistake !== "wrong order") await stopSafely(operator, server);
    await operator.start(server);
    await operator.run(`cluster drain ${server.id} --cancel`);
    await operator.run("cluster balance");
  },
};

const becomeBroker: Procedure = {
  mistakes: ["wrong order"],
  isPossible: (operator) =>
    mayLoseOne(operator) && !operator.isListed && voters(operator).some((one) => one.hasRole("broker")),
  async run(operator, mistake) {
    const server = operator.prng.pick(voters(operator).filter((one) => one.hasRole("broker")));
    const controller = operator.newServer();
    controller.flags = { ...server.flags, "process.roles": "controller" };
    operator.servers.push(controller);
    await operator.start(controller);
    await operator.until("the new controller votes", () => operator.voterIds.includes(controller.id));
    await stopSafely(operator, server);
    if (mistake === null) await operator.run(`cluster quorum remove ${server.id}`);
    server.flags["process.roles"] = "broker";
    await operator.start(server);
  },
};

const becomeController: Procedure = {
  mistakes: ["wrong order"],
  isPossible: (operator) =>
    mayLoseOne(operator) && operator.brokers.length > 3 &&
    voters(operator).some((one) => one.hasRole("broker")),
  async run(operator, mistake) {
    const server = operator.prng.pick(voters(operator).filter((one) => one.hasRole("broker")));
    if (mistake === null) await operator.run(`cluster drain ${server.id}`);
    await stopSafely(operator, server);
    server.flags["process.roles"] = "controller";
    await operator.start(server);
    updateServices(operator);
  },
};

const changeAddresses: Procedure = {
  mistakes: ["wrong order", "empty directory"],
  isPossible: mayLoseOne,
  async run(operator, mistake) {
    const { servers: old, voterIds, prng } = operator;
    const moved = old.map(({ id }) => operator.newServer(id));
    operator.isListed = true;
    const peers = operator.peerFlags(moved.filter(({ id }) => voterIds.includes(id)));
    for (const [at, server] of moved.entries()) {
      server.flags = { "process.roles": old[at]!.flags["process.roles"], ...peers };
    }
    if (mistake === "wrong order") {
      const at = prng.below(old.length);
      moved[at]!.mount(old[at]!.snapshot());
      const refusal = await operator.tryStart(moved[at]!);
      operator.require(
        /copy its directory again/.test(refusal ?? ""),
        "a copy refuses to start",
        () => String(refusal),
      );
    }
    await operator.stop(...old);
    const forgotten = mistake === "empty directory" ? prng.pick(moved) : null;
    for (const [at, server] of moved.entries()) {
      server.mount(server === forgotten ? undefined : old[at]!.snapshot());
    }
    operator.servers = moved;
    await operator.startAll(moved);
  },
};

const recover: Procedure = {
  mistakes: ["wrong order"],
  // With more than three voters, the lost majority could have all replicas of a partition.
  isPossible: (operator) => mayLoseOne(operator) && operator.voterIds.length === 3,
  async run(operator, mistake) {
    const [survivor, ...lost] = operator.prng.shuffled(voters(operator)) as [Server, ...Server[]];
    for (const server of lost) {
      server.crash("power");
      server.mount();
    }
    await operator.wait(operator.prng.below(15e6));
    if (mistake === "wrong order") {
      // The replacements start first. They must not form a cluster.
      for (const server of lost) server.start();
      await operator.wait(45e6);
      await operator.stop(...lost);
    }
    const others = operator.servers.filter((one) => one !== survivor && !lost.includes(one));
    await operator.stop(survivor, ...others);
    // The survivor may not have heard of the newest voter.
    const advice = await operator.run(`cluster recover ${DATA_DIRECTORY}`, { on: survivor });
    const known = /--lost (\S+)/.exec(advice)![1]!.split(",").map(Number);
    const lostIds = lost.map(({ id }) => id).filter((id) => known.includes(id));
    await operator.run(`cluster recover ${DATA_DIRECTORY} --lost ${lostIds}`, { on: survivor });
    await operator.start(survivor);
    await operator.startAll(others);
    for (const server of lost) await operator.start(server);
  },
};

const abandon: Procedure = {
  mistakes: [],
  isPossible: (operator) =>
    mayLoseOne(operator) && operator.brokers.length > 3 && dispensable(operator).length > 0,
  async run(operator) {
    const server = operator.prng.pick(dispensable(operator));
    await operator.run("config set rebalance.replace.after.ms=20s --all-brokers");
    server.crash("power");
    leave(operator, server);
    await operator.until(
      `the replicas of broker ${server.id} are rebuilt`,
      () =>
        [...operator.image?.topics.byId.values() ?? [undefined]].every((topic) =>
          topic?.partitions.every(({ replicas }) => !replicas.includes(server.id as never))
        ),
    );
    await operator.run("config set rebalance.replace.after.ms=30m --all-brokers");
  },
};

const RECORD_BYTES = 10_000;

const lowerRetention: Procedure = {
  mistakes: [],
  isPossible: ({ image }) => !image!.topics.byName.has("clicks"),
  async run(operator) {
    const count = 300 + operator.prng.below(200);
    const kept = 50 + operator.prng.below(100);
    const lines = Array.from({ length: count }, (_, at) => String(at).padEnd(RECORD_BYTES, "x"));
    await operator.run("topic create clicks");
    for (let at = 0; at < count; at += 20) {
      await operator.run("produce clicks", { input: `${lines.slice(at, at + 20).join("\n")}\n` });
    }
    await operator.run(`config set retention.bytes=${(kept + 1) * RECORD_BYTES} --topic clicks`);
    const storedBytes = ({ machine }: Server) =>
      [...machine.medium.root.files("")].reduce(
        (sum, [path, { size }]) => sum + (path.includes("clicks-0") ? size : 0),
        0,
      );
    await operator.until(
      "the space is freed",
      () => operator.brokers.every((server) => storedBytes(server) < (kept + 30) * RECORD_BYTES),
    );
    const read = await operator.run("consume clicks --exit");
    const isKept = read.endsWith(`${lines.slice(-kept).join("\n")}\n`);
    operator.require(
      isKept,
      "retention keeps the newest records",
      () => `${read.split("\n").length - 1} of ${kept}`,
    );
  },
};

export const procedures: Readonly<Record<string, Procedure>> = {
  restart,
  replace,
  grow,
  remove,
  drain,
  becomeBroker,
  becomeController,
  changeAddresses,
  recover,
  abandon,
  lowerRetention,
};

/** What the process adapter must do on every runtime, seen from outside. */

import assert from "node:assert/strict";
import { debianPackage } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import { textOf } from "./case.ts";
import { runtimes, startChild } from "./children.ts";
import type { Runtime } from "./surroundings.ts";

const decodeOutput = async (child: Deno.ChildProcess) => {
  const { code, stdout, stderr } = await child.output();
  return { code, stdout: textOf(stdout), stderr: textOf(stderr), bytes: stdout };
};

function eachRuntime(
  name: string,
  check: (runtime: Runtime) => Promise<void>,
  { ignore = false } = {},
): void {
  for (const runtime of runtimes) {
    Deno.test(`process on ${runtime.name}: ${name}`, { ignore }, () => check(runtime));
  }
}

eachRuntime(
  "1 MB piped through a child process comes back unchanged, and the parent receives its exit code",
  async (runtime) => {
    const child = startChild(runtime, ["echo"]);
    const sent = new Uint8Array(1_000_000).map((_, index) => index * 31);
    const writer = child.stdin.getWriter();
    const writing = writer.write(sent).then(() => writer.close());
    const { code, bytes } = await decodeOutput(child);
    await writing;
    assert.equal(code, 7);
    assert.deepEqual(bytes, sent);
  },
);

eachRuntime(
  "a child process reads the arguments and environment it was given, and detects that its pipes are not terminals",
  async (runtime) => {
    const child = startChild(runtime, ["describe", "--flag=ä", ""], { SLUICE_TEST: "value" });
    await child.stdin.close();
    const { stdout, stderr } = await decodeOutput(child);
    const { args, pid, terminals, variables, made, memory, cpu, columns } = JSON.parse(stdout || stderr);
    assert.deepEqual(args, ["describe", "--flag=ä", ""]);
    assert.equal(pid, child.pid);
    assert.deepEqual(terminals, [false, false, false]);
    assert.equal(columns, null);
    assert.deepEqual(variables, ["value", null, "value"]);
    assert.equal(made.empty, true);
    assert.match(made.name, /sluice-child-/);
    assert(memory.residentBytes > 1e6 && memory.residentBytes < 1e9);
    for (const part of ["heapUsedBytes", "heapTotalBytes", "externalBytes"]) assert(memory[part] >= 0, part);
    assert(cpu.userMs > 0 && cpu.userMs < 60_000 && cpu.systemMs >= 0);
  },
);

for (const { name, command } of runtimes) {
  requires(debianPackage("python3")).test(
    `process on ${name}: a terminal without a size has an unknown width`,
    async () => {
      const inTerminal = ["python3", "-c", "import pty, sys; pty.spawn(sys.argv[1:])"] as const;
      const child = startChild({ name, command: [...inTerminal, ...command] }, ["describe"]);
      await child.stdin.close();
      const { terminals, columns } = JSON.parse(/\{.*\}/.exec((await decodeOutput(child)).stdout)![0]);
      assert.deepEqual([terminals[1], columns], [true, null]);
    },
  );
}

Deno.test("process on bun: with nohup, the process outlives its terminal", async () => {
  const { command } = runtimes.find(({ name }) => name === "bun")!;
  const child = startChild({ name: "nohup", command: ["nohup", ...command] }, ["describe"]);
  await child.stdin.close();
  const { stdout, stderr } = await decodeOutput(child);
  assert.equal(JSON.parse(stdout || stderr).outlivesTerminal, true);
});

eachRuntime("a closed stdout pipe is reported as a broken pipe, not a crash", async (runtime) => {
  const child = startChild(runtime, ["flood"]);
  await child.stdin.close();
  const reader = child.stdout.getReader();
  assert.equal((await reader.read()).value?.[0], 120);
  await reader.cancel();
  const stderr = textOf(new Uint8Array(await new Response(child.stderr).arrayBuffer()));
  assert.deepEqual([stderr, (await child.status).code], ["broken pipe", 5]);
});

eachRuntime(
  "a failed read of stdin and a failed write to stdout each throw DiskError",
  async ({ name, command }) => {
    const redirected = ["sh", "-c", 'exec "$0" "$@" </ >/dev/full', ...command] as const;
    const child = startChild({ name, command: redirected }, ["failures"]);
    await child.stdin.close();
    const { stderr } = await decodeOutput(child);
    assert.match(stderr, /^DiskError: read standard input: .+\nDiskError: write the output: .+\n$/);
  },
  { ignore: Deno.build.os !== "linux" },
);

eachRuntime(
  "files as standard streams are read from their position, and written completely or with an error",
  async ({ name, command }) => {
    const folder = await Deno.makeTempDir();
    const inShell = async (script: string, mode: string) => {
      const child = startChild({ name, command: ["sh", "-c", `cd ${folder}; ${script}`, "sh", ...command] }, [
        mode,
      ]);
      await child.stdin.close();
      return await decodeOutput(child);
    };
    await Deno.writeTextFile(`${folder}/in`, "header\nrest\n");
    assert.equal((await inShell('{ read -r first; "$@"; cat; } <in', "echo")).stdout, "rest\n");
    assert.match((await inShell('"$@" 0>/dev/null', "failures")).stderr, /^DiskError: read standard input/);
    // The limit makes one write partial, as a full disk does.
    const { code, stderr } = await inShell(`trap "" XFSZ; ulimit -f 2000; "$@" >out`, "count");
    assert.notEqual(code, 0, stderr);
    await Deno.remove(folder, { recursive: true });
  },
  { ignore: Deno.build.os !== "linux" },
);

eachRuntime("a signal handler is called once for each signal", async (runtime) => {
  const child = startChild(runtime, ["signal"]);
  const reader = child.stdout.getReader();
  for (const word of ["ready\n", "once\n"]) {
    assert.equal(textOf((await reader.read()).value!), word);
    child.kill("SIGTERM");
  }
  assert.equal((await child.status).code, 3);
  await Promise.all([reader.cancel(), child.stdin.close(), child.stderr.cancel()]);
});

for (const way of ["throw", "reject"]) {
  eachRuntime(
    `an uncaught error in a process invokes the registered error handler (${way})`,
    async (runtime) => {
      const child = startChild(runtime, ["uncaught", way]);
      await child.stdin.close();
      const { code, stderr } = await decodeOutput(child);
      assert.equal(code, 4, stderr);
    },
  );
}

eachRuntime(
  "a process spawns its own executable, exchanges messages with the child and kills it",
  async (runtime) => {
    const child = startChild(runtime, ["again"]);
    await child.stdin.close();
    const { stdout, stderr } = await decodeOutput(child);
    const { copied, codes } = JSON.parse(stdout || stderr);
    assert(copied.length > 0 && "again: through".startsWith(copied), copied);
    assert.deepEqual(codes, [9, 137]);
  },
);

eachRuntime(
  "a process can spawn its own executable after an upgrade has replaced the file",
  async ({ name, command }) => {
    const [program, ...rest] = command;
    const find = await new Deno.Command("sh", { args: ["-c", 'command -v "$0"', program] }).output();
    const folder = await Deno.makeTempDir();
    const installed = `${folder}/program`;
    await Deno.copyFile(textOf(find.stdout).trim(), installed);
    const child = startChild({ name, command: [installed, ...rest] }, ["again-later"]);
    const reader = child.stdout.getReader();
    assert.equal(textOf((await reader.read()).value!), "ready");
    await Deno.copyFile(installed, `${folder}/next`);
    await Deno.rename(`${folder}/next`, installed);
    await child.stdin.close();
    const { value } = await reader.read();
    assert.match(textOf(value!), /"codes":\[9,137\]/);
    await Promise.all([child.status, reader.cancel(), child.stderr.cancel()]);
    await Deno.remove(folder, { recursive: true });
  },
);

/** Runs a command with an output of some kind, and reads that output only after the command has got SIGUSR2. */
const STALLED_READER = `
import os, signal, socket, subprocess, sys
kind, mode, *command = sys.argv[1:]
mine, its = os.pipe() if kind == "pipe" else [end.detach() for end in socket.socketpair()]
os.set_blocking(its, mode == "blocking")
child = subprocess.Popen(command, stdout=its, stderr=subprocess.PIPE)
os.close(its)
sys.stdout.buffer.write(os.read(mine, 1))
child.send_signal(signal.SIGUSR2)
assert child.stderr.readline() == b"signalled\\n"
while part := os.read(mine, 65536): sys.stdout.buffer.write(part)
sys.exit(child.wait())
`;

/** Sends SIGTERM to a command that waits for a terminal or a named pipe, and prints its exit code as a shell does. */
const STUCK = `
import os, pty, subprocess, sys, tempfile, time
kind, *command = sys.argv[1:]
mine, its = pty.openpty()
with tempfile.TemporaryDirectory() as folder:
    if kind == "named pipe":
        os.mkfifo(folder + "/pipe")
        os.open(folder + "/pipe", os.O_RDWR)
        command.append(folder + "/pipe")
    child = subprocess.Popen(command, stdout=its)
    os.read(mine, 1)
    time.sleep(0.3)
    child.terminate()
    try: code = child.wait(20)
    finally: child.kill()
print(code if code >= 0 else 128 - code)
`;

for (const { name, command } of runtimes) {
  for (const kind of ["terminal", "named pipe"]) {
    requires(debianPackage("python3")).test(
      `process on ${name}: a stalled ${kind} delays neither a signal nor the exit`,
      async () => {
        const child = startChild({ name, command: ["python3", "-c", STUCK, kind, ...command] }, ["stuck"]);
        await child.stdin.close();
        const { stdout, stderr } = await decodeOutput(child);
        assert.equal(stdout, "130\n", stderr);
      },
    );
  }

  requires(debianPackage("util-linux", ["prlimit"])).test(
    `process on ${name}: a child that cannot start without descriptors does not end its parent`,
    async () => {
      const child = startChild({ name, command: ["prlimit", "--nofile=200", ...command] }, [
        "again-exhausted",
      ]);
      await child.stdin.close();
      const { code, stdout, stderr } = await decodeOutput(child);
      assert.deepEqual([code, stdout], [0, "127"], stderr);
    },
  );

  for (const kind of ["pipe", "socket"]) {
    for (const mode of ["blocking", "non-blocking"]) {
      requires(debianPackage("python3")).test(
        `process on ${name}: a stalled reader of a ${mode} ${kind} delays no signal, and then gets every byte once`,
        async () => {
          const reader = ["timeout", "60", "python3", "-c", STALLED_READER, kind, mode] as const;
          const child = startChild({ name, command: [...reader, ...command] }, ["count"]);
          await child.stdin.close();
          const { code, stdout, stderr } = await decodeOutput(child);
          assert.equal(code, 0, stderr);
          assert(stdout === Array.from({ length: 500_000 }, (_, index) => `${index}\n`).join(""));
        },
      );
    }
  }

  requires(debianPackage("python3")).test(
    `process on ${name}: a pipe is blocking again for the next command of a script`,
    async () => {
      const script = '{ "$@"; python3 -c "import os; print(os.get_blocking(1))"; } | cat';
      const child = startChild({ name, command: ["sh", "-c", script, "sh", ...command] }, ["describe"]);
      await child.stdin.close();
      assert.match((await decodeOutput(child)).stdout, /\}True\n$/);
    },
  );

  requires(debianPackage("util-linux", ["prlimit"])).test(
    `process on ${name}: connecting and accepting fail without descriptors, and work again afterwards`,
    async () => {
      const child = startChild({ name, command: ["prlimit", "--nofile=200", ...command] }, ["exhaust"]);
      await child.stdin.close();
      const { code, stdout, stderr } = await decodeOutput(child);
      assert.deepEqual([code, stdout], [0, "NetworkError, then 204"], stderr);
    },
  );
}

eachRuntime(
  "a child process gets only the given variables if its environment is cleared",
  async (runtime) => {
    const child = startChild(runtime, ["again-cleared"], { SLUICE_TEST: "inherited" });
    await child.stdin.close();
    assert.equal((await decodeOutput(child)).stdout, "undefined: x");
  },
);

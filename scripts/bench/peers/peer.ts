/** What is compared: a broker that can be started on a directory, measured from outside, and ended. */

/** A product under test. */
export interface Peer {
  readonly name: string;
  /** What and which version, for the report. */
  readonly version: string;
  /** Makes what must be there before the first start (Kafka's formatting); not part of any figure. */
  prepare(directory: string, options?: StartOptions): Promise<void>;
  /** Starts it on a prepared directory. Resolves at once, whether it serves yet or not. */
  spawn(directory: string, options?: StartOptions): PeerProcess;
  /** Prepares and spawns a cluster of three, each on a directory below `directory`. */
  spawnThree(directory: string, configs?: StartOptions["configs"]): Promise<readonly PeerProcess[]>;
}

/** How a peer is started. */
export interface StartOptions {
  /** A free one unless set. */
  readonly port?: number;
  /** Another listener, with TLS. */
  readonly tls?: TlsListener;
  /** Where Sluice serves HTTP; nowhere unless set. */
  readonly httpPort?: number;
  /** Whether Sluice acknowledges without a sync, as Kafka does. The nodes of a cluster of three always do. */
  readonly isUnsynced?: boolean;
  /** Further broker configs, for Sluice and Kafka. */
  readonly configs?: Readonly<Record<string, string>>;
}

/** Where a broker speaks TLS, and what it shows. */
export interface TlsListener {
  readonly port: number;
  /** A PEM file with a key, its certificate and that of the authority. */
  readonly identity: string;
}

/** The configs of a broker with that listener, by Kafka's names; others are to be added to them. */
export function tlsConfigs({ port, identity }: TlsListener, listeners: string): Record<string, string> {
  const all = `${listeners},SECURE://127.0.0.1:${port}`;
  return {
    "listeners": all,
    "advertised.listeners": all,
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SSL",
    "inter.broker.listener.name": "PLAINTEXT",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": identity,
  };
}

/** A running broker. */
export interface PeerProcess {
  readonly port: number;
  readonly pid: number;
  /** Ends it the clean way; as a crash does once `timeoutMs` have passed, 30 s unless set. */
  stop(timeoutMs?: number): Promise<void>;
  /** Ends it as a crash of the process does. */
  kill(): Promise<void>;
  /** Starts it as before, after it has ended. */
  startAgain(): PeerProcess;
}

const children = new Set<Deno.ChildProcess>();

function endAll(): void {
  for (const child of children) endQuietly(child, "SIGKILL");
}

globalThis.addEventListener("unload", endAll);
for (const signal of ["SIGTERM", "SIGINT"] as const) {
  Deno.addSignalListener(signal, () => {
    endAll();
    Deno.exit(130);
  });
}

/** Ends a child process when this program ends, whatever ends it. */
export function endWithUs(child: Deno.ChildProcess): void {
  children.add(child);
  void child.status.then(() => children.delete(child));
}

function endQuietly(child: Deno.ChildProcess, signal: Deno.Signal): void {
  try {
    child.kill(signal);
  } catch {
    // It has ended by itself.
  }
}

/** Starts a broker whose output goes to `logFile`, and which does not outlive this program. */
export function spawnPeer(
  words: readonly string[],
  { port, logFile }: { readonly port: number; readonly logFile: string },
): PeerProcess {
  const quoted = words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(" ");
  const child = new Deno.Command("/bin/sh", {
    args: ["-c", `exec ${quoted} >> '${logFile}' 2>&1`],
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  endWithUs(child);
  const end = async (signal: Deno.Signal, timeoutMs = 30_000) => {
    endQuietly(child, signal);
    const timer = setTimeout(() => endQuietly(child, "SIGKILL"), timeoutMs);
    await child.status;
    clearTimeout(timer);
  };
  return {
    port,
    pid: child.pid,
    stop: (timeoutMs) => end("SIGTERM", timeoutMs),
    kill: () => end("SIGKILL"),
    startAgain: () => spawnPeer(words, { port, logFile }),
  };
}

/** The interface to the operating system process. The command line needs it, but a node does not. */

/** Thrown when the reader of an output stream has closed the pipe, as in `sluice consume ... | head`. */
export class BrokenPipeError extends Error {
  override readonly name = "BrokenPipeError";
}

/** An input stream. A failed read rejects with `DiskError`, for example if the input is a directory. */
export interface InputStream {
  readonly isTerminal: boolean;
  /** Reads at least one byte into `target`; returns how many, or 0 at the end. */
  read(target: Uint8Array): Promise<number>;
  /**
   * Turns raw mode on or off. In raw mode the terminal delivers each key at once and does not echo it, as for a
   * password. Absent without a terminal.
   */
  setRaw?(isRaw: boolean): void;
  /**
   * Whether the stream is a terminal that has been closed. Use it to distinguish a closed terminal from Ctrl-D: both
   * end the input, and SIGHUP arrives only later.
   */
  isLost(): boolean;
}

/** An output stream. */
export interface OutputStream {
  readonly isTerminal: boolean;
  /** Returns the current width of the terminal in characters; null if the stream is not a terminal or has no size. */
  columns(): number | null;
  /**
   * Writes all of `bytes`, in call order. Rejects with {@link BrokenPipeError} if the reader has closed the pipe.
   * Rejects with `DiskError` if the write fails, for example on a full disk.
   */
  write(bytes: Uint8Array): Promise<void>;
  /** Writes all of `bytes` synchronously, for the last message of a process; failures are ignored. */
  writeNow(bytes: Uint8Array): void;
}

/** Signals that a process may handle. */
export type Signal = "SIGINT" | "SIGTERM" | "SIGHUP" | "SIGUSR2" | "SIGCONT";

/** The current memory use of the process, in bytes. */
export interface MemoryUse {
  /** The total physical memory that the process uses (resident set size). */
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  /** Buffers outside the heap. */
  readonly externalBytes: number;
}

/** The CPU time of the process since its start. */
export interface CpuUse {
  readonly userMs: number;
  readonly systemMs: number;
}

/** Signals for child processes: terminate, kill, pause, continue. */
export type ChildSignal = "SIGTERM" | "SIGKILL" | "SIGSTOP" | "SIGCONT";

/** A child process. */
export interface ChildProcess {
  readonly pid: number;
  /** The child's output. The caller must read it, because a full pipe blocks the child. */
  readonly stdout: Pick<InputStream, "read">;
  readonly stderr: Pick<InputStream, "read">;
  /** Resolves with the child's exit code, or with 128 plus the signal number if a signal ended the child. */
  readonly ended: Promise<number>;
  /**
   * Writes to the child's standard input. Errors are ignored, because {@link ended} reports when the child has exited.
   */
  write(bytes: Uint8Array): Promise<void>;
  /** Sends a signal to the child; does nothing if the child has exited. Throws for SIGSTOP and SIGCONT on Windows. */
  signal(signal: ChildSignal): void;
}

export interface ChildOptions {
  /** Kills the child's own children when the child ends. This works only on systems with process groups. */
  readonly isGroup?: boolean;
  /** The child writes to the standard output of this process, and its `stdout` is empty. */
  readonly inheritsStdout?: boolean;
  /** The child gets only the given variables, and none of this process. */
  readonly clearsEnvironment?: boolean;
  /** The child appends both its outputs to this file, has no input, and outlives this process and its terminal. */
  readonly outputFile?: string;
}

export interface Process {
  /** The command-line arguments after the program's name. */
  readonly args: readonly string[];
  readonly pid: number;
  /** The runtime and the system, such as `Bun 1.4.5 on linux-x64`. */
  readonly runtime: string;
  readonly stdin: InputStream;
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  /** Returns the value of an environment variable; undefined if it is not set. */
  env(name: string): string | undefined;
  /** Returns all environment variables. */
  environment(): Readonly<Record<string, string>>;
  /** Notifies the service manager, such as systemd, that the node is ready; does nothing without one. */
  tellReady(): void;
  /** Exits the process at once. Pending writes may be lost. */
  exit(code: number): never;
  /** Whether the process continues when its terminal is closed, as after nohup(1). */
  readonly outlivesTerminal: boolean;
  /**
   * Handles `signal` with `handler` instead of the system's default action. Returns a function that removes the
   * handler.
   */
  onSignal(signal: Signal, handler: () => void): () => void;
  /** Calls `handler` for uncaught errors, instead of ending the process. */
  onUncaught(handler: (error: unknown) => void): void;
  /**
   * Starts this program as a child process, with other arguments and additional environment variables. The child's
   * standard input closes when this process ends.
   */
  startAgain(
    args: readonly string[],
    environment: Readonly<Record<string, string>>,
    options?: ChildOptions,
  ): ChildProcess;
  /** The number of the user that runs this process; undefined on Windows. */
  userId?(): number | undefined;
  /** How many CPU cores this process may use, within the quota of its container or service. */
  processors(): number;
  /** Shows a long text in the user's pager. Resolves with false, and shows nothing, if there is no pager. */
  showInPager(text: string): Promise<boolean>;
  /** Returns the host name that other machines most likely use for this machine. */
  hostName(): string;
  /** Resolves `path` against the working directory and returns the absolute path. */
  absolutePath(path: string): string;
  /** Only on Windows: returns a path with "/" in the place of each backslash. */
  withSlashes?(path: string): string;
  /** Writes a small file that only its owner may read. Creates missing parent directories. */
  writeOwnFile(path: string, content: string): void;
  /** Makes a new, empty directory for temporary files and returns its path. */
  makeTemporaryDirectory(prefix: string): string;
  memory(): MemoryUse;
  cpu(): CpuUse;
  /** Keeps the code of the executable from being evicted, where the system allows that. Never rejects. */
  keepCodeResident?(): Promise<void>;
  /** Multiplies the number of calls after which a function is compiled to machine code, where the runtime can. */
  delayCompilation?(factor: number): void;
}

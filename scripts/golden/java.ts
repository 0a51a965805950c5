// Compiles the capture programs against the Kafka jars that Maven resolves, and runs their main classes.

import { fileURLToPath } from "node:url";
import { mavenClassPath, smallJvm } from "../testing/java.ts";

const here = fileURLToPath(new URL(".", import.meta.url));

/** The Kafka class path and the directory our own classes are compiled into. */
export interface JavaTools {
  readonly classPath: string;
  /** Scratch directory that lives as long as the capture run. */
  readonly workDir: string;
}

/** Runs a command with inherited stderr and returns its stdout; fails with the command's name. */
export async function run(command: string, args: string[], cwd?: string): Promise<string> {
  const child = new Deno.Command(command, {
    args,
    stdin: "null",
    stdout: "piped",
    stderr: "inherit",
    ...(cwd === undefined ? {} : { cwd }),
  });
  const output = await child.output();
  const text = new TextDecoder().decode(output.stdout);
  if (!output.success) throw new Error(`${command} ${args[0] ?? ""} failed (${output.code})\n${text}`);
  return text;
}

/** Resolves Kafka's jars through Maven, as a class path. */
async function kafkaJars(): Promise<string> {
  const jars = await mavenClassPath(`${here}pom.xml`);
  if (jars === null) throw new Error("failed to resolve Kafka's jars; expected a JDK and Maven");
  return jars;
}

/** Compiles every program below `java/` against Kafka's jars. */
export async function prepareJava(workDir: string): Promise<JavaTools> {
  const jars = await kafkaJars();
  const classes = `${workDir}/classes`;
  await Deno.mkdir(classes, { recursive: true });
  const sources: string[] = [];
  for await (const entry of Deno.readDir(`${here}java`)) {
    if (entry.name.endsWith(".java")) sources.push(`${here}java/${entry.name}`);
  }
  await run("javac", ["-nowarn", "-d", classes, "-cp", jars, ...sources.sort()]);
  return { classPath: `${classes}:${jars}`, workDir };
}

/** Runs one main class to its end and returns what it printed. */
export function runMain(tools: JavaTools, mainClass: string, args: string[]): Promise<string> {
  return run("java", [...smallJvm(tools.classPath, 512), mainClass, ...args]);
}

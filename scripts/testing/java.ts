/**
 * Java for tests and benchmarks. Maven and the compiler each take seconds of processor time, and many test files need
 * them, so their results are cached in `node_modules/.cache/java`.
 */

import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { basename } from "node:path";
import { root, runProgram } from "../checks/check.ts";

const CACHE = `${root}node_modules/.cache/java`;

/** Returns the path of a cache entry. `make` writes a missing one; other processes may do that at the same time. */
export async function cached(key: string, make: (path: string) => Promise<boolean>): Promise<string | null> {
  const path = `${CACHE}/${createHash("sha256").update(key).digest("hex").slice(0, 16)}`;
  if (existsSync(path)) return path;
  mkdirSync(CACHE, { recursive: true });
  const draft = `${path}.${randomUUID()}`;
  try {
    if (await make(draft)) renameSync(draft, path);
  } catch (error) {
    if (!existsSync(path)) throw error;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return existsSync(path) ? path : null;
}

/** Returns the class path of a pom's dependencies. Null without Maven, or if Maven cannot resolve them. */
export async function mavenClassPath(pom: string): Promise<string | null> {
  const file = await cached(readFileSync(pom, "utf8"), async (path) => {
    if (!isInstalled("javac") || !isInstalled("mvn")) return false;
    // Maven processes that download the same file into one repository can fail.
    using lock = await Deno.open(`${CACHE}/maven.lock`, { create: true, write: true });
    await lock.lock(true);
    const words = ["-q", "-B", "-f", pom, "dependency:build-classpath", `-Dmdep.outputFile=${path}`];
    return (await runProgram("mvn", ["-o", ...words])).success || (await runProgram("mvn", words)).success;
  });
  if (file === null) return null;
  const classPath = readFileSync(file, "utf8").trim();
  if (classPath.split(":").every((jar) => existsSync(jar))) return classPath;
  // Maven's repository was cleaned since.
  rmSync(file, { force: true });
  return await mavenClassPath(pom);
}

const isInstalled = (program: string) =>
  (Deno.env.get("PATH") ?? "").split(":").some((folder) => existsSync(`${folder}/${program}`));

/** Returns the arguments of a small JVM that starts fast. */
export function smallJvm(classPath: string, heapMb = 256): string[] {
  const flags = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"];
  // Verifying Kafka's classes takes a fifth of a tool's time.
  const unverified = ["-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"];
  // Kafka's codecs load native libraries, and some of its dependencies use Unsafe. The JVM would warn about both.
  const allowed = ["--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"];
  return [`-Xmx${heapMb}m`, ...flags, ...unverified, ...allowed, "-cp", classPath];
}

/** Compiles a source file, and returns the class path with its classes. */
export async function compileJava(source: string, classPath: string): Promise<string> {
  const classes = await cached(readFileSync(source, "utf8") + classPath, async (path) => {
    const words = [
      "-J-XX:TieredStopAtLevel=1",
      "-nowarn",
      "-proc:none",
      "-cp",
      classPath,
      "-d",
      path,
      source,
    ];
    const { success, output } = await runProgram("javac", words);
    if (!success) throw new Error(`failed to compile ${source}:\n${output}`);
    return true;
  });
  return `${classes}:${classPath}`;
}

/** Returns the arguments with which `java` runs the program in a source file. */
export async function javaProgram(source: string, classPath: string, heapMb?: number): Promise<string[]> {
  return [...smallJvm(await compileJava(source, classPath), heapMb), basename(source, ".java")];
}

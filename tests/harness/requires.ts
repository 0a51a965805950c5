/**
 * Declares what a test needs besides Node.js: `requires(KCAT).test(name, fn)`. If a requirement is missing, the test is
 * skipped locally and fails on CI. The common requirements are in requirements.ts.
 */

/** A program, library or privilege that a test needs. */
export interface Requirement {
  readonly name: string;
  /** How to get it, such as `apt-get install kcat`. */
  readonly remedy: string;
  /** A privilege cannot be installed, and hosted CI machines lack some, so its tests are skipped on CI too. */
  readonly isPrivilege?: boolean;
  isMet(): boolean;
}

type Body = Deno.TestDefinition["fn"];
type Options = Omit<Deno.TestDefinition, "name" | "fn">;
type TestArguments = [Deno.TestDefinition] | [string, Body] | [string, Options, Body];

interface GuardedTests {
  /** Declares a test, like `Deno.test`. */
  test(...args: TestArguments): void;
  /** Runs a step of a test, like `context.step`. */
  step(context: Deno.TestContext, name: string, fn: Body): Promise<boolean>;
  /** Whether an additional participant of a test can run. If not, reports that locally and throws on CI. */
  areAvailable(): boolean;
}

function definitionOf(args: TestArguments): Deno.TestDefinition {
  if (args.length === 1) return args[0];
  return args.length === 2 ? { name: args[0], fn: args[1] } : { ...args[1], name: args[0], fn: args[2] };
}

/** Returns the note that names missing requirements in the output of tests. */
export function missingNote(missing: readonly Requirement[]): string {
  return missing.map(({ name, remedy }) => `[requires ${name}: ${remedy}]`).join(" ");
}

/** Returns the requirements that the notes in some output name, each with its remedy. */
export function missingIn(output: string): string[] {
  return [...new Set(output.match(/(?<=\[requires )[^\]\n]+: [^\]\n]+(?=\])/g))];
}

/** Whether missing requirements are a failure rather than a reason to skip. */
function isFailure(missing: readonly Requirement[]): boolean {
  return Boolean(Deno.env.get("CI")) && missing.some(({ isPrivilege }) => isPrivilege !== true);
}

/** Returns the functions that declare tests and steps with these requirements. */
export function requires(...requirements: readonly Requirement[]): GuardedTests {
  const findMissing = () => [...new Set(requirements)].filter((requirement) => !requirement.isMet());
  const fail = (): never => {
    throw new Error(`a requirement is missing on CI ${missingNote(findMissing())}`);
  };
  const guarded = (definition: Deno.TestDefinition): Deno.TestDefinition => {
    const missing = definition.ignore === true ? [] : findMissing();
    if (missing.length === 0) return definition;
    return { name: `${definition.name} ${missingNote(missing)}`, ignore: !isFailure(missing), fn: fail };
  };
  return {
    test: (...args) => Deno.test(guarded(definitionOf(args))),
    step: (context, name, fn) => context.step(guarded({ name, fn })),
    areAvailable() {
      const missing = findMissing();
      if (isFailure(missing)) fail();
      if (missing.length > 0) console.log(`skipped a part of this test ${missingNote(missing)}`);
      return missing.length === 0;
    },
  };
}

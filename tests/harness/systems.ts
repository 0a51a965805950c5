/** Declares the tests that cannot apply to every operating system. Elsewhere they are skipped by name, and counted. */

function testOn(systems: string, applies: boolean) {
  return (name: string, fn: Deno.TestDefinition["fn"]): void =>
    Deno.test({ name: applies ? name : `${name} [only on ${systems}]`, ignore: !applies, fn });
}

export const unixTest = testOn("Linux and macOS", Deno.build.os !== "windows");
export const linuxTest = testOn("Linux", Deno.build.os === "linux");

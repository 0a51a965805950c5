/** What a program here is told on its command line. */

/** The word behind `--name`. */
export function option(name: string): string | undefined {
  const at = Deno.args.indexOf(`--${name}`);
  return at < 0 ? undefined : Deno.args[at + 1];
}

/** The number behind `--name`. */
export function numberOption(name: string, fallback: number): number {
  return Number(option(name) ?? fallback);
}

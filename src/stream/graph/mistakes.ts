/**
 * Collects the warnings about calls of operators until a program takes them. Windows and stores may be made before
 * their program is declared. The warnings are in a global variable for the same reason as the current program.
 */

const place = Symbol.for("sluice.stream.mistakes");
const shared = globalThis as { [place]?: Set<string> };

export function noteMistake(warning: string): void {
  (shared[place] ??= new Set()).add(warning);
}

export function takeMistakes(): string[] {
  const warnings = [...shared[place] ?? []];
  delete shared[place];
  return warnings;
}

/** Name patterns in which `*` matches any text. */

/** Matches without backtracking, so a pattern from a client cannot be slow. */
export function matchesWildcard(pattern: string, name: string): boolean {
  const [prefix = "", ...parts] = pattern.split("*");
  const suffix = parts.pop();
  if (suffix === undefined) return name === prefix;
  let end = prefix.length;
  for (const part of parts) {
    const found = name.indexOf(part, end);
    if (found < 0) return false;
    end = found + part.length;
  }
  return name.startsWith(prefix) && name.endsWith(suffix) && end <= name.length - suffix.length;
}

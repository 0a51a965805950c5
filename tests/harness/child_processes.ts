/** Finds child processes on Linux, such as the brokers of a machine with `--cores`. */

/** The processes that a process has started, in the order of their start. */
export function childrenOf(pid: number): number[] {
  return [...Deno.readDirSync("/proc")].map(({ name }) => Number(name)).filter((id) => {
    try {
      const stat = Deno.readTextFileSync(`/proc/${id}/stat`);
      return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1]) === pid;
    } catch {
      return false;
    }
  }).sort((one, other) => one - other);
}

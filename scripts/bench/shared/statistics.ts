/** What many measured values say. */

/** The value at a place among the sorted ones, from 0 for the least to 1 for the greatest; NaN without any. */
export function quantile(values: readonly number[], place: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * place))] ?? NaN;
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5);
}

/** The median, with the least and the greatest value: `1.20 (1.10 to 1.35)`. */
export function spread(values: readonly number[]): string {
  const [least, middle, greatest] = [0, 0.5, 1].map((place) => quantile(values, place).toFixed(2));
  return `${middle} (${least} to ${greatest})`;
}

import type { Extent } from "./disk";

export const lengthOf = (extents: readonly Extent[]): number =>
  extents.reduce((sum, [, length]) => sum + length, 0);

/** Sorted, and joined where no more than `gap` bytes are between two. */
export function merged(extents: readonly Extent[], gap = 0): Extent[] {
  const result: [number, number][] = [];
  for (const [offset, length] of extents.toSorted(([a], [b]) => a - b)) {
    const last = result.at(-1);
    if (length === 0) continue;
    if (last && offset <= last[0] + last[1] + gap)
      last[1] = Math.max(last[1], offset + length - last[0]);
    else result.push([offset, length]);
  }
  return result;
}

/** Their parts from `start` up to `end`. */
export const within = (extents: readonly Extent[], start: number, end: number): Extent[] =>
  extents.flatMap(([offset, length]): Extent[] => {
    const [first, last] = [Math.max(offset, start), Math.min(offset + length, end)];
    return first < last ? [[first, last - first]] : [];
  });

/** The parts of `extents` outside of `others`. Both are merged. */
export function without(extents: readonly Extent[], others: readonly Extent[]): Extent[] {
  const result: Extent[] = [];
  let next = 0;
  for (const [offset, length] of extents) {
    let position = offset;
    const end = offset + length;
    for (; next < others.length && others[next]![0] < end; next++) {
      const [start, size] = others[next]!;
      if (start > position) result.push([position, start - position]);
      position = Math.max(position, start + size);
      // It reaches into the next extent.
      if (position > end) break;
    }
    if (position < end) result.push([position, end - position]);
  }
  return result;
}

/** Groups of at most `bytes` and `count` extents. No extent crosses a multiple of `bytes`. */
export function* batches(
  extents: readonly Extent[],
  bytes: number,
  count: number,
): Generator<Extent[]> {
  let [batch, size] = [[] as Extent[], 0];
  for (const [start, length] of extents)
    for (let offset = start; offset < start + length;) {
      const piece = Math.min(bytes - (offset % bytes), start + length - offset);
      if (size + piece > bytes || batch.length === count) {
        yield batch;
        [batch, size] = [[], 0];
      }
      batch.push([offset, piece]);
      size += piece;
      offset += piece;
    }
  if (size > 0) yield batch;
}

import { boundsOf, contains, grow, overlaps, type Point, type Rect, type Size } from './geometry.ts';

/** A connected graph without names, so that graphs of the same shape can share their arrangement. */
export interface Shape {
  /**
   * The linear arrangement puts no item left of one with a lower rank, unless an edge demands it. Ranks start at 0 and
   * have no gaps. The layout engine follows the edges alone, and puts the `first` items into its first column.
   */
  items: (Size & { rank: number; first: boolean })[];
  /** The ends of an edge are indexes of different items. `label` is the width of its label, or 0. */
  edges: { from: number; to: number; label: number }[];
}

/** The positions of a shape's items and the routes of its edges. An edge without a route is drawn directly. */
export interface Arrangement extends Size {
  positions: Point[];
  routes: (Route | undefined)[];
}

export interface Route {
  points: Point[];
  /** The centre of the label. */
  label?: Point;
  direction: Direction;
}

/** The direction in which the edges of an arrangement lead. */
export type Direction = 'RIGHT' | 'DOWN';

export const COLUMN_GAP = 56;
export const ROW_GAP = 16;
/** The ratio of width to height that packing and wrapping aim at. */
const ASPECT = 1.8;
/** An arrangement that is longer than this is wrapped. */
const MAX_LENGTH = 6000;

/**
 * Arranges a shape in columns, in linear time. Each subtree of a depth-first search gets rows of its own, so items
 * never overlap, but edges may cross. It serves until the layout engine has answered, and for shapes too large for it.
 */
export function arrange({ items, edges }: Shape): Arrangement {
  const targets = items.map((): number[] => []);
  for (const { from, to } of edges) targets[from]!.push(to);
  const { order, tops } = stack(items, targets);

  const columns = items.map(({ rank }) => rank);
  const done = new Set<number>();
  for (const at of order.reverse()) {
    done.add(at);
    // In this order, only the edges that close a cycle lead to an earlier item.
    for (const to of targets[at]!) if (!done.has(to)) columns[to] = Math.max(columns[to]!, columns[at]! + 1);
  }
  const widths: number[] = [];
  const labels: number[] = [];
  columns.forEach((column, i) => (widths[column] = Math.max(widths[column] ?? 0, items[i]!.width)));
  for (const { from, to, label } of edges) {
    const column = Math.min(columns[from]!, columns[to]!);
    if (label) labels[column] = Math.max(labels[column] ?? 0, label + COLUMN_GAP);
  }
  const lefts: number[] = [];
  widths.reduce((x, width, column) => (lefts[column] = x) + width + COLUMN_GAP + (labels[column] ?? 0), 0);

  const positions = items.map((item, i) => ({ ...item, x: lefts[columns[i]!]!, y: tops[i]! }));
  const { width, height } = boundsOf(positions);
  const area = items.reduce((sum, item) => sum + (item.width + 2 * COLUMN_GAP) * (item.height + 2 * ROW_GAP), 0);
  if (Math.min(width, height) > MAX_LENGTH && width * height > 10 * area)
    compact(
      order.map((i) => positions[i]!),
      area,
    );
  else if (height > MAX_LENGTH && height > width)
    wrap(positions, 'y', 'x', Math.sqrt((width * height) / ASPECT), width);
  else if (width > MAX_LENGTH) wrap(positions, 'x', 'y', Math.sqrt(width * height * ASPECT), height);
  const bounds = boundsOf([{ x: 0, y: 0 }, ...positions]);
  return { width: bounds.width, height: bounds.height, positions, routes: [] };
}

/** Stacks the leaves of a depth-first search, and centres each other item beside its subtree. `order` is postorder. */
function stack(items: Size[], targets: number[][]) {
  const order: number[] = [];
  const tops: number[] = [];
  const seen = new Set<number>();
  const used = new Set(targets.flat());
  const indexes = [...items.keys()];
  let bottom = 0;
  for (const root of [...indexes.filter((i) => !used.has(i)), ...indexes]) {
    if (seen.has(root)) continue;
    seen.add(root);
    // A chain can be longer than the call stack allows.
    for (const trail = [{ at: root, next: 0, top: bottom }]; trail.length;) {
      const step = trail.at(-1)!;
      const to = targets[step.at]![step.next++];
      if (to === undefined) {
        const height = items[step.at]!.height + ROW_GAP;
        bottom = Math.max(bottom, step.top + height);
        tops[step.at] = (step.top + bottom - height) / 2;
        order.push(trail.pop()!.at);
      } else if (!seen.has(to)) {
        seen.add(to);
        trail.push({ at: to, next: 0, top: bottom });
      }
    }
  }
  return { order, tops };
}

/** Fills columns of equal height, rank by rank. It suits a tangle, whose long paths would leave the plane almost empty. */
function compact(items: (Rect & { rank: number })[], area: number) {
  const limit = Math.sqrt(area / ASPECT);
  let [x, y, right, rank] = [0, 0, 0, 0];
  for (const item of items.sort((a, b) => a.rank - b.rank)) {
    if (y > limit || item.rank > rank) [x, y, rank] = [right + 2 * COLUMN_GAP, 0, item.rank];
    [item.x, item.y] = [x, y];
    [y, right] = [y + item.height + 2 * ROW_GAP, Math.max(right, x + item.width)];
  }
}

/** Cuts a long arrangement into strips of the given length, and lays them side by side. */
function wrap(positions: Point[], along: 'x' | 'y', across: 'x' | 'y', length: number, breadth: number) {
  for (const position of positions) {
    const strip = Math.floor(position[along] / length);
    position[along] -= strip * length;
    position[across] += strip * (breadth + 2 * COLUMN_GAP);
  }
}

/**
 * Returns positions for blocks in the empty corner at the bottom left of an arrangement, or nothing unless all fit
 * there. A few cards without links would otherwise take a row of their own.
 */
export function intoCorner({ items }: Shape, main: Arrangement, blocks: Size[], gap: number): Point[] | undefined {
  if (!main.routes.length) return undefined;
  const cards = items.map((item, i) => ({ ...item, ...main.positions[i]! }));
  const lines = main.routes.flatMap((r) => r?.points.slice(1).map((to, i) => boundsOf([r.points[i]!, to])) ?? []);
  const taken = [...cards, ...lines].map((rect) => grow(rect, gap));
  const area = { x: 0, y: 0, width: main.width, height: main.height };
  const isFree = (rect: Rect) => contains(area, rect) && !taken.some((other) => overlaps(rect, other));

  const positions: Point[] = [];
  let row = { x: 0, bottom: main.height, top: main.height };
  for (const { width, height } of blocks) {
    const next = () => ({ x: row.x, y: row.bottom - height, width, height });
    if (!isFree(next())) row = { x: 0, bottom: row.top - gap, top: row.top - gap };
    const rect = next();
    if (!isFree(rect)) return undefined;
    positions.push(rect);
    row = { x: rect.x + width + gap, bottom: row.bottom, top: Math.min(row.top, rect.y) };
  }
  return positions;
}

/** Packs blocks into rows in their given order, so that a new block moves the others as little as possible. */
export function pack(blocks: Size[], gap: number): Size & { positions: Point[] } {
  const area = blocks.reduce((sum, { width, height }) => sum + (width + gap) * (height + gap), 0);
  const widest = blocks.reduce((most, { width }) => Math.max(most, width), 0);
  const ideal = Math.sqrt(area * ASPECT);
  // Rows leave gaps, so the width that can be shown largest on a screen is found by trial.
  const trials = [1, 1.15, 1.3, 1.5, 1.75].map((factor) => rows(blocks, gap, Math.max(widest, ideal * factor)));
  const extent = ({ width, height }: Size) => Math.max(width, height * ASPECT);
  return trials.reduce((best, trial) => (extent(trial) < extent(best) ? trial : best));
}

function rows(blocks: Size[], gap: number, limit: number) {
  let [x, y, width, height] = [0, 0, 0, 0];
  const positions = blocks.map((block) => {
    if (x && x + block.width > limit) [x, y] = [0, height + gap];
    const position = { x, y };
    [width, height] = [Math.max(width, x + block.width), Math.max(height, y + block.height)];
    x += block.width + gap;
    return position;
  });
  return { width, height, positions };
}

import { ROW_GAP } from './arrange.ts';
import type { Link } from './box.ts';
import { boundsOf, centerOf, contains, grow, overlaps, type Point, type Rect } from './geometry.ts';
import { draw, type Layout, type PlacedBox, type PlacedLink } from './layout.ts';

/** A detour keeps this distance from cards. It is half of the narrowest gap between them, so every gap is open. */
const CLEARANCE = ROW_GAP / 2;
/** A bend costs as much as this length. */
const BEND = 60;
/** A detour may leave the rectangle between its ends by this much. */
const REACH = 240;
/** These limits on the boxes, and on the grid points of all searches, bound the time to a fraction of a second. */
const MAX_BOXES = 300;
const MAX_POINTS = 300_000;

/**
 * Leads the links that would pass behind a card through the gaps between the cards. The layout engine avoids the cards
 * of the shape that it arranges, but it does not route the links between frames, nor those of large shapes.
 */
export function withDetours(layout: Layout): Layout {
  return { ...layout, links: reroute(layout, layout.links, (link, cards) => Boolean(cardBehind(link, cards))) };
}

/** Draws further links through the gaps of a layout, without moving its boxes. */
export function routeAround(layout: Layout, links: Link[]): PlacedLink[] {
  const { boxes } = layout;
  const placed = links.filter(({ from, to }) => boxes.has(from) && boxes.has(to));
  const direct = placed.map((link) => draw(link, boxes.get(link.from)!, boxes.get(link.to)!));
  return reroute(layout, direct, () => true);
}

function reroute(
  { boxes }: Layout,
  links: PlacedLink[],
  needsDetour: (link: PlacedLink, cards: PlacedBox[]) => boolean,
): PlacedLink[] {
  if (boxes.size > MAX_BOXES) return links;
  const cards = [...boxes.values()].filter(({ isFrame }) => !isFrame);
  let budget = MAX_POINTS;
  return links.map((link) => {
    if (budget < 0 || link.from === link.to || !needsDetour(link, cards)) return link;
    const [from, to] = [boxes.get(link.from)!, boxes.get(link.to)!];
    // A link leaves and reaches the sides of its cards that face each other.
    const backward = to.x + to.width < from.x;
    const start = { x: backward ? from.x : from.x + from.width, y: centerOf(from).y };
    const end = { x: backward ? to.x + to.width : to.x, y: centerOf(to).y };
    const step = backward ? -CLEARANCE : CLEARANCE;
    const grid = new Grid({ ...start, x: start.x + step }, { ...end, x: end.x - step }, cards);
    const route = (budget -= grid.size) >= 0 && grid.search();
    return route ? redrawn(link, corners([start, ...route, end])) : link;
  });
}

/** Returns a card that a link passes behind, other than its ends. */
export function cardBehind(link: PlacedLink, cards: PlacedBox[]): PlacedBox | undefined {
  const area = grow(link.bounds, 40);
  const near = cards.filter((card) => card.key !== link.from && card.key !== link.to && overlaps(card, area));
  const samples = near.length ? samplesOf(link.path) : [];
  return near.find((card) => samples.some((point) => contains(card, point)));
}

/** Returns points along a path that consists of a move and cubic curves. */
function samplesOf(path: string): Point[] {
  const n = path.slice(1).split(/[ C]/).map(Number);
  const samples: Point[] = [];
  for (let i = 0; i + 7 < n.length; i += 6) {
    const steps = Math.ceil(Math.hypot(n[i + 6]! - n[i]!, n[i + 7]! - n[i + 1]!) / 6) + 1;
    for (let step = 0; step <= steps; step++) {
      const [t, u] = [step / steps, 1 - step / steps];
      const at = (j: number) => u ** 3 * n[j]! + 3 * u * t * (u * n[j + 2]! + t * n[j + 4]!) + t ** 3 * n[j + 6]!;
      samples.push({ x: at(i), y: at(i + 1) });
    }
  }
  return samples;
}

/** The lines along the sides of the cards near two points. A shortest route with right angles follows them. */
class Grid {
  private readonly xs: number[];
  private readonly ys: number[];
  private readonly obstacles: Rect[];

  constructor(
    private readonly start: Point,
    private readonly end: Point,
    cards: Rect[],
  ) {
    const area = grow(boundsOf([start, end]), REACH);
    this.obstacles = cards.map((card) => grow(card, CLEARANCE)).filter((card) => overlaps(card, area));
    const lines = (axis: 'x' | 'y', size: 'width' | 'height') => {
      const sides = this.obstacles.flatMap((o) => [o[axis], o[axis] + o[size]]);
      const inside = sides.filter((side) => side >= area[axis] && side <= area[axis] + area[size]);
      return [...new Set([start[axis], end[axis], ...inside])].sort((a, b) => a - b);
    };
    [this.xs, this.ys] = [lines('x', 'width'), lines('y', 'height')];
  }

  get size(): number {
    return this.xs.length * this.ys.length;
  }

  /** Returns the cheapest route by Dijkstra's algorithm. A state is a grid point and the axis on which it was reached. */
  search(): Point[] | undefined {
    const columns = this.xs.length;
    const indexOf = ({ x, y }: Point) => this.ys.indexOf(y) * columns + this.xs.indexOf(x);
    const pointOf = (at: number) => ({ x: this.xs[at % columns]!, y: this.ys[Math.floor(at / columns)]! });
    const [blocked, goal] = [this.blockedSteps(), indexOf(this.end)];
    const costs = new Float64Array(2 * this.size).fill(Infinity);
    const before = new Int32Array(2 * this.size).fill(-1);
    // The queue has a list of states for each whole cost.
    const queue: number[][] = [[2 * indexOf(this.start)]];
    costs[queue[0]![0]!] = 0;
    for (let cost = 0; cost < queue.length; cost++) {
      for (const state of queue[cost] ?? []) {
        const at = state >> 1;
        if (costs[state]! < cost) continue;
        if (at === goal) {
          const route = [];
          for (let s = state; s >= 0; s = before[s]!) route.push(pointOf(s >> 1));
          return route.reverse();
        }
        for (const to of [at + 1, at - 1, at + columns, at - columns]) {
          const axis = Math.abs(to - at) === 1 ? 0 : 1;
          if (to < 0 || to >= this.size || blocked[2 * Math.min(at, to) + axis]) continue;
          const [a, b, next] = [pointOf(at), pointOf(to), 2 * to + axis];
          const total = cost + Math.ceil(Math.abs(a.x - b.x) + Math.abs(a.y - b.y)) + (axis === state % 2 ? 0 : BEND);
          if (total >= costs[next]!) continue;
          [costs[next], before[next]] = [total, state];
          (queue[total] ??= []).push(next);
        }
      }
    }
  }

  /** Marks for each grid point whether the step to the right, and the step down, would enter a card or leave the grid. */
  private blockedSteps(): Uint8Array {
    const { xs, ys } = this;
    const blocked = new Uint8Array(2 * this.size);
    ys.forEach((_, row) => (blocked[2 * ((row + 1) * xs.length - 1)] = 1));
    for (const obstacle of this.obstacles) {
      // Rounding must not close the line that two neighbours share.
      const { x, y, width, height } = grow(obstacle, -0.01);
      for (let row = 0; row < ys.length && ys[row]! < y + height; row++) {
        if ((ys[row + 1] ?? Infinity) < y) continue;
        for (let column = 0; column < xs.length && xs[column]! < x + width; column++) {
          const at = 2 * (row * xs.length + column);
          if (ys[row]! > y && (xs[column + 1] ?? Infinity) > x) blocked[at] = 1;
          if (xs[column]! > x) blocked[at + 1] = 1;
        }
      }
    }
    return blocked;
  }
}

/** Leaves out the points at which a route goes straight on. */
function corners(route: Point[]): Point[] {
  return route.filter((_, i) => {
    const [a, b] = [route[i - 1], route[i + 1]];
    return !a || !b || (a.x !== b.x && a.y !== b.y);
  });
}

/** Draws a link along straight lines with rounded corners, and puts its label on the longest line. */
function redrawn(link: PlacedLink, points: Point[]): PlacedLink {
  const text = ({ x, y }: Point) => `${x} ${y}`;
  let path = `M${text(points[0]!)}`;
  let [longest, labelAt] = [0, link.labelAt];
  for (let i = 1; i < points.length; i++) {
    const [a, b, c] = [points[i - 1]!, points[i]!, points[i + 1]];
    const entry = text(c ? toward(b, a) : b);
    path += `C${entry} ${entry} ${entry}`;
    if (c) path += `C${text(b)} ${text(b)} ${text(toward(b, c))}`;
    // A label is wider than the gap beside a card, so it prefers a horizontal line.
    const length = Math.abs(a.x - b.x) + Math.abs(a.y - b.y) / 4;
    if (length > longest) [longest, labelAt] = [length, { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 }];
  }
  return { ...link, path, points, labelAt, bounds: boundsOf(points) };
}

/** Returns the point at which the rounding of a corner meets the line to a neighbouring corner. */
function toward(corner: Point, neighbor: Point): Point {
  const share = Math.min(CLEARANCE / Math.hypot(neighbor.x - corner.x, neighbor.y - corner.y), 0.5);
  return { x: corner.x + (neighbor.x - corner.x) * share, y: corner.y + (neighbor.y - corner.y) * share };
}

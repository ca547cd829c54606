import { clipMiddle } from '../forms/text.ts';
import { arrange, intoCorner, pack, ROW_GAP, type Arrangement, type Route, type Shape } from './arrange.ts';
import { SETTINGS, type Box, type Link } from './box.ts';
import { boundsOf, centerOf, type Point, type Rect, type Size } from './geometry.ts';
import { rankOf } from './layers.ts';
import type { Picture } from './picture.ts';
import { sizeOf, widthOf } from './size.ts';

/** The height of a frame's title, the least width of a frame, and the space around its members. */
export const HEADER = 48;
export const FRAME_WIDTH = 280;
const PADDING = 16;
const FRAME_GAP = 28;
const ARROWHEAD = 7;

export interface PlacedBox extends Box, Rect {
  isFrame: boolean;
}

export interface PlacedLink extends Link {
  /** The SVG path, and the points that it passes through. */
  path: string;
  points: Point[];
  bounds: Rect;
  labelAt: Point;
}

export interface Layout {
  /** The frames and then the other boxes, by key. */
  boxes: ReadonlyMap<string, PlacedBox>;
  links: PlacedLink[];
  bounds: Rect;
  /** The shapes that the layout consists of, by signature. */
  shapes: ReadonlyMap<string, Shape>;
}

/** Returns the width that is reserved for a label. It has few values, so that more graphs have the same shape. */
export function labelWidth(label: string): number {
  return label ? Math.min(Math.ceil((label.length * 7 + 12) / 32) * 32, 128) : 0;
}

type Item = Size & { key: string; rank: number };

/** An entry point comes before all layers. */
const ENTRY_RANK = -1;

function rankOfBox({ layer }: Box): number {
  if (layer === 'entry') return ENTRY_RANK;
  if (layer === SETTINGS) return rankOf('workload');
  return rankOf(layer === 'team' ? 'application' : layer);
}

function titleWidthOf({ name }: Box): number {
  return Math.ceil(widthOf(clipMiddle(name))) + 4 * PADDING;
}

/**
 * Lays out the members of each frame, and then the frames and the remaining boxes. Each connected part takes its
 * arrangement from `known` if its signature is there, and is otherwise arranged in linear time.
 */
export function layOut(picture: Picture, known: ReadonlyMap<string, Arrangement> = new Map()): Layout {
  const shapes = new Map<string, Shape>();
  const arrangementOf = (shape: Shape) => {
    const signature = JSON.stringify(shape);
    shapes.set(signature, shape);
    return known.get(signature) ?? arrange(shape);
  };
  const frameOf = new Map(picture.boxes.map(({ key, frame }) => [key, frame]));
  const members = groupBy(picture.boxes, ({ frame }) => frame);
  const linksIn = groupBy(picture.links, ({ from, to }) =>
    frameOf.get(from) === frameOf.get(to) ? frameOf.get(from) : undefined,
  );
  const cardsIn = (frame?: string) =>
    (members.get(frame) ?? []).map((box) => ({ key: box.key, ...sizeOf(box), rank: rankOfBox(box) }));

  const insides = picture.frames.map(({ key }) => place(cardsIn(key), linksIn.get(key) ?? [], ROW_GAP, arrangementOf));
  const frames = insides.map(({ width, height }, i) => ({
    key: picture.frames[i]!.key,
    width: Math.max(width + 2 * PADDING, FRAME_WIDTH, titleWidthOf(picture.frames[i]!)),
    height: HEADER + (height && height + PADDING),
    rank: rankOfBox(members.get(picture.frames[i]!.key)?.find(({ reference }) => !reference) ?? picture.frames[i]!),
  }));
  // A link that leaves a frame counts as a link of that frame. The route of such a copy is not used.
  const outerLinks = (linksIn.get(undefined) ?? []).map((link) => {
    const [from = link.from, to = link.to] = [frameOf.get(link.from), frameOf.get(link.to)];
    return from === link.from && to === link.to ? link : { ...link, from, to };
  });
  const outside = place([...frames, ...cardsIn()], outerLinks, FRAME_GAP, arrangementOf);
  const { rects, routes } = outside;
  insides.forEach((inside, i) => {
    const frame = rects.get(frames[i]!.key)!;
    const origin = { x: frame.x + PADDING, y: frame.y + HEADER };
    for (const [key, rect] of inside.rects) rects.set(key, move(rect, origin));
    for (const [link, route] of inside.routes) routes.set(link, moveRoute(route, origin));
  });

  const boxes = new Map<string, PlacedBox>();
  for (const box of picture.frames) boxes.set(box.key, { ...box, ...rects.get(box.key)!, isFrame: true });
  for (const box of picture.boxes) boxes.set(box.key, { ...box, ...rects.get(box.key)!, isFrame: false });
  const links = picture.links.map((link) => draw(link, rects.get(link.from)!, rects.get(link.to)!, routes.get(link)));
  return { boxes, links, bounds: { x: 0, y: 0, width: outside.width, height: outside.height }, shapes };
}

/** Arranges each connected part of a graph, and packs the parts. */
function place(items: Item[], links: Link[], gap: number, arrangementOf: (shape: Shape) => Arrangement) {
  const parts = partsOf(items, links);
  const shapes = parts.map((part) => shapeOf(part.items, part.links));
  const arrangements = shapes.map(arrangementOf);
  const { width, height, positions } = combine(shapes, arrangements, gap);
  const rects = new Map<string, Rect>();
  const routes = new Map<Link, Route>();
  parts.forEach((part, p) => {
    const [arrangement, origin] = [arrangements[p]!, positions[p]!];
    part.items.forEach(({ key, width, height }, i) => {
      const { x, y } = arrangement.positions[i]!;
      rects.set(key, { x: x + origin.x, y: y + origin.y, width, height });
    });
    arrangement.routes.forEach((route, i) => route && routes.set(part.links[i]!, moveRoute(route, origin)));
  });
  return { width, height, rects, routes };
}

/** Puts the other parts into the empty corner of the one with the most items, or else packs all. */
function combine(shapes: Shape[], arrangements: Arrangement[], gap: number): Size & { positions: Point[] } {
  const most = shapes.reduce((best, { items }, i) => (items.length > shapes[best]!.items.length ? i : best), 0);
  const main = arrangements[most];
  const others = main && intoCorner(shapes[most]!, main, arrangements.toSpliced(most, 1), gap);
  if (!others) return pack(arrangements, gap);
  return { width: main.width, height: main.height, positions: others.toSpliced(most, 0, { x: 0, y: 0 }) };
}

function partsOf(items: Item[], links: Link[]): { items: Item[]; links: Link[] }[] {
  const neighbors = new Map(items.map(({ key }): [string, string[]] => [key, []]));
  const between = links.filter(({ from, to }) => from !== to);
  for (const { from, to } of between) {
    neighbors.get(from)!.push(to);
    neighbors.get(to)!.push(from);
  }
  const partOf = new Map<string, string>();
  for (const { key } of items) {
    if (partOf.has(key)) continue;
    const part = new Set([key]);
    for (const at of part) {
      partOf.set(at, key);
      for (const next of neighbors.get(at)!) part.add(next);
    }
  }
  const linksOf = groupBy(between, ({ from }) => partOf.get(from));
  const itemsOf = groupBy(items, ({ key }) => partOf.get(key));
  return Array.from(itemsOf, ([part, items]) => ({ items, links: linksOf.get(part) ?? [] }));
}

function shapeOf(items: Item[], links: Link[]): Shape {
  const indexes = new Map(items.map(({ key }, i) => [key, i]));
  const ranks = [...new Set(items.map(({ rank }) => rank))].sort((a, b) => a - b);
  return {
    items: items.map(({ width, height, rank }) => ({
      width,
      height,
      rank: ranks.indexOf(rank),
      first: rank === ENTRY_RANK,
    })),
    edges: links.map(({ from, to, label }) => ({
      from: indexes.get(from)!,
      to: indexes.get(to)!,
      label: labelWidth(label),
    })),
  };
}

/** Draws a link as curves that leave and reach each point in the direction of its route. */
export function draw(link: Link, from: Rect, to: Rect, route?: Route): PlacedLink {
  const forward = to.x > from.x + from.width;
  const backward = from.x > to.x + to.width;
  // Links in opposite directions, and the ends of a loop, are kept apart.
  const shift = forward ? 0 : 14;
  const points = route
    ? withStraightEnd(route)
    : [
        { x: backward ? from.x : from.x + from.width, y: centerOf(from).y + shift },
        { x: forward ? to.x : to.x + to.width, y: centerOf(to).y + (backward ? shift : -shift) },
      ];
  const [first, last] = [points[0]!, points.at(-1)!];
  // A link between boxes in the same column makes a bow on their right.
  const bow = route || forward || backward ? undefined : Math.max(first.x, last.x) + 40;
  let path = `M${first.x} ${first.y}`;
  for (let i = 1; i < points.length; i++) {
    const [a, b] = [points[i - 1]!, points[i]!];
    const [x, y] = [bow ?? (a.x + b.x) / 2, (a.y + b.y) / 2];
    const controls = route?.direction === 'DOWN' ? `${a.x} ${y} ${b.x} ${y}` : `${x} ${a.y} ${x} ${b.y}`;
    path += `C${controls} ${b.x} ${b.y}`;
  }
  const labelAt = route?.label ?? { x: bow ?? (first.x + last.x) / 2, y: (first.y + last.y) / 2 };
  return { ...link, path, points, labelAt, bounds: boundsOf([...points, labelAt]) };
}

/** Returns the points of a route with one more before its end, so that the arrowhead sits on a straight line. */
function withStraightEnd({ points, direction }: Route): Point[] {
  const axis = direction === 'DOWN' ? 'y' : 'x';
  const last = points.at(-1)!;
  const length = last[axis] - points.at(-2)![axis];
  if (Math.abs(length) < 2 * ARROWHEAD) return points;
  return points.toSpliced(-1, 0, { ...last, [axis]: last[axis] - Math.sign(length) * ARROWHEAD });
}

function move<T extends Point>(point: T, by: Point): T {
  return { ...point, x: point.x + by.x, y: point.y + by.y };
}

function moveRoute({ points, label, direction }: Route, by: Point): Route {
  return { points: points.map((point) => move(point, by)), label: label && move(label, by), direction };
}

export function groupBy<T, K>(list: T[], by: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of list) if (!groups.get(by(item))?.push(item)) groups.set(by(item), [item]);
  return groups;
}

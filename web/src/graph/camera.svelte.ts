import type { Viewport } from '@xyflow/svelte';
import {
  boundsOf,
  centerOf,
  cheapest,
  contains,
  grow,
  overlaps,
  type Point,
  type Rect,
  type Size,
} from './geometry.ts';
import type { Layout } from './layout.ts';

export const MIN_ZOOM = 0.005;
export const MAX_ZOOM = 2;
/** Names can be read at this zoom. */
const READABLE = 0.7;
/** The space around a picture that fits, and the height of the controls below it, in pixels. */
const MARGIN = { x: 20, y: 16 };
const CONTROLS = 36;

/** Reports whether the names of a picture can be read if a space shows all of it. */
export function fits(picture: Size, space: Size): boolean {
  return picture.width * READABLE <= space.width && picture.height * READABLE <= space.height;
}

/** Decides which part of a layout is on the screen. */
export class Camera {
  viewport: Viewport = $state.raw({ x: 0, y: 0, zoom: 1 });
  width = $state(0);
  height = $state(0);
  /** The visible part of the layout. */
  readonly visible: Rect = $derived.by(() => {
    const { x, y, zoom } = this.viewport;
    return { x: -x / zoom, y: -y / zoom, width: this.width / zoom, height: this.height / zoom };
  });
  /** Whether the user has chosen the viewport. Until then, the camera follows the layout. */
  manual = false;

  get readable(): boolean {
    return this.viewport.zoom >= READABLE;
  }

  fit(rect: Rect) {
    this.center(centerOf(rect), this.zoomFor(rect));
  }

  /** Shows a whole layout if it can then be read, and otherwise the part around its most important rectangle. */
  open(bounds: Rect, main: Rect = bounds) {
    if (this.zoomFor(bounds) >= READABLE) this.fit(bounds);
    else this.centerWithin(bounds, main, READABLE);
  }

  /** Brings a rectangle into view at a readable size, and as much of its context as fits. It moves only if it must. */
  reveal(main: Rect, context: Rect[] = []) {
    const all = boundsOf([main, ...context]);
    const fits = this.zoomFor(all) >= READABLE;
    if (this.readable && contains(this.visible, all)) return;
    if (fits) this.fit(all);
    else if (context.length) this.centerWithin(all, main, READABLE);
    else this.center(centerOf(main), Math.max(this.viewport.zoom, READABLE));
  }

  zoomBy(factor: number) {
    this.manual = true;
    this.center(this.middle, Math.min(Math.max(this.viewport.zoom * factor, MIN_ZOOM), MAX_ZOOM));
  }

  /** Keeps the box in the middle of the screen where it is. It returns false if the layouts have too little in common. */
  anchor(before: Layout, after: Layout): boolean {
    const { middle } = this;
    const anchor = cheapest(before.boxes.values(), (box) =>
      after.boxes.has(box.key) && overlaps(box, this.visible)
        ? Math.hypot(box.x - middle.x, box.y - middle.y)
        : Infinity,
    );
    if (!anchor || after.boxes.size < before.boxes.size / 2 || after.boxes.size > before.boxes.size * 2) return false;
    const { x, y } = after.boxes.get(anchor.key)!;
    this.center({ x: middle.x + x - anchor.x, y: middle.y + y - anchor.y }, this.viewport.zoom);
    return true;
  }

  /** Returns the visible part of the layout with a margin of some pixels. */
  around(pixels: number): Rect {
    return grow(this.visible, pixels / this.viewport.zoom);
  }

  /** The part of the screen that a picture may fill. */
  get space(): Size {
    return { width: this.width - 2 * MARGIN.x, height: this.height - 2 * MARGIN.y - CONTROLS };
  }

  /** The point of the layout that is in the middle of that space. */
  private get middle(): Point {
    const { x, y } = centerOf(this.visible);
    return { x, y: y - CONTROLS / 2 / this.viewport.zoom };
  }

  private zoomFor({ width, height }: Rect): number {
    const zoom = Math.min(this.space.width / (width || 1), this.space.height / (height || 1), 1);
    return Math.max(zoom, MIN_ZOOM);
  }

  /** Centres a rectangle, except where that would show empty space beside the bounds instead of their content. */
  private centerWithin(bounds: Rect, main: Rect, zoom: number) {
    const along = (axis: 'x' | 'y', size: 'width' | 'height') => {
      const half = Math.min(this.space[size] / 2 / zoom, bounds[size] / 2);
      return Math.min(Math.max(centerOf(main)[axis], bounds[axis] + half), bounds[axis] + bounds[size] - half);
    };
    this.center({ x: along('x', 'width'), y: along('y', 'height') }, zoom);
  }

  private center({ x, y }: Point, zoom: number) {
    const height = this.height - CONTROLS;
    this.viewport = { x: Math.round(this.width / 2 - x * zoom), y: Math.round(height / 2 - y * zoom), zoom };
  }
}

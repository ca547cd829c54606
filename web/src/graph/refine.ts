import { arrange, type Arrangement, type Direction, type Shape } from './arrange.ts';
import type { Size } from './geometry.ts';
import { layOut, type Layout } from './layout.ts';
import type { Picture } from './picture.ts';

/** The engine's time grows faster than the graph. These limits on items and edges bound it to about a second. */
const MAX_SHAPE = 400;
const MAX_TOTAL = 600;
/** A stack of more boxes than this is better wrapped, which only the linear arrangement does. */
const MAX_ITEMS = 120;
/** In a picture with more boxes than this, the engine could improve only a small part, so it is not asked. */
const MAX_BOXES = 1000;
const MAX_REMEMBERED = 2000;
/** A shape leads down if it can then be shown larger by this factor. */
const WORTH_TURNING = 1.15;

/** The space for a picture on a desktop and on a phone. All windows of one kind get the same layout. */
export const DESKTOP: Size = { width: 1400, height: 640 };
export const PHONE: Size = { width: 350, height: 480 };

interface Engine {
  arrange(shape: Shape, direction: Direction): Promise<Arrangement | undefined>;
}

/** Lays out pictures with the layout engine, and remembers its arrangements by shape. */
export class Refiner {
  private readonly known = new Map<string, Arrangement>();
  /** Counts the shapes that the engine could not arrange. */
  failures = 0;

  constructor(
    private readonly engine: Engine,
    private readonly screen = DESKTOP,
  ) {}

  /** Returns a complete layout at once, from the arrangements that are known. */
  draft(picture: Picture): Layout {
    if (this.known.size > MAX_REMEMBERED) this.known.clear();
    return layOut(picture, this.known);
  }

  /** Reports whether the engine has nothing to add to a draft. */
  isFinal(layout: Layout): boolean {
    return !this.missing(layout).length;
  }

  /** Improves a draft. The size of a frame depends on the layout of its members, so there may be several rounds. */
  async refine(picture: Picture, layout: Layout, signal?: AbortSignal): Promise<Layout> {
    for (let missing; (missing = this.missing(layout)).length; layout = layOut(picture, this.known)) {
      for (const [signature, shape] of missing) {
        const arrangement = await this.arrangeForScreen(shape);
        if (!arrangement) this.failures++;
        this.known.set(signature, arrangement ?? arrange(shape));
        if (signal?.aborted) return layout;
      }
    }
    return layout;
  }

  /** Arranges a shape from left to right, unless it has so many columns that it fits better from top to bottom. */
  private async arrangeForScreen(shape: Shape): Promise<Arrangement | undefined> {
    const zoomOf = ({ width, height }: Size) => Math.min(this.screen.width / width, this.screen.height / height, 1);
    const right = await this.engine.arrange(shape, 'RIGHT');
    if (!right || this.screen.width / right.width > 1 / WORTH_TURNING) return right;
    const down = await this.engine.arrange(shape, 'DOWN');
    return down && zoomOf(down) > WORTH_TURNING * zoomOf(right) ? down : right;
  }

  private missing({ boxes, shapes }: Layout): [string, Shape][] {
    if (boxes.size > MAX_BOXES) return [];
    let total = 0;
    return [...shapes].filter(([signature, { items, edges }]) => {
      const size = items.length + edges.length;
      if (edges.length < 2 || items.length > MAX_ITEMS || size > MAX_SHAPE) return false;
      return (total += size) <= MAX_TOTAL && !this.known.has(signature);
    });
  }
}

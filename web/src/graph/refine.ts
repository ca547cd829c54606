import { arrange, type Arrangement, type Shape } from './arrange.ts';
import { layOut, type Layout } from './layout.ts';
import type { Picture } from './picture.ts';

/** The engine's time grows faster than the graph. These limits on items and edges bound it to about a second. */
const MAX_SHAPE = 250;
const MAX_TOTAL = 600;
/** A stack of more boxes than this is better wrapped, which only the linear arrangement does. */
const MAX_ITEMS = 80;
/** In a picture with more boxes than this, the engine could improve only a small part, so it is not asked. */
const MAX_BOXES = 1000;
const MAX_REMEMBERED = 2000;

/** Lays out pictures with the layout engine, and remembers its arrangements by shape. */
export class Refiner {
  private readonly known = new Map<string, Arrangement>();
  /** Counts the shapes that the engine could not arrange. */
  failures = 0;

  constructor(private readonly engine: { arrange(shape: Shape): Promise<Arrangement | undefined> }) {}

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
        const arrangement = await this.engine.arrange(shape);
        if (!arrangement) this.failures++;
        this.known.set(signature, arrangement ?? arrange(shape));
        if (signal?.aborted) return layout;
      }
    }
    return layout;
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

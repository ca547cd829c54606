import type { ElkNode } from 'elkjs/lib/elk-api';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { fromElk, toElk } from './elk.ts';
import { cardBehind } from './detour.ts';
import { overlaps } from './geometry.ts';
import { layOut } from './layout.ts';
import { pictureOf } from './picture.ts';
import { DESKTOP, PHONE, Refiner } from './refine.ts';
import { byKey, installation, microservices, sample, tangle } from './samples.ts';

/** Runs the engine's script as a worker would, and returns a function that lays out a graph with it. */
function load(): (graph: ElkNode) => ElkNode {
  const source = readFileSync(createRequire(import.meta.url).resolve('elkjs/lib/elk-worker.min.js'), 'utf8');
  let answer: { data: ElkNode; error?: Error };
  const self = { postMessage: (message: typeof answer) => (answer = message), onmessage: (_: object) => _ };
  new Function('self', 'module', source)(self);
  const send = (data: object) => {
    self.onmessage({ data });
    if (answer.error) throw answer.error;
    return answer.data;
  };
  send({ cmd: 'register', algorithms: ['layered'] });
  return (graph) => send({ cmd: 'layout', graph });
}

test('the items that the engine arranges do not overlap', () => {
  const topologies = [installation(150), ...Array.from({ length: 60 }, (_, i) => tangle(i, 3 + (i % 30), i % 3))];
  const shapes = topologies.flatMap((nodes) => [...layOut(pictureOf(byKey(nodes))).shapes.values()]);
  expect(shapes.filter(({ edges }) => edges.length > 5).length).toBeGreaterThan(40);
  const engine = load();
  for (const [i, shape] of shapes.entries()) {
    const direction = i % 2 ? 'RIGHT' : 'DOWN';
    const arrangement = fromElk(engine(toElk(shape, direction)), direction);
    const rects = shape.items.map((item, i) => ({ ...item, ...arrangement.positions[i]! }));
    expect(rects.filter((a) => rects.some((b) => a !== b && overlaps(a, b)))).toEqual([]);
  }
});

test('cards without links go into the empty corner of an application, clear of its cards and links', async () => {
  const engine = load();
  const refiner = new Refiner({ arrange: async (shape, to) => fromElk(engine(toElk(shape, to)), to) });
  const picture = pictureOf(byKey(microservices()), { subject: '/tickets' });
  const { boxes, links } = await refiner.refine(picture, refiner.draft(picture));
  const cards = [...boxes.values()];
  const lowest = Math.max(...links.map(({ to }) => boxes.get(to)!.y));
  expect(boxes.get('/nightly-export')!.y).toBeLessThanOrEqual(lowest);
  expect(cards.filter((a) => cards.some((b) => a !== b && overlaps(a, b)))).toEqual([]);
  expect(links.filter((link) => cardBehind(link, cards))).toEqual([]);
});

test.each([
  [4, 'a desktop', 'right', DESKTOP],
  [9, 'a desktop', 'down', DESKTOP],
  [4, 'a phone', 'down', PHONE],
])('a chain of %d cards on %s leads %s', async (length, _, want, screen) => {
  const engine = load();
  const refiner = new Refiner({ arrange: async (shape, to) => fromElk(engine(toElk(shape, to)), to) }, screen);
  const picture = pictureOf(byKey(Array.from({ length }, (_, i) => sample(`n${i}`, [`n${i + 1}`]))));
  const { bounds } = await refiner.refine(picture, refiner.draft(picture));
  expect(bounds.width > bounds.height ? 'right' : 'down').toBe(want);
});

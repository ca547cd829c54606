import { expect, test } from 'vitest';
import type { TopologyNode } from '../api/types.gen.ts';
import { arrange, type Shape } from './arrange.ts';
import { ALL } from './box.ts';
import { contains, overlaps } from './geometry.ts';
import { layOut, type Layout } from './layout.ts';
import { pictureOf } from './picture.ts';
import { Refiner } from './refine.ts';
import { byKey, installation, sample, tangle } from './samples.ts';
import { CARD } from './size.ts';

const unfolded = (nodes: TopologyNode[]) => pictureOf(byKey(nodes), { unfolded: [ALL] });

/** Lists the boxes that overlap another one, or that are outside their frame or the layout. */
function faultsOf({ boxes, links, bounds }: Layout): string[] {
  const faults = links
    .filter(({ path }) => /NaN|undefined/.test(path))
    .map(({ from }) => `a link of ${from} is broken`);
  const all = [...boxes.values()].sort((a, b) => a.x - b.x);
  all.forEach((a, i) => {
    if (!contains(boxes.get(a.frame ?? '') ?? bounds, a)) faults.push(`${a.key} is outside`);
    for (let j = i + 1; j < all.length && all[j]!.x < a.x + a.width; j++) {
      const b = all[j]!;
      if (overlaps(a, b) && a.frame !== b.key && b.frame !== a.key) faults.push(`${a.key} overlaps ${b.key}`);
    }
  });
  return faults;
}

test('the layers run from left to right', () => {
  const names = ['workload', 'resource', 'recipe', 'object', 'cloudRequest', 'credential'];
  const nodes = names.map((layer, i) => sample(layer, i ? [] : names.slice(1), { layer }));
  const { boxes } = layOut(unfolded(nodes));
  const lefts = names.map((name) => boxes.get(`/${name.toLowerCase()}`)!.x);
  expect(lefts).toEqual([...new Set(lefts)].sort((a, b) => a - b));
});

test('boxes stay apart and in their frames, with cycles, loops and absent targets', () => {
  for (let seed = 0; seed < 100; seed++) {
    expect(faultsOf(layOut(unfolded(tangle(seed, 1 + seed * 2, seed % 5)))), `seed ${seed}`).toEqual([]);
  }
});

const numbered = (uses: (i: number) => string[]) => Array.from({ length: 5000 }, (_, i) => sample(`n${i}`, uses(i)));

test.each([
  ['an installation', installation(5000)],
  ['a tangle', tangle(1, 5000)],
  ['a ring', numbered((i) => [`n${(i + 1) % 5000}`])],
  ['a star', numbered(() => ['n0'])],
  ['no edges', numbered(() => [])],
])('5,000 nodes in %s get a dense layout in the proportions of a screen', (_, nodes) => {
  const layout = layOut(unfolded(nodes));
  expect(layout.boxes.size).toBe(5000);
  expect(faultsOf(layout)).toEqual([]);
  expect((layout.bounds.width * layout.bounds.height) / (5000 * CARD.width * CARD.height)).toBeLessThan(15);
  expect(layout.bounds.width / layout.bounds.height).toBeGreaterThan(0.5);
  expect(layout.bounds.width / layout.bounds.height).toBeLessThan(5);
});

/** Returns a refiner whose engine records the shapes that it is asked for. */
function recording(answer: (shape: Shape) => ReturnType<typeof arrange> | undefined = arrange) {
  const asked: Shape[] = [];
  const refiner = new Refiner({ arrange: async (shape) => (asked.push(shape), answer(shape)) });
  const run = (nodes: TopologyNode[]) => refiner.refine(unfolded(nodes), refiner.draft(unfolded(nodes)));
  return { asked, refiner, run };
}

const fork = (name: string) => [sample(name, [`${name}a`, `${name}b`]), sample(`${name}a`), sample(`${name}b`)];

test('the engine arranges each shape once', async () => {
  const { asked, run } = recording();
  await run([...fork('x'), ...fork('y')]);
  await run(fork('z'));
  expect(asked).toHaveLength(1);
});

test('the work of the engine is limited, however large the graph', async () => {
  const { asked, run } = recording();
  await run(installation(5000));
  await run(installation(900));
  const work = asked.reduce((sum, { items, edges }) => sum + items.length + edges.length, 0);
  expect(work).toBeGreaterThan(0);
  expect(work).toBeLessThanOrEqual(600);
});

test('the draft becomes final if the engine fails', async () => {
  const { refiner, run } = recording(() => undefined);
  const layout = await run(fork('x'));
  expect([faultsOf(layout), refiner.isFinal(layout), refiner.failures]).toEqual([[], true, 1]);
});

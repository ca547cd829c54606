import type { ElkNode } from 'elkjs/lib/elk-api';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fromElk, toElk } from '../src/graph/elk.ts';
import { overlaps } from '../src/graph/geometry.ts';
import { layOut } from '../src/graph/layout.ts';
import { pictureOf } from '../src/graph/picture.ts';
import { byKey, installation, tangle } from '../src/graph/samples.ts';
import { pruneElk, WORKER } from './elk.ts';

const original = readFileSync(WORKER, 'utf8');
const pruned = pruneElk(original);

/** Runs an engine's script as a worker would, and returns a function that lays out a graph with it. */
function load(source: string): (graph: ElkNode) => ElkNode {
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

test('the pruned engine gives the same layouts as the original, and their items do not overlap', () => {
  const topologies = [installation(150), ...Array.from({ length: 60 }, (_, i) => tangle(i, 3 + (i % 30), i % 3))];
  const shapes = topologies.flatMap((nodes) => [...layOut(pictureOf(byKey(nodes))).shapes.values()]);
  expect(shapes.filter(({ edges }) => edges.length > 5).length).toBeGreaterThan(40);
  const [before, after] = [load(original), load(pruned)];
  for (const shape of shapes) {
    const arrangement = fromElk(after(toElk(shape)));
    expect(arrangement).toEqual(fromElk(before(toElk(shape))));
    const rects = shape.items.map((item, i) => ({ ...item, ...arrangement.positions[i]! }));
    expect(rects.filter((a) => rects.some((b) => a !== b && overlaps(a, b)))).toEqual([]);
  }
}, 120_000);

test('pruning removes at least a quarter of the engine, and gives the same bytes each time', () => {
  expect(pruned.length).toBeLessThan(original.length * 0.75);
  expect(pruneElk(original) === pruned).toBe(true);
}, 120_000);

test('another version of the engine fails the build', () => {
  expect(() => pruneElk(original + ' ')).toThrow('Update VERSION and SHA256');
});

import type { ElkNode } from 'elkjs/lib/elk-api';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { fromElk, toElk } from './elk.ts';
import { overlaps } from './geometry.ts';
import { layOut } from './layout.ts';
import { pictureOf } from './picture.ts';
import { byKey, installation, tangle } from './samples.ts';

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
  for (const shape of shapes) {
    const arrangement = fromElk(engine(toElk(shape)));
    const rects = shape.items.map((item, i) => ({ ...item, ...arrangement.positions[i]! }));
    expect(rects.filter((a) => rects.some((b) => a !== b && overlaps(a, b)))).toEqual([]);
  }
});

import { expect, test } from 'vitest';
import type { TopologyNode } from '../api/types.gen.ts';
import { ALL } from './box.ts';
import { captionOf } from './caption.ts';
import { foldPeers, peersOf } from './peers.ts';
import { pictureOf } from './picture.ts';
import { byKey, sample, sharingServices } from './samples.ts';

const workload = (name: string, uses: string[] = [], fields = {}) =>
  sample(name, uses, { layer: 'workload', ...fields });

test('peers become one card with their links, and each node remains in exactly one card', () => {
  const nodes = byKey(sharingServices(12, 5));
  const whole = pictureOf(nodes, { subject: '/social' });
  const { boxes, links } = foldPeers(whole, peersOf(whole, nodes), new Set(['/service-01']));
  const fold = boxes.find(({ fold }) => fold)!;

  expect(fold).toMatchObject({ key: 'peers /service-01', name: 'service-02 and 9 more' });
  expect(links.filter(({ from, to }) => [from, to].includes(fold.key))).toMatchObject([{ to: 'settings 1' }]);
  expect(boxes.flatMap((box) => box.fold?.members ?? box.key).sort()).toEqual(whole.boxes.map(({ key }) => key).sort());
  nodes.get('/service-05')!.health = 'Degraded';
  expect(captionOf(fold, nodes)).toMatchObject({ kind: '10 workloads', health: 'Degraded', detail: '1 of 10' });
  for (const unfolded of [fold.key, ALL]) expect(peersOf(whole, nodes, [unfolded])).toEqual([]);
});

const pair = (uses: string[], fields = {}) => [workload('a', uses, fields), workload('b', uses, fields)];
const client = workload('web', ['a', 'b']);

test.each<[string, boolean, TopologyNode[]]>([
  ['with one target', true, pair(['db'])],
  ['with one client', true, [...pair([]), client]],
  ['without links', false, pair([])],
  ['with different clients', false, [...pair(['db']), workload('web', ['a'])]],
  ['that are databases', false, [...pair(['db'], { technology: 'Redis' }), client]],
  ['that may hold data', false, [...pair([], { owner: 'StatefulSet/x' }), client]],
  ['in different applications', false, [workload('a', ['db'], { application: '/x' }), workload('b', ['db'])]],
  [
    'with a found and a declared link',
    false,
    [workload('a', ['db']), workload('b', [], { edges: [{ to: '/db', kind: 'Found' }] })],
  ],
])('two workloads %s are peers: %s', (_, arePeers, workloads) => {
  const nodes = byKey([...workloads, sample('db')]);
  expect(peersOf(pictureOf(nodes), nodes)).toEqual(arePeers ? [['/a', '/b']] : []);
});

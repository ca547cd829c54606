import { expect, test } from 'vitest';
import { filterNodes } from '../overview/filter.ts';
import { Impact } from './path.ts';
import { pictureOf } from './picture.ts';
import { byKey, sharingServices } from './samples.ts';

const nodes = byKey(sharingServices(8, 5));
const picture = pictureOf(nodes, { subject: '/social' });

test('shared settings are one card, with one link for each workload and each other target', () => {
  const shared = picture.links.filter(({ evidence }) => evidence === 'shared');
  expect(picture.boxes.filter(({ layer }) => layer === 'settings')).toMatchObject([
    { key: 'settings 1', reference: { kind: 'file config.json' } },
  ]);
  expect(shared.filter(({ to, mutual }) => to === 'settings 1' && mutual)).toHaveLength(8);
  expect(shared.filter(({ from }) => from === 'settings 1')).toHaveLength(5);
  expect([picture.links.length, picture.hubLinks.length]).toEqual([8 + 5 + 2, 0]);
});

test('a database affects its own client and may affect the workloads with its address, but not their clients', () => {
  const impact = new Impact(picture, nodes, '/db-00');
  expect([[...impact.affected], impact.mayAffect.size]).toEqual([['/backup'], 8]);
  expect(['/gateway', '/db-01'].map((key) => impact.relationOf(key))).toEqual([undefined, undefined]);
});

test('a workload may need the targets of its own shared settings, but not those of what it calls', () => {
  expect(new Impact(picture, nodes, '/service-00').mayNeed.size).toBe(7 + 5);
  const { needed, mayNeed } = new Impact(picture, nodes, '/gateway');
  expect([[...needed], mayNeed.size]).toEqual([['/service-00'], 0]);
});

test('a filter adds the possible clients of its matches, but not their clients', () => {
  const shown = filterNodes(nodes, { text: 'db-01' }).picture;
  expect([shown.has('/service-00'), shown.has('/gateway')]).toEqual([true, false]);
});

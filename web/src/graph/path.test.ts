import { expect, test } from 'vitest';
import { Impact, pathOf } from './path.ts';
import { pictureOf } from './picture.ts';
import { byKey, microservices, sample } from './samples.ts';

test('the path of a node has its users and what it uses, but not the other nodes that its users use', () => {
  const nodes = byKey([
    sample('web', ['db', 'cache']),
    sample('db', ['pod', 'absent']),
    sample('pod', ['db']),
    sample('cache'),
  ]);
  expect([...pathOf(nodes, '/db')]).toEqual(['/db', '/pod', '/web']);
  expect(pathOf(nodes, '/absent').size).toBe(0);
});

function impactOf(key: string) {
  const nodes = byKey(microservices());
  return new Impact(pictureOf(nodes), nodes, key);
}

test('what a card needs ends at the hubs that it uses', () => {
  const { needed, affected, hubLinks } = impactOf('/basket');
  expect([...needed].sort()).toEqual(['/feature-flags', '/recipes/basket-cache', '/telemetry-collector']);
  expect([...affected].map((key) => key.split('/').at(-1)).sort()).toEqual([
    'edge-gateway',
    'public',
    'reservations',
    'storefront',
    'traffic-simulator',
  ]);
  expect(hubLinks).toHaveLength(2);
});

test('a failure that reaches a hub is not shown to affect all users of the hub', () => {
  const { origin, affected } = impactOf('/timetable-db');
  expect(origin).toBe('/recipes/timetable-db');
  expect([affected.has('/telemetry-collector'), affected.has('/promotions')]).toEqual([true, false]);
});

test('a selected hub affects all its users, by their own links to it', () => {
  const impact = impactOf('/telemetry-collector');
  const relationOf = (from: string, to: string) => impact.relationOfLink({ from, to, label: '' });
  expect(relationOf('/promotions', '/telemetry-collector')).toBe('affected');
  expect(relationOf('/storefront', '/promotions')).toBeUndefined();
});

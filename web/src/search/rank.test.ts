import { expect, test } from 'vitest';
import { rank } from './rank.ts';

const entries = [
  { title: 'cache', kind: 'Resource', detail: 'Radius.Data/redisCaches' },
  { title: 'predisposed', kind: 'Workload' },
  { title: 'predis-redis', kind: 'Object' },
  { title: 'redis-0', kind: 'Object' },
  { title: 'Redis', kind: 'Resource' },
  { title: 'redis', kind: 'Recipe' },
  { title: 'web', kind: 'Workload' },
].map((entry) => ({ ...entry, href: '?' }));
const titles = (text: string) => rank(entries, text).map(({ title }) => title);

test('the title ranks before its start, a word, a part and the detail, and ties keep their order', () => {
  expect(titles('REDIS')).toEqual(['Redis', 'redis', 'redis-0', 'predis-redis', 'predisposed', 'cache']);
});

test('every word must match, and a word may name the kind', () => {
  expect(titles('recipe  redis')).toEqual(['redis']);
});

test('an empty text finds everything, and a pattern is only text', () => {
  expect(rank(entries, ' ')).toEqual(entries);
  expect(titles('r.*(')).toEqual([]);
});

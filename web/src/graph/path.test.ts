import { expect, test } from 'vitest';
import { pathOf } from './path.ts';
import { byKey, sample } from './samples.ts';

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

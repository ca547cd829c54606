import { expect, test } from 'vitest';
import { CARD, linesOf, sizeOf } from './size.ts';

test.each([
  ['web', ['web']],
  ['payments-reconciliation-europe-settlement-worker', ['payments-reconciliation-', 'europe-settlement-worker']],
  ['x'.repeat(30), ['x'.repeat(26), 'xxxx']],
])('the name %s is whole, on as many lines as it needs', (name, lines) => {
  expect(linesOf(name)).toEqual(lines);
});

test('a card grows with its name', () => {
  const size = (name: string) => sizeOf({ key: name, layer: 'workload', name });
  expect(size('web')).toEqual(CARD);
  expect(size('productcatalogservice').width).toBeGreaterThan(CARD.width);
  expect(size('x'.repeat(63)).height).toBeGreaterThan(CARD.height);
});

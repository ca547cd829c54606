import { expect, test } from 'vitest';
import { formatWindow } from './recovery.ts';

test('a window is written in its largest whole unit', () => {
  expect([604_800, 129_600, 120, 90, 0].map(formatWindow)).toEqual(['7d', '36h', '2m', '90s', 'off']);
});

import { expect, test } from 'vitest';
import type { ClusterObject } from '../api/types.gen.ts';
import { merge, sourcesOf } from './lines.ts';

const at = (seconds: string, text: string) => ({ time: `2026-01-01T00:00:${seconds}Z`, text });

test('lines are merged by time, whatever the length of its fraction, and those of one instant keep their order', () => {
  const first = merge([], 'web', [at('01', 'a'), at('01.5', 'd'), at('01.5', 'e')]);
  const all = merge(first, 'db', [at('01.000000001', 'b'), at('01.45', 'c'), at('02', 'f')]);
  expect(all.map(({ text }) => text).join('')).toBe('abcdef');
});

test('a label names the container only if the pod has several', () => {
  const pod = (name: string, ...containers: string[]) =>
    ({ name, pod: { containers: containers.map((name) => ({ name })) } }) as ClusterObject;
  const sources = sourcesOf([pod('web-1', 'app'), pod('db-0', 'init', 'db')]);
  expect(sources.map(({ label }) => label)).toEqual(['web-1', 'db-0/init', 'db-0/db']);
});

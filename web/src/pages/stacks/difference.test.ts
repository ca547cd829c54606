import { expect, test } from 'vitest';
import type { PropertyChange, StackChange } from '../../api/types.gen.ts';
import { Generator } from '../../forms/testdata.ts';
import { linesOf, ordered, summarize, type Line } from './difference.ts';

const change = (changeType: string, more: Partial<StackChange> = {}): StackChange => {
  return { id: changeType, changeType, changeCertainty: 'definite', ...more };
};

test('each innermost change of a generated difference is one line with its full path', () => {
  const random = new Generator(4);
  let nested = 0;
  for (let i = 0; i < 200; i++) {
    const expected: Line[] = [];
    const generate = (path: string, full: string, depth: number): PropertyChange => {
      const [isArray, count] = [random.below(2) === 0, depth ? random.below(3) : 0];
      const [before, after] = [random.value(1), random.value(1)];
      if (!count) expected.push({ path: full, before, after });
      const children = Array.from({ length: count }, (_, n) =>
        isArray ? generate(`${n}`, `${full}[${n}]`, depth - 1) : generate(`k${n}`, `${full}.k${n}`, depth - 1),
      );
      nested += count;
      return { path, propertyChangeType: isArray && count ? 'Array' : 'Modify', before, after, children };
    };
    const delta = [generate('spec', 'spec', 3), { path: 'ignored', propertyChangeType: 'NoEffect', after: 1 }];
    expect(linesOf(change('modify', { delta }))).toEqual(expected);
  }
  expect(nested).toBeGreaterThan(200);
});

test('a new resource lists all of its values', () => {
  expect(linesOf(change('create', { after: { spec: { ports: [{ port: 0 }], selector: {} } } }))).toEqual([
    { path: 'spec.ports[0].port', after: 0 },
    { path: 'spec.selector', after: {} },
  ]);
});

test('deletions come first, and neither a takeover nor an unknown kind counts as unchanged', () => {
  const takeover = change('noChange', { id: 'takeover', managementStatusChange: 'managed' });
  const changes = [
    change('noChange'),
    change('create'),
    takeover,
    change('constructor'),
    change('detach'),
    change('delete'),
  ];
  expect(ordered(changes).map(({ id }) => id)).toEqual([
    'delete',
    'detach',
    'constructor',
    'takeover',
    'create',
    'noChange',
  ]);
  expect(summarize(changes)).toBe('1 to delete, 1 to detach, 1 unknown, 1 to modify, 1 to create, 1 unchanged');
});

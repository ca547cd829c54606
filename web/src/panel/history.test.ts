import { expect, test } from 'vitest';
import type { Operation, Revision } from '../api/types.gen.ts';
import { changesOf, entriesOf, originOf, textsOf, titleOf, withoutNoise } from './history.ts';

const stack = { verb: 'PUT', resourceId: '/providers/Microsoft.Resources/deploymentStacks/shop' };
const cascade = { verb: 'DELETE', resourceId: '/providers/System.Resources/cascades/1a2b' };
const causes = ['/providers/Radius.Core/environments/staging'];
const update = { kind: 'Write', changeType: 'Modify' };

test.each<[Partial<Operation>, Partial<Operation> | undefined, string]>([
  [{}, undefined, 'Write web'],
  [{}, stack, 'Write web through stack shop'],
  [{ ...update, author: 'ann' }, stack, 'Update web by ann, through stack shop'],
  [{ kind: 'Write', changeType: 'Create' }, undefined, 'Create web by anonymous'],
  [
    { ...update, author: 'radial', owner: 'Job a/web', manager: 'helm' },
    undefined,
    'Update web by helm, through Job a/web',
  ],
  [{ ...update, author: '/things/db' }, { resourceId: '/things/db' }, 'Update web by the recipe of db'],
  [{ verb: 'DELETE', kind: 'Delete', author: 'ann' }, cascade, 'Delete web by ann, through a deletion'],
  [{ kind: 'Refresh', causes }, undefined, 'Refresh web by Radial, because environment staging changed'],
  [
    { kind: 'Refresh', causes, author: 'ann' },
    undefined,
    'Refresh web by Radial, because environment staging was changed by ann',
  ],
  [{ kind: 'Repair', author: 'ann' }, undefined, 'Repair the drift of web by ann'],
  [{ kind: 'Repair', owner: 'Recipe a/web' }, undefined, 'Repair the drift of web by Radial'],
])('%j within %j reads "%s"', (fields, parent, want) => {
  const operation = { verb: 'PUT', resourceId: '/containers/web', ...fields } as Operation;
  expect(`${titleOf(operation)} ${originOf(operation, parent as Operation)}`.trim()).toBe(want);
});

test.each([
  ['"example.com/shop/web:1"', '"example.com/shop/web:2"', 'web:1', 'web:2'],
  ['"a.example.com/web:1"', '"b.example.com/web:1"', 'a.example.com/web:1', 'b.example.com/web:1'],
  ['"/planes/radius/local/resourceGroups/g/providers/A.B/caches/db"', undefined, 'caches/db', ''],
  ['"1"', '1', '"1"', '1'],
  ['""', undefined, '""', ''],
  ['["a/b"]', '["a/c"]', '["a/b"]', '["a/c"]'],
])('a change from %s to %s', (before, after, old, next) => {
  expect(textsOf({ path: 'properties.a', before, after })).toEqual({ field: 'a', before: old, after: next });
});

test('the history keeps every failure, and a canceled refresh that nothing has replaced', () => {
  const operations = [
    { name: 'latest', kind: 'Refresh', status: 'Canceled' },
    { name: 'unchanged', changeType: 'NoChange', status: 'Succeeded' },
    { name: 'failed', changeType: 'NoChange', status: 'Failed' },
    { name: 'replaced', kind: 'Refresh', status: 'Canceled' },
    { name: 'released', status: 'Succeeded' },
  ].map((fields) => ({ resourceId: '/web', ...fields }) as Operation);
  expect(withoutNoise(operations).map(({ name }) => name)).toEqual(['latest', 'failed', 'released']);
});

test('a rotation is named with its author', () => {
  const step = { kind: 'Refresh', changeType: 'Rotate', author: 'ana', resourceId: '/caches/db' } as Operation;
  expect(`${titleOf(step)} ${originOf(step)}`).toBe('Rotate the password of db by ana');
});

test('a release is one entry, and one that changes only variables or rolls back has its place', () => {
  const at = (hour: number) => `2027-01-02T1${hour}:00:00Z`;
  const operation = (name: string, hour: number, before?: string, after?: string) =>
    ({
      name,
      resourceId: '/web',
      startTime: at(hour),
      changes: before ? [{ path: 'properties.container.image', before: `"${before}"`, after: `"${after}"` }] : [],
    }) as Operation;
  const revision = (number: number, hour?: number, before?: string, after?: string) =>
    ({
      number,
      resource: '/web',
      created: hour && at(hour),
      images: before ? [{ container: 'web', before, after }] : [],
    }) as Revision;

  const entries = entriesOf(
    [
      operation('held', 7, 'a', 'b'),
      operation('other', 5),
      operation('back', 3, 'b', 'a'),
      operation('b', 2, 'a', 'b'),
    ],
    [revision(5), revision(4, 4), revision(3, undefined, 'b', 'a'), revision(2, 2, 'a', 'b')],
  );
  expect(entries.map((e) => [e.operation?.name, e.revision?.number].join())).toEqual([
    'held,',
    'other,',
    ',5',
    ',4',
    'back,3',
    'b,2',
  ]);
});

test('the fields with hidden values come after the others', () => {
  const changes = [
    { path: 'env', hidden: true },
    { path: 'image', after: '"web:2"' },
  ];
  expect(changesOf({ key: '', operation: { changes } as Operation }).map(({ path }) => path)).toEqual(['image', 'env']);
});

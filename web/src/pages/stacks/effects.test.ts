import { expect, test } from 'vitest';
import { effectLines, effectTitle } from './effects.ts';
import { describeResource } from './stacks.ts';

const GROUP = '/planes/radius/local/resourcegroups/shop';
const CACHE = `${GROUP}/providers/Radius.Data/redisCaches/cache`;

test('an effect names its resource, its objects with their namespaces, and its outputs', () => {
  const id = '/planes/kubernetes/local/namespaces/staging/providers/apps/StatefulSet/redis';
  const objects = [{ id, action: 'Replace', paths: ['spec.selector'] }];
  const effect = { id: CACHE, effect: 'Replace', objects, outputs: ['host'] };
  expect(effectTitle(effect)).toBe('For cache (Radius.Data/redisCaches)');
  expect(effectLines(effect).map(({ action, text }) => `${action} ${text}`)).toEqual([
    'Replace staging/redis (apps/StatefulSet): spec.selector',
    'Update the outputs host',
  ]);
});

test('several items of one list are named once', () => {
  const objects = [{ address: 'web', action: 'Update', paths: ['args.0', 'env.0', 'env.1', 'env.2.value', 'image'] }];
  const [line] = effectLines({ id: CACHE, effect: 'Update', objects });
  expect(line?.text).toBe('web: args.0, 2 items of env, env.2.value, image');
});

test('the loss of data is shown even for a resource that the user may not read', () => {
  expect(effectLines({ id: 'db', effect: 'Update', withdrawn: ['host'] })).toMatchObject([
    { action: 'Delete', tone: 'bad' },
  ]);
  expect(effectLines({ effect: 'Replace', dataLoss: true })).toMatchObject([{ action: 'Delete', tone: 'bad' }]);
});

test("a resource of the Radius extension has its name, no scope, and the control plane's id", () => {
  const resource = {
    id: '/planes/Radius/type/Radius.Data%2FredisCaches/properties.name/cache',
    scope: { type: 'Cluster' },
    extension: { name: 'Radius', configId: GROUP },
    type: 'Radius.Data/redisCaches',
    identifiers: { name: 'cache' },
  };
  expect(describeResource(resource)).toEqual({ name: 'cache', type: resource.type, scope: '', node: CACHE });
});

import { expect, test } from 'vitest';
import { withoutRepeats } from './chain.ts';

const cause = (kind: string, name: string) => ({ id: `/${name}`, kind, name, reason: '', message: '' });
const container = cause('Applications.Core/containers', 'web');

test.each([
  ['an adopted workload appears once', [container, cause('Deployment', 'web')], ['Deployment']],
  ['a resource that leads elsewhere stays', [container, cause('Recipe', 'db')], [container.kind, 'Recipe']],
  ['a resource that is the root cause stays', [cause('Deployment', 'web'), container], ['Deployment', container.kind]],
])('%s', (_, chain, want) => {
  expect(withoutRepeats(chain).map(({ kind }) => kind)).toEqual(want);
});

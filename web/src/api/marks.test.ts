import { expect, test } from 'vitest';
import { byKey, sample } from '../graph/samples.ts';
import { applicationsOf, sortApplications } from '../overview/applications.ts';
import { withMarks } from './marks.ts';
import type { DriftReport, Plan } from './types.gen.ts';

const [application, environment] = ['/shop', '/staging'];
const nodes = byKey([
  sample('staging', [], { layer: 'environment' }),
  sample('shop', [], { layer: 'application', environment }),
  sample('blog', [], { layer: 'application', environment }),
  sample('web', ['api'], { application, environment }),
  sample('api', [], { application, environment }),
  sample('set', [], { layer: 'object', application, environment, resource: '/api' }),
]);
const fields = [{ path: '/spec/containers/0/args/1', manager: 'kubectl-edit' }];
const deleted = { id: '/gone', kind: 'Service', name: 'web' };
const drift = [
  { id: '/API', application, environment, objects: [{ id: '/SET', kind: 'Deployment', name: 'api', fields }] },
  { id: '/web', application, environment, objects: [deleted, deleted], omitted: 1 },
] as DriftReport[];
const ofApi = 'kubectl-edit changed args in Deployment api.';
const ofWeb = 'Service web was deleted, and there are 2 more changes.';

test('nothing that has drifted is Ready, and each drift is a problem of its own', () => {
  const marked = withMarks(nodes, { drift, plans: [] });
  expect([...marked.values()].filter(({ health }) => health === 'Ready')).toEqual([nodes.get('/blog')]);
  const { health, problems } = applicationsOf(marked).get(application)!;
  expect([health, ...problems.map(({ reason }) => reason)]).toEqual(['Drifted', ofApi, ofWeb]);
});

test('drift does not hide a worse health', () => {
  const failed = new Map(nodes).set('/api', { ...nodes.get('/api')!, health: 'Failed', reason: 'It crashes.' });
  const node = withMarks(failed, { drift, plans: [] }).get('/api');
  expect(node).toMatchObject({ health: 'Failed', reason: 'It crashes.', drift: ofApi });
});

test.each([
  ['the resources that it lists', { target: '/stack', affected: ['/shop', '/API', '/new'] }, 'staging shop api'],
  ['only its target, as one of an earlier release does', { target: '/web' }, 'staging shop web'],
  ['the environment that demands its approval', { target: '/stack', environments: ['/staging'] }, 'staging'],
])('a waiting plan marks %s', (_, plan, want) => {
  const marked = [...withMarks(nodes, { drift: [], plans: [{ name: 'p', ...plan } as Plan] }).values()];
  expect(marked.flatMap(({ name, plans }) => plans?.map(() => name) ?? []).join(' ')).toBe(want);
  expect(marked.every(({ health }) => health === 'Ready')).toBe(true);
});

test('an application whose plan waits comes before the other ready ones', () => {
  const marked = withMarks(nodes, { drift: [], plans: [{ name: 'p', target: '/web' } as Plan] });
  expect(sortApplications([...applicationsOf(marked).values()], '').map(({ name }) => name)).toEqual(['shop', 'blog']);
});

test('a finding marks its subject and what contains that, unless it is a note, and changes no health', () => {
  const markedBy = (severity: string) => {
    const subject = { id: '/API', application, environment };
    const findings = [{ subject, severity, source: 'any', reason: 'OfAnyKind', summary: '' }];
    return [...withMarks(nodes, { drift: [], plans: [], findings }).values()].filter((node) => node.findings);
  };
  expect(markedBy('warning').map(({ name }) => name)).toEqual(['staging', 'shop', 'api']);
  expect(markedBy('error').map(({ health }) => health)).toEqual(['Ready', 'Ready', 'Ready']);
  expect(markedBy('note')).toEqual([]);
});

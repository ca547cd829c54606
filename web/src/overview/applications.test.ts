import { expect, test } from 'vitest';
import type { TopologyNode } from '../api/types.gen.ts';
import { byKey, sample } from '../graph/samples.ts';
import { applicationsOf, backupsOf, countsOf, filterApplications, OUTSIDE, sortApplications } from './applications.ts';

const application = (name: string, health: string) =>
  sample(name, [], { layer: 'application', environment: '/staging', health, reason: 'Its own reason.' });
const member = (name: string, health: string, uses: string[] = [], fields: Partial<TopologyNode> = {}) =>
  sample(name, uses, { application: '/shop', resource: `/${name}`, health, reason: `About ${name}.`, ...fields });
const part = (name: string, layer: string, health: string, uses: string[] = []) =>
  member(name, health, uses, { layer, resource: '/db' });

test.each([
  {
    name: 'a failed object is a problem of its resource, and not of those that use it',
    health: 'Failed',
    members: [
      member('web', 'Degraded', ['db']),
      member('db', 'Degraded', ['run']),
      part('run', 'recipe', 'Degraded', ['set']),
      part('set', 'object', 'Failed'),
    ],
    want: ['db things set Failed About set.'],
  },
  {
    name: 'a failed resource says more than its recipe',
    health: 'Failed',
    members: [part('run', 'recipe', 'Failed'), member('db', 'Failed', ['run'])],
    want: ['db Failed About db.'],
  },
  {
    name: 'independent problems each have a line, the worst first',
    health: 'Failed',
    members: [member('db', 'Progressing'), member('web', 'Failed', ['db']), member('fine', 'Ready')],
    want: ['web Failed About web.', 'db Progressing About db.'],
  },
  {
    name: 'a failure in another application is shown at the member that uses it',
    health: 'Degraded',
    members: [member('web', 'Degraded', ['db']), member('db', 'Failed', [], { application: '/other' })],
    want: ['web Degraded About web.'],
  },
  {
    name: "members that wait for each other leave the application's reason",
    health: 'Progressing',
    members: [member('a', 'Progressing', ['b']), member('b', 'Progressing', ['a'])],
    want: ['shop Progressing Its own reason.'],
  },
  { name: 'an unknown object is no problem', health: 'Ready', members: [part('x', 'object', 'Unknown')], want: [] },
])('$name', ({ health, members, want }) => {
  const { problems } = applicationsOf(byKey([application('shop', health), ...members])).get('/shop')!;
  expect(
    problems.map(({ name, part, health, reason }) => [name, part, health, reason].filter(Boolean).join(' ')),
  ).toEqual(want);
});

const all = [
  ...applicationsOf(
    byKey([
      application('shop', 'Ready'),
      application('bank', 'Ready'),
      application('mail', 'Failed'),
      member('Cache', 'Ready'),
      sample('shared', [], { environment: '/staging', health: 'Progressing' }),
    ]),
  ).values(),
];
const names = (applications: typeof all) => applications.map(({ name }) => name);

test('what belongs to no application is listed, but not counted', () => {
  expect(names(filterApplications(all, 'NotReady', ''))).toEqual(['mail', OUTSIDE]);
  expect(Object.fromEntries(countsOf(all))).toEqual({ Ready: 2, Failed: 1 });
});

test('a text finds applications by their environment and their members', () => {
  expect(names(filterApplications(all, 'Ready', 'STAGING cache'))).toEqual(['shop']);
});

test('applications are sorted by health, name or size', () => {
  expect(names(sortApplications(all, ''))).toEqual(['mail', OUTSIDE, 'bank', 'shop']);
  expect(names(sortApplications(all, 'name'))).toEqual(['bank', 'mail', 'shop', OUTSIDE]);
  expect(names(sortApplications(all, 'size'))).toEqual(['shop', OUTSIDE, 'bank', 'mail']);
});

test('a discovered dependency hides no problem, and the other end of a connection is no member', () => {
  const web = member('web', 'Progressing', [], { edges: [{ to: '/api', kind: 'Found' }] });
  const peer = sample('books', [], { application: '/ledger', outline: true });
  const all = applicationsOf(byKey([application('shop', 'Failed'), web, member('api', 'Failed'), peer]));
  expect([...all.keys()]).toEqual(['/shop']);
  expect(all.get('/shop')!.problems.map(({ name }) => name)).toEqual(['api', 'web']);
});

test('a last backup does not stand for a database that has none', () => {
  const database = (name: string, backups?: TopologyNode['backups']) =>
    member(name, 'Ready', [], { layer: 'resource', type: 'Radius.Data/mySqlDatabases', backups });
  const members = [
    database('orders', { lastBackup: '2027-01-02T03:00:00Z' }),
    database('ledger'),
    member('web', 'Ready'),
  ];
  const shop = applicationsOf(byKey([application('shop', 'Ready'), ...members])).get('/shop')!;
  expect(backupsOf(shop)).toEqual({ oldest: '2027-01-02T03:00:00Z', lacking: ['ledger'], failing: [] });
});

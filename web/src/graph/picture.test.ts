import { expect, test } from 'vitest';
import { ALL, type Nodes } from './box.ts';
import { captionOf } from './caption.ts';
import { pictureOf, sameStructure, type Picture } from './picture.ts';
import { byKey, installation, microservices, sample, seeded } from './samples.ts';

const large = byKey(installation(10_000));
const membersOf = ({ boxes }: Picture) => boxes.flatMap((box) => box.fold?.members ?? [box.key]).sort();

test('a small topology is not folded, and its applications are frames', () => {
  const { boxes, frames } = pictureOf(byKey(installation(60)));
  expect(boxes.length + frames.length).toBe(60);
  expect(boxes.find(({ key }) => key === '/app-0000/web')!.frame).toBe('/app-0000');
  expect(boxes.find(({ key }) => key === '/shared')!.frame).toBe('/production');
});

test('each of many applications is a card in its environment, until it is opened or a member is selected', () => {
  const nodes = byKey(installation(400));
  const picture = pictureOf(nodes);
  expect(picture.frames.map(({ key }) => key)).toEqual(['/production']);
  expect(picture.boxes[0]).toMatchObject({ key: 'application /app-0000', frame: '/production' });
  expect(membersOf(picture)).toHaveLength(nodes.size - 1);
  for (const { frames } of [
    pictureOf(nodes, { unfolded: ['application /app-0001'] }),
    pictureOf(nodes, { revealed: ['/app-0001/web'] }),
  ]) {
    expect(frames.map(({ key }) => key)).toEqual(['/production', '/app-0001']);
  }
  expect(pictureOf(nodes, { unfolded: ['resource'] }).boxes.map(({ key }) => key)).toContain('resource.0');
});

/** Returns a database with its recipe and two objects, of which the first has the given health. */
function provisioned(health = 'Ready'): Nodes {
  const names = ['planes/kubernetes/local/server', 'planes/kubernetes/local/secret'];
  const recipe = { name: 'default', layer: 'recipe', resource: '/db', detail: 'file:///recipes/redis/template.json' };
  const objects = names.map((name, i) =>
    sample(name, [], { layer: 'object', resource: '/db', health: i ? 'Unknown' : health }),
  );
  return byKey([sample('db', ['run']), sample('run', names, recipe), ...objects]);
}

const captionsOf = (nodes: Nodes, { boxes } = pictureOf(nodes)) =>
  boxes.map((box) => ({ name: box.name, ...captionOf(box, nodes) }));

test('a database is one card, whose recipe and objects open on request', () => {
  const nodes = provisioned();
  expect(pictureOf(nodes)).toMatchObject({ boxes: [{ key: '/db', parts: { state: 'closed' } }], links: [] });
  const open = pictureOf(nodes, { unfolded: ['object /db'] });
  expect(open.links).toHaveLength(3);
  expect(captionsOf(nodes, open)[1]).toMatchObject({ name: 'redis', kind: 'Recipe', detail: 'for db' });
  expect(pictureOf(nodes, { revealed: ['/planes/kubernetes/local/secret'] }).boxes).toHaveLength(4);
});

test('the card of a database has the failure of an object, but not an unknown state', () => {
  expect(captionsOf(provisioned('Failed'))).toMatchObject([{ health: 'Failed' }]);
  expect(captionsOf(provisioned())).toMatchObject([{ health: 'Ready' }]);
});

test('a database that is scaled to zero is called stopped', () => {
  expect(captionsOf(byKey([sample('db', [], { stopped: true })]))).toMatchObject([{ health: 'Stopped' }]);
});

const workload = (name: string, uses: string[] = [], fields = {}) =>
  sample(name, uses, { layer: 'workload', ...fields });
const adopted = (name: string) => sample(name, ['server'], { owner: `Recipe/${name}`, health: 'Degraded' });

test('an adopted database and its server are one card, which has the clients of both', () => {
  const server = workload('server', [], { health: 'Failed', detail: '0/1 pods' });
  const nodes = byKey([workload('web', ['db', 'server']), workload('job', ['server']), server, adopted('db')]);
  const picture = pictureOf(nodes, { revealed: ['/server'] });
  expect(picture.links.map(({ from, to }) => from + to)).toEqual(['/job/db', '/web/db']);
  expect(captionsOf(nodes, picture)[2]).toMatchObject({ name: 'db', health: 'Failed', detail: '0/1 pods' });
  expect(pictureOf(nodes, { unfolded: ['object /db'] }).boxes).toHaveLength(4);
});

test.each([
  ['has two databases', [workload('server'), adopted('other')]],
  ['belongs to another application', [workload('server', [], { application: '/other' })]],
])('a server that %s keeps its card', (_, others) => {
  expect(pictureOf(byKey([adopted('db'), ...others])).boxes.map(({ key }) => key)).toContain('/server');
});

test.each([
  ['Applications.Core/extenders', 'Memcached', 'Memcached'],
  ['Applications.Core/extenders', undefined, 'Resource'],
  ['Applications.Core/secretStores', undefined, 'Secret store'],
  ['My.Company/accessPolicies', undefined, 'Access policy'],
  ['core/ConfigMap', undefined, 'ConfigMap'],
])('the card of the type %s with the server %s says "%s"', (type, technology, kind) => {
  const nodes = byKey([{ ...adopted('db'), type }, workload('server', [], { technology })]);
  expect(captionsOf(nodes)).toMatchObject([{ kind }]);
});

test('a link is found unless one of its edges is declared', () => {
  const edges = (...kinds: string[]) => ({ edges: kinds.map((kind) => ({ to: '/db', kind })) });
  const clients = [workload('a', [], edges('Found')), workload('b', [], edges('Found', 'Connection', 'Found'))];
  expect(pictureOf(byKey([...clients, sample('db')])).links.map(({ evidence }) => evidence)).toEqual([
    'found',
    undefined,
  ]);
});

test('an entry point is one card with its address, and a link to each workload behind it', () => {
  const behind = (name: string, address: string) =>
    workload(name, [], { entryPoints: [{ kind: 'Ingress', namespace: 'shop', name: 'public', addresses: [address] }] });
  const nodes = byKey([behind('api', 'https://api.example.com'), behind('web', 'https://example.com')]);
  expect(captionsOf(nodes)[0]).toMatchObject({ name: 'api.example.com', kind: 'Ingress', detail: 'and 1 more' });
  expect(pictureOf(nodes).links.map(({ to }) => to)).toEqual(['/api', '/web']);
});

test('a workload has its link to a Recipe that is absent', () => {
  const nodes = byKey([workload('web', ['planes/kubernetes/local/namespaces/shop/providers/radapp.io/Recipe/queue'])]);
  const { boxes, links } = pictureOf(nodes);
  expect(captionsOf(nodes)[0]).toMatchObject({ name: 'queue', kind: 'Recipe', detail: 'not available' });
  expect(links).toEqual([{ from: '/web', to: boxes[0]!.key, label: '' }]);
});

test.each([
  ['orders', 'orders', ''],
  ['db', 'web-db', ''],
  ['product-catalog-addr', 'productcatalogservice', ''],
  ['redis', 'db', 'redis'],
  ['orders-replica', 'orders', 'orders-replica'],
])('the connection %s to %s has the label "%s"', (name, target, label) => {
  const edges = [{ to: `/${target}`, kind: 'Connection', name }];
  expect(pictureOf(byKey([sample('web', [], { edges }), sample(target)])).links).toMatchObject([{ label }]);
});

test('the links of a service that nearly everything uses are set apart, but not its own dependencies', () => {
  const { boxes, links } = pictureOf(byKey(microservices()));
  const hubs = boxes.filter(({ users }) => users);
  expect(hubs.map(({ name, users }) => `${name} ${users}`)).toEqual(['feature-flags 12', 'telemetry-collector 18']);
  expect(links.filter(({ to }) => hubs.some(({ key }) => key === to))).toEqual([]);
  expect(links).toContainEqual({ from: '/telemetry-collector', to: '/trace-store', label: '' });
});

test('shared services keep their links if there are no others to bury', () => {
  const workers = Array.from({ length: 12 }, (_, i) => workload(`w${i}`, ['db', 'cache']));
  expect(pictureOf(byKey([...workers, sample('db'), sample('cache')])).links).toHaveLength(24);
});

test('the picture of one application has no frames, and says whose the other cards are', () => {
  const db = sample('db', [], { application: '/ledger', team: 'books' });
  const nodes = byKey([workload('web', ['db'], { application: '/bank' }), db]);
  const { boxes, frames } = pictureOf(nodes, { subject: '/bank' });
  expect([frames, boxes.map(({ place }) => place)]).toEqual([[], [undefined, 'in ledger, team books']]);
});

test('an environment counts its applications that are not ready, and is not called failed', () => {
  const fields = { health: 'Failed', environment: '/prod' };
  const nodes = byKey([
    sample('prod', [], { ...fields, layer: 'environment' }),
    sample('a', [], { ...fields, layer: 'application' }),
  ]);
  const caption = captionOf(pictureOf(nodes).frames[0]!, nodes);
  expect(caption).toMatchObject({ health: '', detail: '1 needs attention' });
});

test('a grant says what it is and in which cloud, and is never folded with the objects', () => {
  const grant = sample('planes/azure/azurecloud/g', [], { layer: 'grant', name: 'Blob Reader', resource: '/web' });
  const nodes = byKey([grant, ...installation(20)]);
  const box = pictureOf(nodes).boxes.find(({ key }) => key === grant.id)!;
  expect([captionOf(box, nodes).kind, box.place]).toEqual(['Grant', 'Azure']);
});

test('links to absent nodes are left out, and the connections between two nodes share a link', () => {
  const edges = ['read', 'write'].map((name) => ({ to: '/DB', kind: 'Connection', name }));
  const { links } = pictureOf(byKey([sample('web', [], { edges }), sample('db', ['absent'])]));
  expect(links).toEqual([{ from: '/web', to: '/db', label: 'read, write' }]);
});

test('ten thousand nodes are folded into one box for each layer', () => {
  const { boxes, links } = pictureOf(large);
  expect(boxes.map(({ key }) => key)).toEqual([
    '/production',
    'application',
    'workload',
    'resource',
    'recipe',
    'object',
  ]);
  expect(links.map(({ from, to }) => `${from} ${to}`)).toEqual([
    'workload resource',
    'resource recipe',
    'recipe object',
  ]);
});

test('each step of unfolding adds few boxes, and every node remains in exactly one box', () => {
  const random = seeded(7);
  const keys = [...large.keys()].sort().join();
  const unfolded: string[] = [];
  let picture = pictureOf(large);
  for (let step = 0; step < 20; step++) {
    const folds = picture.boxes.filter(({ fold }) => fold);
    unfolded.push(folds[random(folds.length)]!.key);
    const next = pictureOf(large, { unfolded });
    expect(next.boxes.map(({ key }) => key)).not.toContain(unfolded.at(-1));
    expect(next.boxes.length - picture.boxes.length).toBeLessThan(24);
    expect(membersOf(next).join() === keys).toBe(true);
    picture = next;
  }
});

test('four steps lead to a node, even if ten thousand differ only in their names', () => {
  const nodes = byKey(Array.from({ length: 10_000 }, (_, i) => sample(`n${i}`)));
  const steps = ['resource', 'resource.0', 'resource.0.0', 'resource.0.0.0'];
  expect(pictureOf(nodes, { unfolded: steps.slice(0, 3) }).boxes[0]!.name).toMatch(/^n0 – n\d+$/);
  expect(pictureOf(nodes, { unfolded: steps }).boxes[0]).toMatchObject({ key: '/n0', layer: 'resource' });
});

test('a revealed node is taken out of its fold', () => {
  const picture = pictureOf(large, { revealed: ['/app-0100/web'] });
  expect(picture.boxes.map(({ key }) => key)).toContain('/app-0100/web');
  expect(membersOf(picture)).toHaveLength(large.size);
});

test('unfolding everything leaves no fold', () => {
  const { boxes, frames } = pictureOf(large, { unfolded: [ALL] });
  expect(boxes.length + frames.length).toBe(large.size);
});

test('a fold shows its size and its worst health', () => {
  const nodes = byKey(
    Array.from({ length: 1200 }, (_, i) =>
      sample(`n${i}`, [], { health: ['Failed', 'Degraded', 'Failed'][i] ?? 'Ready' }),
    ),
  );
  const caption = captionOf(pictureOf(nodes).boxes[0]!, nodes);
  expect(caption).toMatchObject({ kind: '1,200 resources', health: 'Failed', detail: '2 of 1,200' });
});

test('the picture does not depend on the order of the nodes', () => {
  expect(pictureOf(byKey(installation(200).reverse()))).toEqual(pictureOf(byKey(installation(200))));
});

test('health is not part of the structure, but edges and membership are', () => {
  const same = (node: ReturnType<typeof sample>) => sameStructure(byKey([sample('a', ['b'])]), byKey([node]));
  expect(same(sample('a', ['b'], { health: 'Failed', detail: '0/1 pods', revision: '2' }))).toBe(true);
  expect(same(sample('a', ['c']))).toBe(false);
  expect(same(sample('a', ['b'], { application: '/shop' }))).toBe(false);
  expect(same(sample('other', ['b']))).toBe(false);
});

test('the cards of applications name their teams, and have an arrow for the edges between their members', () => {
  const nodes = byKey(installation(400));
  const web = nodes.get('/app-0000/web')!;
  nodes.set('/app-0000/web', { ...web, edges: [{ to: '/app-0001/web', kind: 'Found' }] });
  nodes.set('/app-0000', { ...nodes.get('/app-0000')!, team: 'bank' });
  const { boxes, links } = pictureOf(nodes);
  expect(links).toContainEqual({
    from: 'application /app-0000',
    to: 'application /app-0001',
    label: '',
    evidence: 'found',
  });
  expect(captionOf(boxes[0]!, nodes).kind).toBe('team bank');
});

/** Returns about 300 applications in 30 teams, in which the first calls the second. */
function company(): Nodes {
  const nodes = byKey(installation(4000));
  [...nodes.values()].filter(({ layer }) => layer === 'application').forEach((node, i) => (node.team = `t${i % 30}`));
  nodes.get('/app-0000/web')!.edges!.push({ to: '/app-0001/web', kind: 'Found' });
  return nodes;
}

test('hundreds of applications are folded by team, with the arrows between the teams', () => {
  const nodes = company();
  const picture = pictureOf(nodes);
  expect(picture.boxes.filter(({ layer }) => layer === 'team')).toHaveLength(30);
  expect(membersOf(picture)).toHaveLength(nodes.size - 1);
  expect(picture.links).toContainEqual({
    from: 'team /production t0',
    to: 'team /production t1',
    label: '',
    evidence: 'found',
  });
  const { links } = pictureOf(nodes, { unfolded: ['team /production t0'] });
  expect(links).toContainEqual({
    from: 'application /app-0000',
    to: 'team /production t1',
    label: '',
    evidence: 'found',
  });
});

test('among the folds of layers, applications have the arrows between their members', () => {
  const { links } = pictureOf(company(), { unfolded: ['application', 'application.0', 'application.0.0'] });
  expect(links).toContainEqual({ from: '/app-0000', to: '/app-0001', label: '', evidence: 'found' });
});

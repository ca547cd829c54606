import { expect, test } from 'vitest';
import { ALL, pictureOf, sameStructure, type Picture } from './picture.ts';
import { byKey, installation, sample, seeded } from './samples.ts';
import { captionOf, placesOf } from './scene.ts';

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
  for (const { frames } of [pictureOf(nodes, ['application /app-0001']), pictureOf(nodes, [], ['/app-0001/web'])]) {
    expect(frames.map(({ key }) => key)).toEqual(['/production', '/app-0001']);
  }
  expect(pictureOf(nodes, ['resource']).boxes.map(({ key }) => key)).toContain('resource.0');
});

test('the Kubernetes objects of a resource share a card', () => {
  const names = Array.from({ length: 20 }, (_, i) => `planes/kubernetes/local/o${i}`);
  const nodes = byKey([sample('db', names), ...names.map((n) => sample(n, [], { layer: 'object', resource: '/db' }))]);
  expect(pictureOf(nodes).links).toEqual([{ from: '/db', to: 'object /db', label: '' }]);
  expect(pictureOf(nodes, ['object /db']).boxes).toHaveLength(21);
  expect(pictureOf(nodes, [], [`/${names[3]}`]).boxes).toHaveLength(21);
});

test('a recipe joins the card of its objects, and is named after its template', () => {
  const names = Array.from({ length: 20 }, (_, i) => `planes/kubernetes/local/o${i}`);
  const recipe = { name: 'default', layer: 'recipe', resource: '/db', detail: 'file:///recipes/redis/template.json' };
  const objects = names.map((name) => sample(name, [], { layer: 'object', resource: '/db' }));
  const nodes = byKey([sample('db', ['run']), sample('run', names, recipe), ...objects]);
  const captions = (...unfolded: string[]) =>
    pictureOf(nodes, unfolded).boxes.map((box) => captionOf(box, nodes, placesOf(nodes)));
  expect(captions()).toMatchObject([
    { name: 'db' },
    { name: 'Objects of db', kind: '20 objects', detail: 'from redis' },
  ]);
  expect(captions('object /db')[1]).toMatchObject({ name: 'redis', kind: 'Recipe', detail: 'for db' });
});

test('an environment counts its applications that are not ready, and is not called failed', () => {
  const fields = { health: 'Failed', environment: '/prod' };
  const nodes = byKey([
    sample('prod', [], { ...fields, layer: 'environment' }),
    sample('a', [], { ...fields, layer: 'application' }),
  ]);
  const caption = captionOf(pictureOf(nodes).frames[0]!, nodes, { cluster: false, namespace: false });
  expect(caption).toMatchObject({ health: '', detail: '1 needs attention' });
});

test('a grant says what it is and in which cloud, and is never folded with the objects', () => {
  const grant = sample('planes/azure/azurecloud/g', [], { layer: 'grant', name: 'Blob Reader', resource: '/web' });
  const nodes = byKey([grant, ...installation(20)]);
  const box = pictureOf(nodes).boxes.find(({ key }) => key === grant.id)!;
  expect(captionOf(box, nodes, { cluster: false, namespace: false })).toMatchObject({ kind: 'Grant', place: 'Azure' });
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
    const next = pictureOf(large, unfolded);
    expect(next.boxes.map(({ key }) => key)).not.toContain(unfolded.at(-1));
    expect(next.boxes.length - picture.boxes.length).toBeLessThan(24);
    expect(membersOf(next).join() === keys).toBe(true);
    picture = next;
  }
});

test('four steps lead to a node, even if ten thousand differ only in their names', () => {
  const nodes = byKey(Array.from({ length: 10_000 }, (_, i) => sample(`n${i}`)));
  const steps = ['resource', 'resource.0', 'resource.0.0', 'resource.0.0.0'];
  expect(pictureOf(nodes, steps.slice(0, 3)).boxes[0]!.fold!.title).toMatch(/^n0 – n\d+$/);
  expect(pictureOf(nodes, steps).boxes[0]).toEqual({ key: '/n0', layer: 'resource' });
});

test('a revealed node is taken out of its fold', () => {
  const picture = pictureOf(large, [], ['/app-0100/web']);
  expect(picture.boxes).toContainEqual({ key: '/app-0100/web', layer: 'workload' });
  expect(membersOf(picture)).toHaveLength(large.size);
});

test('unfolding everything leaves no fold', () => {
  const { boxes, frames } = pictureOf(large, [ALL]);
  expect(boxes.length + frames.length).toBe(large.size);
});

test('a fold shows its size and its worst health', () => {
  const nodes = byKey(
    Array.from({ length: 1200 }, (_, i) =>
      sample(`n${i}`, [], { health: ['Failed', 'Degraded', 'Failed'][i] ?? 'Ready' }),
    ),
  );
  const caption = captionOf(pictureOf(nodes).boxes[0]!, nodes, { cluster: false, namespace: false });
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
  expect(links).toContainEqual({ from: 'application /app-0000', to: 'application /app-0001', label: '' });
  expect(captionOf(boxes[0]!, nodes, placesOf(nodes)).place).toBe('team bank');
});

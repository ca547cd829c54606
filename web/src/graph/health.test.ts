import { expect, test } from 'vitest';
import { withDerivedHealth } from './health.ts';
import { pathOf } from './path.ts';
import { byKey, sample, tangle } from './samples.ts';

const failed = { health: 'Failed', reason: 'The image does not exist.' };

test('a node that uses a failed one through others is degraded, and names it', () => {
  const nodes = byKey([
    sample('web', ['DB', 'absent']),
    sample('db', ['pod']),
    sample('pod', ['disk'], failed),
    sample('disk'),
  ]);
  const result = withDerivedHealth(nodes);
  expect(result.get('/web')).toMatchObject({ health: 'Degraded', reason: 'It uses pod, which has failed.' });
  expect(result.get('/pod')).toBe(nodes.get('/pod'));
  expect(result.get('/disk')).toBe(nodes.get('/disk'));
  expect(nodes.get('/web')!.health).toBe('Ready');
});

test('applications and environments have the worst health of their members', () => {
  const where = { application: '/Shop', environment: '/prod' };
  const result = withDerivedHealth(
    byKey([
      sample('prod', [], { layer: 'environment' }),
      sample('shop', [], { layer: 'application', environment: '/prod' }),
      sample('blog', [], { layer: 'application', environment: '/prod' }),
      sample('web', ['db'], where),
      sample('db', [], { ...where, ...failed }),
      sample('job', [], { ...where, health: 'Progressing' }),
    ]),
  );
  const expected = { health: 'Failed', reason: 'db is Failed: The image does not exist.' };
  expect(result.get('/shop')).toMatchObject(expected);
  expect(result.get('/prod')).toMatchObject(expected);
  expect(result.get('/blog')!.health).toBe('Ready');
});

test('in cyclic graphs, exactly the nodes that can reach a failure are degraded', () => {
  for (let seed = 0; seed < 50; seed++) {
    const nodes = byKey(tangle(seed, 30));
    const reaches = (key: string, seen: Set<string>): boolean => {
      const node = seen.has(key) ? undefined : nodes.get(key);
      return Boolean(node && (node.health === 'Failed' || node.edges!.some(({ to }) => reaches(to, seen.add(key)))));
    };
    for (const [key, { health }] of withDerivedHealth(nodes)) {
      const own = nodes.get(key)!.health;
      expect(health, `seed ${seed}, ${key}`).toBe(own === 'Ready' && reaches(key, new Set()) ? 'Degraded' : own);
    }
  }
});

test('a chain may be longer than the call stack', () => {
  const chain = Array.from({ length: 30_000 }, (_, i) => sample(`n${i}`, [`n${i + 1}`]));
  expect(withDerivedHealth(byKey([...chain, sample('n30000', [], failed)])).get('/n0')!.health).toBe('Degraded');
});

test('the path of a node has its users and what it uses, but not the other nodes that its users use', () => {
  const nodes = byKey([
    sample('web', ['db', 'cache']),
    sample('db', ['pod', 'absent']),
    sample('pod', ['db']),
    sample('cache'),
  ]);
  expect([...pathOf(nodes, '/db')]).toEqual(['/db', '/pod', '/web']);
  expect(pathOf(nodes, '/absent').size).toBe(0);
});

// This file generates topologies for the tests and the benchmarks. The same seed gives the same topology.
import type { TopologyNode } from '../api/types.gen.ts';

/** Returns a function that returns pseudo-random integers from 0 to below its argument. */
export function seeded(seed: number): (below: number) => number {
  return (below) => {
    seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
    return Math.floor((seed / 2 ** 32) * below);
  };
}

/** Returns a Ready resource with the id /NAME and dependencies on the named nodes. */
export function sample(name: string, uses: string[] = [], fields: Partial<TopologyNode> = {}): TopologyNode {
  const edges = uses.map((to) => ({ to: `/${to}`, kind: 'Dependency' }));
  return { id: `/${name}`, name, type: 'Test/things', layer: 'resource', health: 'Ready', edges, ...fields };
}

export function byKey(nodes: TopologyNode[]): Map<string, TopologyNode> {
  return new Map(nodes.map((node) => [node.id.toLowerCase(), node]));
}

/** Returns nodes with random edges, which include cycles, loops and missing targets. */
export function tangle(seed: number, count: number, applications = 0): TopologyNode[] {
  const random = seeded(seed);
  return Array.from({ length: count }, (_, i) =>
    sample(`n${i}`, [], {
      layer: ['workload', 'resource', 'recipe', 'object'][random(4)],
      application: applications && random(4) ? `/app${random(applications)}` : undefined,
      health: random(8) ? 'Ready' : 'Failed',
      edges: Array.from({ length: random(4) }, () => ({
        to: `/n${random(count + 1)}`,
        kind: 'Connection',
        name: random(3) ? undefined : 'x'.repeat(1 + random(20)),
      })),
    }),
  );
}

/** Returns an installation of applications in different shapes. A fifth of them also use one shared database. */
export function installation(count: number, seed = 1): TopologyNode[] {
  const random = seeded(seed);
  const environment = '/production';
  const nodes = [sample('production', [], { layer: 'environment' }), sample('shared', [], { environment })];
  for (let a = 0; nodes.length < count; a++) {
    const app = `app-${String(a).padStart(4, '0')}`;
    const where = { application: `/${app}`, environment, cluster: `cluster-${a % 3}`, namespace: app };
    const add = (name: string, layer: string, type: string, uses: string[] = []) => {
      const health = random(200) ? 'Ready' : 'Failed';
      nodes.push(sample(`${app}/${name}`, [], { name, layer, type, health, ...where }));
      const kind = layer === 'workload' ? 'Connection' : 'Output';
      const named = kind === 'Connection';
      nodes.at(-1)!.edges = uses.map((to) => ({ to: `/${app}/${to}`, kind, name: named ? to : undefined }));
    };
    nodes.push(sample(app, [], { layer: 'application', environment }));
    const resources = ['cache', 'db', 'queue'].slice(0, 1 + random(3));
    for (const name of ['web', 'api', 'worker'].slice(0, 1 + random(3))) {
      const uses = resources.filter((_, i) => !i || random(2));
      add(name, 'workload', 'apps/Deployment', uses);
    }
    if (!random(5)) nodes.at(-1)!.edges!.push({ to: '/shared', kind: 'Connection', name: 'shared' });
    for (const name of resources) {
      const objects = ['Deployment', 'Service', 'Secret'].slice(0, 1 + random(3));
      const ids = objects.map((kind) => `${name}-${kind.toLowerCase()}`);
      add(name, 'resource', 'Radius.Data/databases', [`${name}-recipe`]);
      add(`${name}-recipe`, 'recipe', 'recipe', ids);
      objects.forEach((kind, i) => add(ids[i]!, 'object', `core/${kind}`));
    }
  }
  return nodes.slice(0, count);
}

/** The workloads of `microservices`, each with those that it calls. */
const CALLS: Record<string, string[]> = {
  'traffic-simulator': ['edge-gateway'],
  'edge-gateway': ['storefront', 'thumbnail-renderer', 'operator-console'],
  storefront: ['reservations', 'timetable', 'recommendations', 'basket', 'exchange-rates', 'promotions'],
  reservations: ['basket', 'timetable', 'exchange-rates', 'card-payments', 'notifications', 'ticketing', 'events'],
  recommendations: ['timetable'],
  timetable: ['timetable-db'],
  basket: ['basket-cache'],
  ticketing: ['seat-allocation'],
  'revenue-accounting-and-settlement-worker': ['events', 'timetable-db'],
  'fraud-screening': ['events'],
  'operator-console': ['trace-store', 'metrics-store'],
  'telemetry-collector': ['trace-store', 'metrics-store', 'edge-gateway', 'timetable-db'],
  'thumbnail-renderer': [],
  'exchange-rates': [],
  promotions: [],
  'card-payments': [],
  notifications: [],
  'seat-allocation': [],
  events: [],
  'feature-flags': [],
  'trace-store': [],
  'metrics-store': [],
  'timetable-db': [],
  'basket-cache': [],
  'nightly-export': [],
};

/**
 * Returns the application /tickets as `radial adopt` leaves it: 25 workloads, of which most use a collector and many a
 * server of feature flags, two adopted databases, and an Ingress.
 */
export function microservices(): TopologyNode[] {
  const where = { application: '/tickets', cluster: 'local', namespace: 'tickets' };
  const databases = ['timetable-db', 'basket-cache'];
  const connection = (name: string, to = name) => ({ to: `/${to}`, kind: 'Connection', name });
  const workloads = Object.entries(CALLS).map(([name, calls], i) => {
    const shared = [i < 19 && 'telemetry-collector', i < 16 && i % 4 !== 3 && 'feature-flags'];
    const edges = [...calls, ...shared].flatMap((to) =>
      to && to !== name ? connection(to, databases.includes(to) ? `recipes/${to}` : to) : [],
    );
    const images = [{ container: name, image: `example.com/tickets:2.14.0-${name}` }];
    const fields = { layer: 'workload', owner: `Deployment/${name}`, detail: '1/1 pods', edges, images };
    return sample(name, [], { ...where, ...fields });
  });
  workloads[1]!.entryPoints = [
    { kind: 'Ingress', namespace: 'tickets', name: 'public', addresses: ['https://tickets.example.com'] },
  ];

  const recipes = databases.map((name) =>
    sample(`recipes/${name}`, [], { ...where, name, owner: `Recipe/${name}`, edges: [connection(name)] }),
  );
  return [sample('tickets', [], { layer: 'application' }), ...workloads, ...recipes];
}

/**
 * Returns the application /social: services that all have one file with the addresses of each other and of the
 * databases. Only the gateway, which calls the first service, and the client of the first database know their targets.
 */
export function sharingServices(services: number, databases: number): TopologyNode[] {
  const where = { application: '/social', layer: 'workload', cluster: 'local', namespace: 'social' };
  const add = (name: string, fields: Partial<TopologyNode>) =>
    sample(name, [], { ...where, owner: `Deployment/${name}`, ...fields });
  const numbered = (prefix: string, length: number) =>
    Array.from({ length }, (_, i) => `${prefix}-${String(i).padStart(2, '0')}`);
  const [holders, servers] = [numbered('service', services), numbered('db', databases)];
  const shared = { id: '1', name: 'file config.json' };
  const edgesOf = (name: string) =>
    [...holders, ...servers].flatMap((to) => (to === name ? [] : { to: `/${to}`, kind: 'Found', shared }));
  return [
    sample('social', [], { layer: 'application' }),
    add('gateway', { edges: [{ to: `/${holders[0]}`, kind: 'Found' }] }),
    add('backup', { edges: [{ to: `/${servers[0]}`, kind: 'Connection' }] }),
    ...holders.map((name) => add(name, { edges: edgesOf(name) })),
    ...servers.map((name) => add(name, { technology: 'MongoDB' })),
  ];
}

// This file makes one card of a resource and its parts: its recipe, its Kubernetes objects and its adopted servers.
import { keyOf } from '../api/client.ts';
import type { TopologyNode } from '../api/types.gen.ts';
import { ALL, type Box, type Nodes } from './box.ts';

/** Reports whether a node is the recipe or a Kubernetes object of a resource. */
export function isPart({ id, layer, resource }: TopologyNode): boolean {
  return Boolean(resource) && (layer === 'recipe' || (layer === 'object' && /^\/planes\/kubernetes\//i.test(id)));
}

/** Returns the entry of `unfolded` that opens the parts of a resource. */
export function partsKeyOf(resource: string): string {
  return `object ${resource}`;
}

/** Returns the workloads that run an adopted database. Its Recipe provisions nothing, and only names them. */
export function serversOf({ owner, edges = [], application }: TopologyNode, nodes: Nodes): TopologyNode[] {
  if (!owner?.startsWith('Recipe/') || edges.some(({ kind }) => kind === 'Recipe')) return [];
  const targets = new Set(edges.flatMap(({ to }) => nodes.get(keyOf(to)) ?? []));
  return [...targets].filter((n) => n.layer === 'workload' && keyOf(n.application) === keyOf(application));
}

/** Reports whether a part of a resource has failed. The resource itself is then only degraded. */
export function hasFailedPart(resource: TopologyNode, nodes: Nodes): boolean {
  const partsOf = ({ edges = [] }: TopologyNode) =>
    edges
      .flatMap(({ to }) => nodes.get(keyOf(to)) ?? [])
      .filter((n) => isPart(n) && keyOf(n.resource) === keyOf(resource.id));
  const parts = partsOf(resource);
  return [...parts, ...parts.flatMap(partsOf), ...serversOf(resource, nodes)].some(({ health }) => health === 'Failed');
}

/** Removes the boxes of parts, unless they are open or one of them is revealed. */
export function foldParts(boxes: Box[], nodes: Nodes, open: Set<string>, revealed: Set<string>): Box[] {
  const owners = ownersOf(boxes, nodes);
  const keysOf = new Map<string, string[]>();
  for (const [key, owner] of owners) if (!keysOf.get(owner)?.push(key)) keysOf.set(owner, [key]);

  // The card of a database is also that of its server, so selecting the server does not open it.
  const isRevealed = (key: string) => revealed.has(key) && isPart(nodes.get(key)!);
  const hidden = new Set<string>();
  const cards = boxes.map((box): Box => {
    const keys = keysOf.get(box.key);
    if (!keys) return box;
    if (open.has(ALL) || keys.some(isRevealed)) return { ...box, parts: { keys, state: 'pinned' } };
    if (open.has(partsKeyOf(box.key))) return { ...box, parts: { keys, state: 'open' } };
    for (const key of keys) hidden.add(key);
    return { ...box, parts: { keys, state: 'closed' } };
  });
  return cards.filter(({ key }) => !hidden.has(key));
}

/** Maps the key of each part to that of its resource. */
function ownersOf(boxes: Box[], nodes: Nodes): Map<string, string> {
  const drawn = new Set(boxes.map(({ key }) => key));
  const owners = new Map<string, string>();
  const databasesOf = new Map<string, string[]>();
  for (const key of drawn) {
    const node = nodes.get(key);
    if (!node) continue;
    const resource = keyOf(node.resource);
    if (isPart(node) && resource !== key && drawn.has(resource)) owners.set(key, resource);
    for (const { id } of serversOf(node, nodes))
      databasesOf.set(keyOf(id), [...(databasesOf.get(keyOf(id)) ?? []), key]);
  }

  // A server keeps its own card if it has several databases, or parts of its own.
  const resources = new Set(owners.values());
  for (const [server, databases] of databasesOf) {
    if (databases.length === 1 && drawn.has(server) && !resources.has(server)) owners.set(server, databases[0]!);
  }
  return owners;
}

import { keyOf, nameOf } from '../api/client.ts';
import type { MarkedNode } from '../api/marks.ts';
import type { TopologyNode } from '../api/types.gen.ts';
import { layerOf, rankOf } from '../graph/layers.ts';
import type { Nodes } from './filter.ts';

export interface Group {
  key: string;
  title: string;
  size: number;
}

export interface Row {
  key: string;
  node: MarkedNode;
  group: Group;
}

/** Compares by code point, which is several times faster than a collator for ten thousand names. */
export function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * Groups nodes by `type`, by `recipe` or else by layer. The order disregards health, so that rows do not move while
 * somebody reads them. `all` supplies the recipes that a filter has hidden.
 */
export function groupedRows(nodes: Nodes, by: string, all: Nodes): Row[] {
  const groups = new Map<string, Group>();
  const rows = [...nodes].map(([key, node]) => {
    const [groupKey, title] = groupOf(node, by, all);
    const group = groups.get(groupKey) ?? { key: groupKey, title, size: 0 };
    groups.set(groupKey, group);
    group.size++;
    return { key, node, group };
  });
  return rows.sort(
    (a, b) => compare(a.group.key, b.group.key) || compare(a.node.name, b.node.name) || compare(a.key, b.key),
  );
}

/** Returns the key of a node's group, by which groups are also sorted, and its title. */
function groupOf(node: TopologyNode, by: string, all: Nodes): [string, string] {
  if (by === 'type') return [keyOf(node.type), node.type];
  if (by !== 'recipe') return [rankOf(node.layer) + node.layer, layerOf(node.layer).title];
  const id = node.edges?.find((edge) => edge.kind === 'Recipe')?.to;
  if (!id) return ['\uffff', 'No recipe'];
  // Each resource has its own recipe node, so the same recipe is recognized by its type, its name and its template.
  const recipe = all.get(keyOf(id));
  const title = `${node.type}: ${recipe?.name ?? nameOf(id)}${recipe?.detail ? ` (${recipe.detail})` : ''}`;
  return [keyOf(title), title];
}

/** Describes what a node is. Most recipes are named "default", so a recipe is identified by its resource. */
export function kindOf(node: TopologyNode): string {
  if (node.layer === 'recipe') return `recipe of ${nameOf(node.resource)}`;
  // The kind of an adopted workload is that of its Kubernetes object, as in "Deployment/web".
  return (node.layer === 'workload' && node.owner?.split('/')[0]) || node.type;
}

import { createContext } from 'svelte';
import { nameOf } from '../api/client.ts';
import { healths, severityOf } from './health.ts';
import { isContainer, layerOf } from './layers.ts';
import type { Box, Nodes } from './picture.ts';

/** The state of a graph that its boxes show. Svelte Flow creates those, so they read it from the context. */
export interface Scene {
  readonly nodes: Nodes;
  readonly selected: string | undefined;
  /** The keys of the boxes on the selected node's path. */
  readonly path: ReadonlySet<string>;
  /** The key of the box that Tab leads to. */
  readonly active: string | undefined;
  readonly places: Places;
  activate(box: Box): void;
  focused(box: Box): void;
}

export const [getScene, setScene] = createContext<Scene>();

/** Whether a topology has several clusters and several namespaces. Only then do boxes name theirs. */
export interface Places {
  cluster: boolean;
  namespace: boolean;
}

export function placesOf(nodes: Nodes): Places {
  const [clusters, namespaces] = [new Set<string>(), new Set<string>()];
  for (const { cluster, namespace } of nodes.values()) {
    if (cluster) clusters.add(cluster);
    if (namespace) namespaces.add(namespace);
  }
  return { cluster: clusters.size > 1, namespace: namespaces.size > 1 };
}

/** The text of a box. */
export interface Caption {
  name: string;
  kind: string;
  /** It is empty for a frame whose application or environment is not among the nodes. */
  health: string;
  detail: string;
  place: string;
  reason?: string;
}

export function captionOf(box: Box, nodes: Nodes, places: Places): Caption {
  const layer = layerOf(box.layer);
  if (box.fold) {
    const { title, members } = box.fold;
    const counts = healths.map(() => 0);
    for (const key of members) counts[severityOf(nodes.get(key)?.health ?? 'Ready')]!++;
    const worst = counts.findLastIndex(Boolean);
    const count = (n: number) => n.toLocaleString('en');
    const kind = `${count(members.length)} ${(members.length > 1 ? layer.title : layer.singular).toLowerCase()}`;
    const detail = worst ? `${count(counts[worst]!)} of ${count(members.length)}` : '';
    return { name: title, kind, health: healths[worst]!, detail, place: '' };
  }
  const node = nodes.get(box.key);
  if (!node) return { name: nameOf(box.key), kind: layer.singular, health: '', detail: '', place: '' };
  // The kind of a workload is that of its Kubernetes object, as in "Deployment/web".
  const owner = node.layer === 'workload' && node.owner?.split('/')[0];
  const generic = isContainer(node.layer) || node.layer === 'recipe';
  const place = [places.cluster && node.cluster, places.namespace && node.namespace].filter(Boolean).join(' / ');
  return {
    name: clip(node.name),
    kind: (!generic && (owner || clip(nameOf(node.type)))) || layer.singular,
    health: node.health,
    // Only the end of a recipe's path distinguishes it.
    detail: clip(node.layer === 'recipe' ? nameOf(node.detail) : (node.detail ?? '')),
    place: node.layer === 'application' && node.environment ? `in ${nameOf(node.environment)}` : place,
    reason: clip(node.reason ?? ''),
  };
}

/** Shortens a text that no box or tooltip could show, so that the browser does not have to measure it. */
export function clip(text: string, length = 300): string {
  return text.length > length ? text.slice(0, length - 1) + '…' : text;
}

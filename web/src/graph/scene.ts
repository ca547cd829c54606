import { createContext } from 'svelte';
import { keyOf, nameOf } from '../api/client.ts';
import { DRIFTED, type MarkedNode } from '../api/marks.ts';
import { clipMiddle } from '../forms/text.ts';
import { healths, severityOf } from './health.ts';
import { isContainer, layerOf } from './layers.ts';
import type { Box, Nodes } from './picture.ts';
import { mainVersionOf, sourceOf } from './versions.ts';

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

const clouds = new Map(Object.entries({ azure: 'Azure', aws: 'AWS', gcp: 'Google Cloud' }));

/** Returns the name of the cloud that an id is in, if any. */
export function cloudOf(id: string): string | undefined {
  return clouds.get(keyOf(id.split('/', 3)[2]));
}

/** The text of a box. */
export interface Caption {
  name: string;
  kind: string;
  /** It is empty for a frame whose application or environment is not among the nodes, and if `detail` replaces it. */
  health: string;
  detail: string;
  place: string;
  reason?: string;
  version?: string;
  /** Drift is a mark only where the health does not say it. */
  marks?: ('drift' | 'plan')[];
}

function marksOf({ health, drift, plans }: MarkedNode): Caption['marks'] {
  return [...(drift && health !== DRIFTED ? ['drift' as const] : []), ...(plans ? ['plan' as const] : [])];
}

/** Returns the caption of an application that is folded. It has a version if all its workloads have the same. */
function captionOfApplication(application: MarkedNode, members: MarkedNode[]): Caption {
  const { name, health, team, reason = '' } = application;
  const versions = new Set(members.filter(({ layer }) => layer === 'workload').map(mainVersionOf));
  return {
    name: clipMiddle(name),
    kind: layerOf('application').singular,
    health,
    detail: members.length === 1 ? '1 node' : `${members.length} nodes`,
    place: team ? `team ${clipMiddle(team)}` : '',
    reason: clipMiddle(reason),
    version: versions.size === 1 ? clipMiddle([...versions][0]!) : '',
    marks: marksOf(application),
  };
}

export function captionOf(box: Box, nodes: Nodes, places: Places): Caption {
  const layer = layerOf(box.layer);
  const application = nodes.get(box.fold?.application ?? '');
  if (application) {
    return captionOfApplication(
      application,
      box.fold!.members.slice(1).flatMap((key) => nodes.get(key) ?? []),
    );
  }
  if (box.fold) {
    const { title, members } = box.fold;
    const counts = healths.map(() => 0);
    for (const key of members) counts[severityOf(nodes.get(key)?.health ?? 'Ready')]!++;
    const worst = counts.findLastIndex(Boolean);
    const count = (n: number) => n.toLocaleString('en');
    // The fold of a resource's objects may begin with its recipe.
    const recipe = box.layer === 'object' && nodes.get(members[0]!)?.layer === 'recipe' && nodes.get(members[0]!);
    const size = members.length - Number(Boolean(recipe));
    const kind = `${count(size)} ${(size > 1 ? layer.title : layer.singular).toLowerCase()}`;
    const origin = recipe ? `from ${clipMiddle(recipeNameOf(recipe))}` : '';
    const detail = worst && !recipe ? `${count(counts[worst]!)} of ${count(size)}` : origin;
    if (box.layer === 'environment') return { name: title, kind, health: '', detail: '', place: '' };
    return { name: clipMiddle(title), kind, health: healths[worst]!, detail, place: '' };
  }
  const node = nodes.get(box.key);
  if (!node) return { name: nameOf(box.key), kind: layer.singular, health: '', detail: '', place: '' };
  if (node.layer === 'environment') {
    // One failed pod makes the health of an environment Failed, which would say too much.
    const count = [...nodes.values()].filter(
      (n) => n.layer === 'application' && n.health !== 'Ready' && keyOf(n.environment) === box.key,
    ).length;
    const detail = `${count} ${count > 1 ? 'need' : 'needs'} attention`;
    if (count) return { name: clipMiddle(node.name), kind: layer.singular, health: '', detail, place: '' };
  }
  // The kind of a workload is that of its Kubernetes object, as in "Deployment/web".
  const owner = node.layer === 'workload' && node.owner?.split('/')[0];
  const generic = isContainer(node.layer) || ['recipe', 'identity', 'grant'].includes(node.layer);
  const place =
    cloudOf(node.id) ??
    [places.cluster && node.cluster, places.namespace && node.namespace].filter(Boolean).join(' / ');
  const isRecipe = node.layer === 'recipe';
  return {
    name: clipMiddle(isRecipe ? recipeNameOf(node) : node.name),
    kind: (!generic && (owner || clipMiddle(nameOf(node.type)))) || layer.singular,
    health: node.health,
    detail: clipMiddle(isRecipe ? `for ${nameOf(node.resource)}` : (node.detail ?? '')),
    place: node.layer === 'application' && node.environment ? `in ${nameOf(node.environment)}` : place,
    reason: clipMiddle(node.reason ?? ''),
    version: clipMiddle(isRecipe ? sourceOf(node.detail).version : mainVersionOf(node)),
    marks: marksOf(node),
  };
}

/** Most recipes are registered as "default", so such a recipe is named after its template. */
function recipeNameOf({ name, detail }: MarkedNode): string {
  return (name === 'default' && sourceOf(detail).name) || name;
}

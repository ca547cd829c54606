import type { MarkedNode } from '../api/marks.ts';
import { sourceOf } from './versions.ts';

export type Nodes = ReadonlyMap<string, MarkedNode>;

/** The entry of `unfolded` that unfolds everything. */
export const ALL = '*';

/** A rectangle of the picture: a node, a fold of several nodes, or something that a node only refers to. */
export interface Box {
  /**
   * The key of a node or of a fold. A fold of a layer has its position in each larger fold, as in `resource.3.0`. Any
   * other box has its layer, a space, and what it stands for.
   */
  key: string;
  layer: string;
  name: string;
  /** The key of the frame around the box. */
  frame?: string;
  /** Says where the box is, if that differs from the others around it. */
  place?: string;
  /** `application` is the key of the application that the fold stands for. `peers` are workloads with equal links. */
  fold?: { members: string[]; application?: string; peers?: boolean };
  /** The recipe, the Kubernetes objects and the servers of a resource. `pinned` ones cannot be closed. */
  parts?: { keys: string[]; state: 'closed' | 'open' | 'pinned' };
  /** It is set for an entry point, an absent Recipe and shared settings, which are not nodes. `by` refers to it. */
  reference?: { kind: string; detail: string; by: string };
  /** The number of cards that use a hub. */
  users?: number;
}

export interface Link {
  from: string;
  to: string;
  /** The names of the connections between two nodes, unless they only repeat the name of the target. */
  label: string;
  /** Says how Radial knows a link without a declared edge: from a workload's own address, or from shared settings. */
  evidence?: Evidence;
  /** It is true for the link of a workload to shared settings that also have its own address. */
  mutual?: boolean;
}

export type Evidence = 'found' | 'shared';

/** The layer of the box of shared settings. */
export const SETTINGS = 'settings';

export interface Entry {
  key: string;
  node: MarkedNode;
  /** The name by which a fold is divided: that of the application, or else of the namespace or the group. */
  section: string;
  order: string;
}

export function boxOf({ key, node }: Entry): Box {
  // Most recipes are registered as "default", so such a recipe is named after its template.
  const isUnnamed = node.layer === 'recipe' && node.name === 'default';
  return { key, layer: node.layer, name: (isUnnamed && sourceOf(node.detail).name) || node.name };
}

/** Returns the keys of the nodes that a box stands for. */
export function nodesIn({ key, fold, parts }: Box): string[] {
  return fold?.members ?? (parts?.state === 'closed' ? [key, ...parts.keys] : [key]);
}

/** Maps the key of each node to the box that stands for it. */
export function holdersOf(boxes: Box[]): Map<string, Box> {
  return new Map(boxes.flatMap((box) => nodesIn(box).map((key) => [key, box] as const)));
}

export function keyOfLink({ from, to }: Pick<Link, 'from' | 'to'>): string {
  return `${from}\n${to}`;
}

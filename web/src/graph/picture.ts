import { keyOf, nameOf } from '../api/client.ts';
import type { TopologyNode } from '../api/types.gen.ts';
import { isContainer, layerOf, rankOf } from './layers.ts';

export type Nodes = ReadonlyMap<string, TopologyNode>;

/** A topology with more nodes than this is folded by layer. */
export const FOLD_ABOVE = 300;
/** The entry of `unfolded` that unfolds everything. */
export const ALL = '*';
/** A fold opens into its nodes if it has at most MAX_NODES, and otherwise into at most MAX_FOLDS smaller folds. */
const MAX_NODES = 24;
const MAX_FOLDS = 12;

/** A rectangle of the picture: a node, or a fold of several nodes. */
export interface Box {
  /** The key of a node, or that of a fold: its layer and its position in each larger fold, as in `resource.3.0`. */
  key: string;
  layer: string;
  /** The key of the frame around the box. */
  frame?: string;
  fold?: { title: string; members: string[] };
}

export interface Link {
  from: string;
  to: string;
  /** The names of the connections between two nodes. */
  label: string;
}

/** What is drawn for a topology. It has no health, so it remains valid when only health changes. */
export interface Picture {
  boxes: Box[];
  /** The applications and environments that are drawn around their members. */
  frames: Box[];
  links: Link[];
}

/** Reports whether two topologies have the same picture. */
export function sameStructure(a: Nodes, b: Nodes): boolean {
  if (a.size !== b.size) return false;
  for (const [key, x] of a) {
    const y = b.get(key);
    if (x === y) continue;
    if (!y || (['name', 'layer', 'application', 'environment'] as const).some((f) => x[f] !== y[f])) return false;
    if (x.edges !== y.edges && JSON.stringify(x.edges) !== JSON.stringify(y.edges)) return false;
  }
  return true;
}

export function isFolded(nodes: Nodes, unfolded: readonly string[]): boolean {
  return nodes.size > FOLD_ABOVE && !unfolded.includes(ALL);
}

/** Returns the picture of a topology. The nodes in `revealed` are drawn even if their folds are closed. */
export function pictureOf(nodes: Nodes, unfolded: readonly string[] = [], revealed: Iterable<string> = []): Picture {
  const entries = sorted(nodes);
  const { boxes, frames } = isFolded(nodes, unfolded)
    ? { boxes: fold(entries, new Set(unfolded), new Set(revealed)), frames: [] }
    : frame(entries, nodes);
  const boxOf = new Map<string, string>();
  for (const box of boxes) for (const key of box.fold?.members ?? [box.key]) boxOf.set(key, box.key);
  const links = new Map<string, Link>();
  for (const { key, node } of entries) {
    for (const edge of node.edges ?? []) {
      const [from, to] = [boxOf.get(key), boxOf.get(keyOf(edge.to))];
      if (!from || !to || (from === to && from !== key)) continue;
      const link = links.get(`${from}\n${to}`) ?? { from, to, label: '' };
      links.set(`${from}\n${to}`, link);
      if (edge.name && from === key && to === keyOf(edge.to)) link.label += (link.label && ', ') + edge.name;
    }
  }
  return { boxes, frames, links: [...links.values()] };
}

interface Entry {
  key: string;
  node: TopologyNode;
  /** The name by which a fold is divided: that of the application, or else of the namespace or the group. */
  section: string;
  order: string;
}

/** Orders the nodes, so that the picture does not depend on the order in which they arrived. */
function sorted(nodes: Nodes): Entry[] {
  return Array.from(nodes, ([key, node]) => {
    const section = isContainer(node.layer) ? '' : nameOf(node.application) || node.namespace || node.group || '';
    return { key, node, section, order: [rankOf(node.layer), node.layer, section, node.name, key].join('\n') };
  }).sort((a, b) => (a.order < b.order ? -1 : 1));
}

function frame(entries: Entry[], nodes: Nodes): Omit<Picture, 'links'> {
  const boxes: Box[] = [];
  const frames = new Map<string, Box>();
  for (const { key, node } of entries) {
    if (isContainer(node.layer)) {
      frames.set(key, { key, layer: node.layer });
      continue;
    }
    // A filter may have removed the container itself. Its frame still shows which nodes belong together.
    const layer = node.application ? 'application' : 'environment';
    const frame = keyOf(node[layer]);
    const valid = frame && isContainer(nodes.get(frame)?.layer ?? layer);
    if (valid && !frames.has(frame)) frames.set(frame, { key: frame, layer });
    boxes.push({ key, layer: node.layer, frame: valid ? frame : undefined });
  }
  return { boxes, frames: [...frames.values()] };
}

function fold(entries: Entry[], unfolded: Set<string>, revealed: Set<string>): Box[] {
  const boxes: Box[] = [];
  const add = (key: string, title: string, members: Entry[]) => {
    const layer = members[0]!.node.layer;
    if (unfolded.has(key) && members.length > MAX_NODES) {
      divide(members).forEach((part, i) => add(`${key}.${i}`, part.title, part.members));
      return;
    }
    const open = unfolded.has(key) || members.length === 1;
    const hidden: string[] = [];
    for (const member of members) {
      if (open || revealed.has(member.key)) boxes.push({ key: member.key, layer });
      else hidden.push(member.key);
    }
    if (hidden.length) boxes.push({ key, layer, fold: { title, members: hidden } });
  };
  for (const members of runs(entries, ({ node }) => node.layer)) {
    add(members[0]!.node.layer, layerOf(members[0]!.node.layer).title, members);
  }
  return boxes;
}

/** Divides a fold into ranges of sections or, if it has only one section, into ranges of names. */
function divide(members: Entry[]): { title: string; members: Entry[] }[] {
  const sections = runs(members, ({ section }) => section);
  const bySection = sections.length > 1;
  const units = bySection ? sections : members.map((member) => [member]);
  const size = Math.max(Math.ceil(units.length / MAX_FOLDS), bySection ? 1 : MAX_NODES);
  const name = (entry: Entry) => (bySection ? entry.section || 'Others' : entry.node.name);
  return Array.from({ length: Math.ceil(units.length / size) }, (_, i) => {
    const members = units.slice(i * size, (i + 1) * size).flat();
    const [first, last] = [name(members[0]!), name(members.at(-1)!)];
    return { title: first === last ? first : `${first} – ${last}`, members };
  });
}

/** Splits a list wherever the value of `by` changes. */
function runs<T>(list: T[], by: (item: T) => string): T[][] {
  const result: T[][] = [];
  list.forEach((item, i) => (i && by(item) === by(list[i - 1]!) ? result.at(-1)!.push(item) : result.push([item])));
  return result;
}

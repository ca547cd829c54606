import { keyOf, nameOf } from '../api/client.ts';
import type { MarkedNode } from '../api/marks.ts';
import type { TopologyNode } from '../api/types.gen.ts';
import { isContainer, layerOf, rankOf } from './layers.ts';

export type Nodes = ReadonlyMap<string, MarkedNode>;

/** A topology with more nodes than this is folded by layer, unless a card for each application is enough. */
export const FOLD_ABOVE = 300;
/** In a topology with more than SEVERAL nodes, a recipe and its objects share a fold if they are at least three. */
const SEVERAL = 16;
/** In one with more than MANY nodes, each application is a fold if there are from MIN_ to MAX_APPLICATIONS of them. */
const MANY = 60;
const MIN_APPLICATIONS = 4;
const MAX_APPLICATIONS = 120;
/** The entry of `unfolded` that unfolds everything. */
export const ALL = '*';
/** A fold opens into its nodes if it has at most MAX_NODES, and otherwise into at most MAX_FOLDS smaller folds. */
const MAX_NODES = 24;
const MAX_FOLDS = 12;

/** A rectangle of the picture: a node, or a fold of several nodes. */
export interface Box {
  /**
   * The key of a node or of a fold. A fold of a layer has its position in each larger fold, as in `resource.3.0`. Any
   * other has its layer, a space, and the key of its application or its resource.
   */
  key: string;
  layer: string;
  /** The key of the frame around the box. */
  frame?: string;
  /** `application` is the key of the application that the fold stands for. */
  fold?: { title: string; members: string[]; application?: string };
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
    if (!y || (['name', 'layer', 'application', 'environment', 'resource'] as const).some((f) => x[f] !== y[f]))
      return false;
    if (x.edges !== y.edges && JSON.stringify(x.edges) !== JSON.stringify(y.edges)) return false;
  }
  return true;
}

/** Returns the largest units that are folded so that the picture can be read. */
export function foldingOf(
  nodes: Nodes,
  unfolded: readonly string[],
): 'layers' | 'applications' | 'objects' | undefined {
  if (nodes.size <= SEVERAL || unfolded.includes(ALL)) return undefined;
  let [applications, others] = [0, 0];
  for (const { layer, application } of nodes.values()) {
    if (layer === 'application') applications++;
    else if (!nodes.has(keyOf(application))) others++;
  }
  const byApplication = nodes.size > MANY && applications >= MIN_APPLICATIONS;
  // A shared address may name the open folds of layers.
  const suffices =
    byApplication && applications + others <= MAX_APPLICATIONS && unfolded.every((key) => key.includes(' '));
  if (nodes.size > FOLD_ABOVE && !suffices) return 'layers';
  return byApplication ? 'applications' : 'objects';
}

/** Returns the picture of a topology. The nodes in `revealed` are drawn even if their folds are closed. */
export function pictureOf(nodes: Nodes, unfolded: readonly string[] = [], revealed: Iterable<string> = []): Picture {
  const entries = sorted(nodes);
  const [folding, open, shown] = [foldingOf(nodes, unfolded), new Set(unfolded), new Set(revealed)];
  let { boxes, frames } =
    folding === 'layers' ? { boxes: fold(entries, open, shown), frames: [] } : frame(entries, nodes);
  if (folding === 'applications') ({ boxes, frames } = foldApplications({ boxes, frames }, nodes, open, shown));
  if (folding && folding !== 'layers') boxes = foldObjects(boxes, nodes, open, shown);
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

/** Replaces the frame of each closed application, with its members, by a card in the frame of its environment. */
function foldApplications(picture: Omit<Picture, 'links'>, nodes: Nodes, open: Set<string>, revealed: Set<string>) {
  const needed = new Set([...revealed].flatMap((key) => [key, keyOf(nodes.get(key)?.application)]));
  const folds = new Map<string | undefined, Box>();
  const frames = new Map(picture.frames.map((frame) => [frame.key, frame]));
  for (const { key, layer } of picture.frames) {
    const node = nodes.get(key);
    if (!node || layer !== 'application' || needed.has(key) || open.has(`${layer} ${key}`)) continue;
    const environment = keyOf(node.environment);
    const frame =
      environment && (nodes.get(environment)?.layer ?? 'environment') === 'environment' ? environment : undefined;
    if (frame && !frames.has(frame)) frames.set(frame, { key: frame, layer: 'environment' });
    frames.delete(key);
    folds.set(key, {
      key: `${layer} ${key}`,
      layer,
      frame,
      fold: { title: node.name, members: [key], application: key },
    });
  }
  const boxes = picture.boxes.filter(({ key, frame }) => !folds.get(frame)?.fold!.members.push(key));
  return { boxes: [...folds.values(), ...boxes], frames: [...frames.values()] };
}

/**
 * Replaces the Kubernetes objects of each resource by one card, with its recipe if that has created nothing else. They
 * are most nodes, and rarely the ones that matter.
 */
function foldObjects(boxes: Box[], nodes: Nodes, open: Set<string>, revealed: Set<string>): Box[] {
  const resourceOf = (key: string) =>
    nodes.get(key)?.layer === 'object' && key.startsWith('/planes/kubernetes/') ? keyOf(nodes.get(key)!.resource) : '';
  const foldOf = ({ key, layer }: Box) => {
    const { resource, edges = [] } = nodes.get(key) ?? {};
    const joins = layer === 'recipe' && edges.every(({ to }) => resourceOf(keyOf(to)) === keyOf(resource));
    return resource && (joins || resourceOf(key)) ? `object ${keyOf(resource)}` : '';
  };
  const members = new Map<string, string[]>();
  for (const box of boxes) if (!members.get(foldOf(box))?.push(box.key)) members.set(foldOf(box), [box.key]);
  const closed = new Map(
    [...members].filter(([key, all]) => key && all.length >= 3 && !open.has(key) && !all.some((m) => revealed.has(m))),
  );
  return boxes.flatMap((box) => {
    const [key, all] = [foldOf(box), closed.get(foldOf(box))];
    if (!all) return box;
    const title = `Objects of ${nameOf(nodes.get(box.key)!.resource)}`;
    return all[0] === box.key ? { ...box, key, layer: 'object', fold: { title, members: all } } : [];
  });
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

import { keyOf, nameOf } from '../api/client.ts';
import type { TopologyEdge, TopologyNode } from '../api/types.gen.ts';
import { boxOf, holdersOf, type Box, type Entry, type Evidence, type Link, type Nodes } from './box.ts';
import { foldApplications, foldingOf, foldLayers, foldTeams, type Folding, type Framed } from './folds.ts';
import { separateHubs } from './hubs.ts';
import { isContainer, rankOf } from './layers.ts';
import { foldParts } from './parts.ts';
import { withPlaces } from './places.ts';
import { referencesOf } from './references.ts';
import { isDrawnAsSettings, settingsOf } from './settings.ts';

/** What is drawn for a topology. It has no health, so it remains valid when only health changes. */
export interface Picture extends Framed {
  links: Link[];
  /** The links between hubs and their users, which are drawn only while one of their ends is selected. */
  hubLinks: Link[];
  folding: Folding;
}

export interface View {
  /** The keys of the open folds. */
  unfolded?: readonly string[];
  /** The keys of the nodes that are drawn even if their folds are closed. */
  revealed?: readonly string[];
  /** The key of the application that the page is about. Such a picture has no frames. */
  subject?: string;
}

const STRUCTURE = [
  'name',
  'layer',
  'application',
  'environment',
  'resource',
  'owner',
  'team',
  'cluster',
  'namespace',
  'technology',
  'outline',
] as const;

/** Reports whether two topologies have the same picture. */
export function sameStructure(a: Nodes, b: Nodes): boolean {
  if (a.size !== b.size) return false;
  const rest = (n: TopologyNode) => JSON.stringify([n.edges, n.entryPoints, n.layer === 'recipe' && n.detail]);
  for (const [key, x] of a) {
    const y = b.get(key);
    if (x === y) continue;
    if (!y || STRUCTURE.some((field) => x[field] !== y[field]) || rest(x) !== rest(y)) return false;
  }
  return true;
}

/** Returns the picture of a topology. */
export function pictureOf(nodes: Nodes, { unfolded = [], revealed = [], subject }: View = {}): Picture {
  const entries = sorted(nodes);
  const open = new Set(unfolded);
  const shown = new Set(revealed);
  const folding = foldingOf(nodes, unfolded);
  if (folding === 'layers') {
    const boxes = withPlaces(foldLayers(entries, open, shown), nodes);
    return { boxes, frames: [], links: linksOf(boxes, entries, nodes, folding), hubLinks: [], folding };
  }

  let { boxes, frames } = subject ? unframed(entries) : framed(entries, nodes);
  if (folding) ({ boxes, frames } = foldApplications({ boxes, frames }, nodes, open, shown));
  if (folding === 'teams') boxes = foldTeams(boxes, nodes, open);
  boxes = foldParts(boxes, nodes, open, shown);
  boxes = withPlaces(boxes, nodes, subject);

  const references = referencesOf(boxes, nodes);
  const settings = settingsOf(boxes, nodes);
  const links = [...references.links, ...linksOf(boxes, entries, nodes, folding), ...settings.links];
  return { ...separateHubs([...references.boxes, ...boxes, ...settings.boxes], links), frames, folding };
}

/** Returns one link for all edges between two boxes. */
function linksOf(boxes: Box[], entries: Entry[], nodes: Nodes, folding: Folding): Link[] {
  const holders = holdersOf(boxes);
  const links = new Map<Box, Map<Box, Link>>();
  const linkBetween = (from: Box, to: Box, edge: TopologyEdge) => {
    if (!links.has(from)) links.set(from, new Map());
    const targets = links.get(from)!;
    const evidence = evidenceOf(edge);
    if (!targets.has(to)) targets.set(to, { from: from.key, to: to.key, label: '', evidence });
    const link = targets.get(to)!;
    // A link is as certain as the most certain of its edges.
    if (link.evidence && evidence !== 'shared') link.evidence = evidence;
    return link;
  };
  // Among the folds of layers, applications do not contain their members, so they get the edges of those as well.
  const linksApplications = folding === 'layers' && boxes.filter(({ layer }) => layer === 'application').length > 1;

  for (const { key, node } of entries) {
    for (const edge of node.edges ?? []) {
      const target = keyOf(edge.to);
      const from = holders.get(key);
      const to = holders.get(target);
      if (linksApplications) {
        const [user, used] = [node, nodes.get(target)].map((end) => holders.get(keyOf(end?.application)));
        if (user && used && user !== used) linkBetween(user, used, edge);
      }
      const isInner = from === to && (from?.key !== key || target !== key);
      if (!from || !to || isInner) continue;
      if (edge.shared && folding !== 'layers' && isDrawnAsSettings(from)) continue;
      const link = linkBetween(from, to, edge);
      if (!edge.name || from.fold || to.fold || repeats(edge.name, `${to.name} ${nodes.get(target)!.name}`)) continue;
      link.label += (link.label && ', ') + edge.name;
    }
  }
  return [...links.values()].flatMap((targets) => [...targets.values()]);
}

function evidenceOf({ kind, shared }: TopologyEdge): Evidence | undefined {
  if (shared) return 'shared';
  return kind === 'Found' ? 'found' : undefined;
}

/** These words of a connection's name say nothing about its target. */
const FILLERS = new Set(['addr', 'address', 'api', 'endpoint', 'host', 'server', 'service', 'svc', 'uri', 'url']);

/** Reports whether the name of a connection says nothing that the name of its target does not. */
function repeats(label: string, target: string): boolean {
  const wordsOf = (text: string) => text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  const squashed = wordsOf(target).join('');
  return wordsOf(label).every((word) => FILLERS.has(word) || squashed.includes(word));
}

/** Orders the nodes, so that the picture does not depend on the order in which they arrived. */
function sorted(nodes: Nodes): Entry[] {
  return Array.from(nodes, ([key, node]) => {
    const section = isContainer(node.layer) ? '' : nameOf(node.application) || node.namespace || node.group || '';
    return { key, node, section, order: [rankOf(node.layer), node.layer, section, node.name, key].join('\n') };
  }).sort((a, b) => (a.order < b.order ? -1 : 1));
}

function unframed(entries: Entry[]): Framed {
  return { boxes: entries.filter(({ node }) => !isContainer(node.layer)).map(boxOf), frames: [] };
}

/** Puts each node into the frame of its application, or else of its environment. */
function framed(entries: Entry[], nodes: Nodes): Framed {
  const boxes: Box[] = [];
  const frames = new Map<string, Box>();
  for (const entry of entries) {
    const { key, node } = entry;
    if (isContainer(node.layer)) {
      frames.set(key, boxOf(entry));
      continue;
    }
    // A filter may have removed the container itself. Its frame still shows which nodes belong together.
    const layer = node.application ? 'application' : 'environment';
    const frame = keyOf(node[layer]);
    const valid = frame && isContainer(nodes.get(frame)?.layer ?? layer);
    if (valid && !frames.has(frame)) frames.set(frame, { key: frame, layer, name: nameOf(node[layer]) });
    boxes.push({ ...boxOf(entry), frame: valid ? frame : undefined });
  }
  return { boxes, frames: [...frames.values()] };
}

// This file folds peers, which are workloads with equal incoming and outgoing links. `radial graph` has the same rule.
import { ALL, keyOfLink, type Box, type Link, type Nodes } from './box.ts';
import { separateHubs } from './hubs.ts';
import { groupBy } from './layout.ts';
import type { Picture } from './picture.ts';

/** Returns the key of the fold of some peers. It remains the same when one of them leaves the fold. */
function foldKeyOf(peers: string[]): string {
  return `peers ${peers[0]}`;
}

/** Returns the keys of each set of peers whose fold is not open. Databases and cards without links have no peers. */
export function peersOf(picture: Picture, nodes: Nodes, unfolded: readonly string[] = []): string[][] {
  if (picture.folding === 'layers' || unfolded.includes(ALL)) return [];
  const links = [...picture.links, ...picture.hubLinks];
  const [outgoing, incoming] = [groupBy(links, ({ from }) => from), groupBy(links, ({ to }) => to)];

  const canFold = ({ key, layer, parts }: Box) => {
    const node = nodes.get(key);
    if (!node || layer !== 'workload' || node.technology || (parts && parts.state !== 'closed')) return false;
    // Radial does not recognize every database, and an outline does not say whether it is one.
    const mayHoldData = node.outline || node.owner?.startsWith('StatefulSet/');
    return outgoing.has(key) || (incoming.has(key) && !mayHoldData);
  };
  const ends = (links: Link[] = [], end: 'from' | 'to') =>
    links.map((link) => [link[end], link.evidence, link.mutual].join('\n')).sort();
  const signatureOf = ({ key, frame, place }: Box) =>
    JSON.stringify([frame, place, ends(outgoing.get(key), 'to'), ends(incoming.get(key), 'from')]);

  return [...groupBy(picture.boxes.filter(canFold), signatureOf).values()]
    .map((boxes) => boxes.map(({ key }) => key))
    .filter((peers) => peers.length > 1 && !unfolded.includes(foldKeyOf(peers)));
}

/** Replaces each set of peers by one card, except for those that must stay apart. */
export function foldPeers(picture: Picture, sets: string[][], apart: ReadonlySet<string> = new Set()): Picture {
  const cards = new Map(picture.boxes.map((box) => [box.key, box]));
  const folds = new Map<string, Box>();
  for (const peers of sets) {
    const members = peers.filter((key) => !apart.has(key));
    if (members.length < 2) continue;
    const { layer, name, frame, place } = cards.get(members[0]!)!;
    const title = `${name} and ${members.length - 1} more`;
    const fold = { key: foldKeyOf(peers), layer, name: title, frame, place, fold: { members, peers: true } };
    for (const key of members) folds.set(key, fold);
  }

  const boxes = new Set(picture.boxes.map((box) => folds.get(box.key) ?? box));
  const links = new Map<string, Link>();
  for (const link of [...picture.links, ...picture.hubLinks]) {
    const [from, to] = [folds.get(link.from)?.key ?? link.from, folds.get(link.to)?.key ?? link.to];
    const isFolded = from !== link.from || to !== link.to;
    links.set(keyOfLink({ from, to }), isFolded ? { ...link, from, to, label: '' } : link);
  }
  return { ...picture, ...separateHubs([...boxes], [...links.values()]) };
}

import { keyOf } from '../api/client.ts';
import type { TopologyEdge } from '../api/types.gen.ts';
import { keyOfLink, nodesIn, SETTINGS, type Box, type Link, type Nodes } from './box.ts';
import type { Picture } from './picture.ts';

/**
 * Returns the keys of a node, of all nodes that it uses and of all that use it, directly or not, nearest first. An edge
 * from shared settings counts only if it is the node's own, and leads no further.
 */
export function pathOf(nodes: Nodes, key: string | undefined): Set<string> {
  if (!key || !nodes.has(key)) return new Set();
  const targetsOf = (at: string, accept: EdgeFilter) =>
    (nodes.get(at)!.edges ?? [])
      .filter(accept)
      .map(({ to }) => keyOf(to))
      .filter((to) => nodes.has(to));
  const down = new Set([key]);
  for (const at of down) for (const to of targetsOf(at, isOwn)) down.add(to);
  return new Set([...down, ...withClients(nodes, [key]), ...targetsOf(key, isShared)]);
}

export type EdgeFilter = (edge: TopologyEdge) => boolean;

/** Reports whether a workload has an edge only from settings that many share, so that it may not use the target. */
export const isShared: EdgeFilter = ({ shared }) => Boolean(shared);
export const isOwn: EdgeFilter = ({ shared }) => !shared;

/** Returns some keys, those of their clients, directly or not, and those of the nodes that may be direct clients. */
export function withClients(nodes: Nodes, keys: string[]): Set<string> {
  const [users, possibleUsers] = [usersOf(nodes, isOwn), usersOf(nodes, isShared)];
  const found = new Set(keys);
  // The iteration also visits the keys that it adds.
  for (const at of found) for (const user of users.get(at) ?? []) found.add(user);
  for (const at of keys) for (const user of possibleUsers.get(at) ?? []) found.add(user);
  return found;
}

/** Maps each key to the keys of the nodes that have an accepted edge to it. */
export function usersOf(nodes: Nodes, accept: EdgeFilter): Map<string, string[]> {
  const users = new Map<string, string[]>();
  for (const [key, node] of nodes) {
    for (const edge of node.edges?.filter(accept) ?? []) {
      const to = keyOf(edge.to);
      if (!users.get(to)?.push(key)) users.set(to, [key]);
    }
  }
  return users;
}

export type Relation = 'needed' | 'affected' | 'possible';

type Direction = ['from', 'to'] | ['to', 'from'];

/** The boxes that a selected card needs, and those that it affects, directly or not. */
export class Impact {
  /** The key of the card that stands for the selected node. */
  readonly origin: string | undefined;
  readonly needed = new Set<string>();
  readonly affected = new Set<string>();
  /** The boxes that only shared settings link to the origin, as its targets and as its users. */
  readonly mayNeed = new Set<string>();
  readonly mayAffect = new Set<string>();
  /** The boxes of those settings, and the links that lead through them. */
  private readonly settings = new Set<string>();
  private readonly possibleLinks = new Set<string>();
  /** The links of hubs that begin or end at the origin. */
  readonly hubLinks: Link[] = [];

  constructor(picture: Picture, nodes: Nodes, selected: string | undefined) {
    const card = selected ? picture.boxes.find((box) => nodesIn(box).includes(selected)) : undefined;
    if (!card) return;
    this.origin = card.key;
    this.hubLinks = picture.hubLinks
      .filter(({ from, to }) => from === card.key || to === card.key)
      .map((link) => ({ ...link, label: '' }));

    // A fold also has the links of its other members, so it counts only if one of its members is on the path.
    const ends = nodesIn(card).filter((key) => key === selected || nodes.get(key)?.layer === 'workload');
    const path = new Set(ends.flatMap((key) => [...pathOf(nodes, key)]));
    const counts = ({ fold }: Box) => !fold || fold.members.some((key) => path.has(key));
    const boxes = new Map(picture.boxes.filter(counts).map((box) => [box.key, box]));
    const links = [...picture.links, ...this.hubLinks];
    const own = links.filter(({ evidence }) => evidence !== 'shared');
    follow(card.key, own, boxes, ['from', 'to'], this.needed);
    follow(card.key, own, boxes, ['to', 'from'], this.affected);

    const shared = links.filter(({ evidence }) => evidence === 'shared');
    this.addPossible(shared, boxes, ['from', 'to'], this.mayNeed);
    this.addPossible(shared, boxes, ['to', 'from'], this.mayAffect);
  }

  /** Adds the boxes that shared links lead to from the origin in one direction, directly or through their settings. */
  private addPossible(links: Link[], boxes: Map<string, Box>, [near, far]: Direction, reached: Set<string>) {
    const certain = near === 'from' ? this.needed : this.affected;
    const starts = new Set([this.origin]);
    for (const at of starts) {
      for (const link of links) {
        const backward = link.mutual && link[far] === at;
        const next = backward ? link[near] : link[far];
        if ((link[near] !== at && !backward) || !boxes.has(next) || next === this.origin || certain.has(next)) continue;
        this.possibleLinks.add(keyOfLink(link));
        if (boxes.get(next)!.layer === SETTINGS) {
          starts.add(next);
          this.settings.add(next);
        } else {
          reached.add(next);
        }
      }
    }
  }

  relationOf(key: string): Relation | undefined {
    if (this.needed.has(key)) return 'needed';
    if (this.affected.has(key)) return 'affected';
    return [this.mayNeed, this.mayAffect, this.settings].some((keys) => keys.has(key)) ? 'possible' : undefined;
  }

  relationOfLink({ from, to, evidence }: Link): Relation | undefined {
    if (evidence === 'shared') return this.possibleLinks.has(keyOfLink({ from, to })) ? 'possible' : undefined;
    if (to === this.origin && this.affected.has(from)) return 'affected';
    // The users of a selected hub have their own links to it, so the links among them would add nothing.
    if (from !== this.origin && this.hubLinks.some((link) => link.from === from && link.to === this.origin))
      return undefined;
    if (this.needed.has(to) && (from === this.origin || this.needed.has(from))) return 'needed';
    return this.affected.has(from) && this.affected.has(to) ? 'affected' : undefined;
  }
}

/** Adds the boxes that links lead to in one direction. It does not go on from a hub, which would lead everywhere. */
function follow(origin: string, links: Link[], boxes: Map<string, Box>, [near, far]: Direction, reached: Set<string>) {
  const next = new Map<string, string[]>();
  for (const link of links) if (!next.get(link[near])?.push(link[far])) next.set(link[near], [link[far]]);

  // The iteration also visits the keys that it adds.
  reached.add(origin);
  for (const at of reached) {
    if (at !== origin && boxes.get(at)!.users) continue;
    for (const key of next.get(at) ?? []) if (boxes.has(key)) reached.add(key);
  }
  reached.delete(origin);
}

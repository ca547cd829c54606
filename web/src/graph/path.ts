import { keyOf } from '../api/client.ts';
import { nodesIn, type Box, type Link, type Nodes } from './box.ts';
import type { Picture } from './picture.ts';

/** Returns the keys of a node, of all nodes that it uses and of all that use it, directly or not, nearest first. */
export function pathOf(nodes: Nodes, key: string | undefined): Set<string> {
  if (!key || !nodes.has(key)) return new Set();
  const users = usersOf(nodes);
  const [down, up] = [new Set([key]), new Set([key])];
  for (const at of down) {
    for (const { to } of nodes.get(at)!.edges ?? []) if (nodes.has(keyOf(to))) down.add(keyOf(to));
  }
  for (const at of up) for (const user of users.get(at) ?? []) up.add(user);
  return new Set([...down, ...up]);
}

/** Maps each key to the keys of the nodes that have an edge to it. */
export function usersOf(nodes: Nodes): Map<string, string[]> {
  const users = new Map<string, string[]>();
  for (const [key, node] of nodes) {
    for (const edge of node.edges ?? []) {
      const to = keyOf(edge.to);
      if (!users.get(to)?.push(key)) users.set(to, [key]);
    }
  }
  return users;
}

export type Relation = 'needed' | 'affected';

/** The boxes that a selected card needs, and those that it affects, directly or not. */
export class Impact {
  /** The key of the card that stands for the selected node. */
  readonly origin: string | undefined;
  readonly needed = new Set<string>();
  readonly affected = new Set<string>();
  /** The links of hubs that begin or end at the origin. */
  readonly hubLinks: Link[] = [];

  constructor(picture: Picture, nodes: Nodes, selected: string | undefined) {
    const card = selected ? picture.boxes.find((box) => nodesIn(box).includes(selected)) : undefined;
    if (!card) return;
    this.origin = card.key;
    this.hubLinks = picture.hubLinks.filter(({ from, to }) => from === card.key || to === card.key);

    // A fold also has the links of its other members, so it counts only if one of its members is on the path.
    const ends = nodesIn(card).filter((key) => key === selected || nodes.get(key)?.layer === 'workload');
    const path = new Set(ends.flatMap((key) => [...pathOf(nodes, key)]));
    const counts = ({ fold }: Box) => !fold || fold.members.some((key) => path.has(key));
    const boxes = new Map(picture.boxes.filter(counts).map((box) => [box.key, box]));
    const links = [...picture.links, ...this.hubLinks];
    follow(card.key, links, boxes, ['from', 'to'], this.needed);
    follow(card.key, links, boxes, ['to', 'from'], this.affected);
  }

  relationOf(key: string): Relation | undefined {
    if (this.needed.has(key)) return 'needed';
    return this.affected.has(key) ? 'affected' : undefined;
  }

  relationOfLink({ from, to }: Link): Relation | undefined {
    if (to === this.origin && this.affected.has(from)) return 'affected';
    // The users of a selected hub have their own links to it, so the links among them would add nothing.
    if (from !== this.origin && this.hubLinks.some((link) => link.from === from && link.to === this.origin))
      return undefined;
    if (this.needed.has(to) && (from === this.origin || this.needed.has(from))) return 'needed';
    return this.affected.has(from) && this.affected.has(to) ? 'affected' : undefined;
  }
}

/** Adds the boxes that links lead to in one direction. It does not go on from a hub, which would lead everywhere. */
function follow(
  origin: string,
  links: Link[],
  boxes: Map<string, Box>,
  [near, far]: ['from', 'to'] | ['to', 'from'],
  reached: Set<string>,
) {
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

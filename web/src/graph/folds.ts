// This file folds a large topology: by application, then by team, and as a last resort by layer.
import { keyOf, nameOf } from '../api/client.ts';
import { ALL, boxOf, type Box, type Entry, type Nodes } from './box.ts';
import { layerOf } from './layers.ts';
import { isPart } from './parts.ts';

/** A topology with more cards than this is folded by layer, unless a card for each application or team is enough. */
const FOLD_ABOVE = 300;
/** In one with more than MANY nodes, each application is a fold if there are at least MIN_APPLICATIONS. */
const MANY = 60;
const MIN_APPLICATIONS = 4;
/** The most cards of applications or of teams that a picture begins with. */
const MAX_CARDS = 120;
/** A layer's fold opens into its nodes if it has at most MAX_NODES, and otherwise into at most MAX_FOLDS folds. */
const MAX_NODES = 24;
const MAX_FOLDS = 12;

export type Folding = 'layers' | 'teams' | 'applications' | undefined;

/** Returns the largest units that are folded so that the picture can be read. */
export function foldingOf(nodes: Nodes, unfolded: readonly string[]): Folding {
  if (nodes.size <= MANY || unfolded.includes(ALL)) return undefined;
  const count = { cards: 0, applications: 0, outside: 0 };
  const teams = new Set<string>();
  for (const node of nodes.values()) {
    if (isPart(node)) continue;
    count.cards++;
    if (node.layer === 'application') count.applications++;
    else if (!nodes.has(keyOf(node.application))) count.outside++;
    if (node.layer === 'application' && node.team) teams.add(teamKeyOf(node));
  }

  const byApplication = count.applications >= MIN_APPLICATIONS;
  if (count.cards <= FOLD_ABOVE) return byApplication ? 'applications' : undefined;
  // A shared address may name the open folds of layers.
  if (!byApplication || unfolded.some((key) => !key.includes(' '))) return 'layers';
  if (count.applications + count.outside <= MAX_CARDS) return 'applications';
  return teams.size > 1 && teams.size + count.outside <= MAX_CARDS ? 'teams' : 'layers';
}

function teamKeyOf({ environment, team = '' }: { environment?: string; team?: string }): string {
  return `team ${keyOf(environment)} ${team}`;
}

/** The cards of a picture, and the frames around them. */
export interface Framed {
  boxes: Box[];
  frames: Box[];
}

/** Replaces the frame of each closed application, with its members, by a card in the frame of its environment. */
export function foldApplications(picture: Framed, nodes: Nodes, open: Set<string>, revealed: Set<string>): Framed {
  const needed = new Set([...revealed].flatMap((key) => [key, keyOf(nodes.get(key)?.application)]));
  const folds = new Map<string | undefined, Box>();
  const frames = new Map(picture.frames.map((frame) => [frame.key, frame]));
  for (const { key, layer, name } of picture.frames) {
    const node = nodes.get(key);
    if (!node || layer !== 'application' || needed.has(key) || open.has(`${layer} ${key}`)) continue;
    const environment = keyOf(node.environment);
    const frame =
      environment && (nodes.get(environment)?.layer ?? 'environment') === 'environment' ? environment : undefined;
    if (frame && !frames.has(frame))
      frames.set(frame, { key: frame, layer: 'environment', name: nameOf(node.environment) });
    frames.delete(key);
    folds.set(key, { key: `${layer} ${key}`, layer, name, frame, fold: { members: [key], application: key } });
  }
  const boxes = picture.boxes.filter(({ key, frame }) => !folds.get(frame)?.fold!.members.push(key));
  return { boxes: [...folds.values(), ...boxes], frames: [...frames.values()] };
}

/** Replaces the cards of the applications that a team has in an environment by one card, unless that is open. */
export function foldTeams(boxes: Box[], nodes: Nodes, open: Set<string>): Box[] {
  const teams = new Map<string, Box>();
  const others = boxes.filter(({ frame, fold }) => {
    const application = nodes.get(fold?.application ?? '');
    if (!application || open.has(teamKeyOf(application))) return true;
    const key = teamKeyOf(application);
    const name = application.team ?? 'No team';
    if (!teams.has(key)) teams.set(key, { key, layer: 'team', name, frame, fold: { members: [] } });
    for (const member of fold!.members) teams.get(key)!.fold!.members.push(member);
    return false;
  });
  return [...teams.values(), ...others];
}

/** Returns a fold for each layer, or the smaller folds and the nodes of those that are open. */
export function foldLayers(entries: Entry[], unfolded: Set<string>, revealed: Set<string>): Box[] {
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
      if (open || revealed.has(member.key)) boxes.push(boxOf(member));
      else hidden.push(member.key);
    }
    if (hidden.length) boxes.push({ key, layer, name: title, fold: { members: hidden } });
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

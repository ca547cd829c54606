// This file draws the settings that many workloads share once: as a card between those workloads and the targets.
import { keyOf } from '../api/client.ts';
import { holdersOf, nodesIn, SETTINGS, type Box, type Link, type Nodes } from './box.ts';

/** Reports whether the shared edges of a card lead through a card of their settings. Those of a fold lead directly. */
export function isDrawnAsSettings({ fold }: Box): boolean {
  return !fold;
}

interface Settings {
  first: Box;
  names: Set<string>;
  users: Set<string>;
  targets: Set<string>;
}

/** Returns the cards of shared settings, and their links. Each is in the frame of the first card that has them. */
export function settingsOf(cards: Box[], nodes: Nodes): { boxes: Box[]; links: Link[] } {
  const holders = holdersOf(cards);
  const all = new Map<string, Settings>();
  for (const card of cards.filter(isDrawnAsSettings)) {
    for (const { to, shared } of nodesIn(card).flatMap((key) => nodes.get(key)?.edges ?? [])) {
      const target = holders.get(keyOf(to));
      if (!shared || !target || target === card) continue;
      const key = `${SETTINGS} ${shared.id}`;
      if (!all.has(key)) all.set(key, { first: card, names: new Set(), users: new Set(), targets: new Set() });
      const { names, users, targets } = all.get(key)!;
      if (shared.name) names.add(shared.name);
      users.add(card.key);
      targets.add(target.key);
    }
  }

  return {
    boxes: Array.from(all, ([key, settings]) => boxOf(key, settings)),
    links: [...all].flatMap(([key, settings]) => linksOf(key, settings)),
  };
}

function boxOf(key: string, { first, names }: Settings): Box {
  const [kind = '', ...others] = [...names].sort();
  const reference = { kind, detail: others.length ? `and ${others.length} more` : '', by: first.key };
  return { key, layer: SETTINGS, name: 'Shared settings', frame: first.frame, reference };
}

/** A workload that is also a target gets one link with two arrowheads, so that the picture has no cycle for it. */
function linksOf(key: string, { users, targets }: Settings): Link[] {
  const link = (from: string, to: string): Link => ({ from, to, label: '', evidence: 'shared' });
  return [
    ...[...users].map((user) => ({ ...link(user, key), mutual: targets.has(user) })),
    ...[...targets].filter((target) => !users.has(target)).map((target) => link(key, target)),
  ];
}

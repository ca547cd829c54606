// This file finds the hubs of a picture: the services that nearly everything uses, such as a telemetry collector.
import type { Box, Link } from './box.ts';

/** A hub has at least this many users, which are at least this share of the workloads around them. */
const THRESHOLDS = [
  { users: 6, share: 0.6 },
  { users: 10, share: 1 / 3 },
];

/**
 * Divides the links into those that are drawn and those between a hub and its users, and counts the users of each hub.
 * Where hubs have nearly all links, there is nothing that they could bury, so none is treated as one.
 */
export function separateHubs(boxes: Box[], links: Link[]): { boxes: Box[]; links: Link[]; hubLinks: Link[] } {
  const frameOf = new Map(boxes.map(({ key, frame }) => [key, frame]));
  const usersOf = new Map<string, Set<string>>();
  for (const { from, to, evidence } of links) {
    if (from !== to && evidence !== 'shared') usersOf.set(to, (usersOf.get(to) ?? new Set()).add(from));
  }
  const framesOf = (keys: Set<string>) => new Set([...keys].map((key) => frameOf.get(key)));

  const clients = boxes.filter(({ layer, fold }) => layer === 'workload' || fold);
  const candidates = new Map(
    [...usersOf].filter(([key, users]) => {
      if (users.size < THRESHOLDS[0]!.users) return false;
      const frames = framesOf(users);
      const around = clients.filter((box) => box.key !== key && frames.has(box.frame)).length;
      return THRESHOLDS.some((least) => users.size >= least.users && users.size >= least.share * around);
    }),
  );
  const hubs = new Map(
    [...candidates].filter(([, users]) => {
      const frames = framesOf(users);
      const others = links.filter(({ from, to }) => frames.has(frameOf.get(from)) && !candidates.has(to));
      return 2 * others.length >= users.size;
    }),
  );

  const isHubLink = ({ from, to }: Link) => hubs.get(to)?.has(from) || hubs.get(from)?.has(to);
  const peers = new Map(boxes.flatMap(({ key, fold }) => (fold?.peers ? [[key, fold.members.length]] : [])));
  const countUsers = (key: string) =>
    hubs.has(key) ? [...hubs.get(key)!].reduce((sum, user) => sum + (peers.get(user) ?? 1), 0) : undefined;
  return {
    boxes: boxes.map((box) => ({ ...box, users: countUsers(box.key) })),
    links: links.filter((link) => !isHubLink(link)),
    hubLinks: links.filter(isHubLink),
  };
}

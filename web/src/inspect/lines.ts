import type { ClusterObject, LogLine } from '../api/types.gen.ts';

/** A container whose log is read. */
export interface Source {
  resource: string;
  object: string;
  container?: string;
  /** What precedes each line in a merged log. */
  label: string;
}

export interface Line extends LogLine {
  label: string;
  /** The time with all nine digits of its fraction, so that it can be compared as text. */
  order: string;
}

/** Returns every container of some pods. As in `radial logs`, a label names the container only if the pod has several. */
export function sourcesOf(pods: ClusterObject[]): Source[] {
  return pods.flatMap(({ id, resource, name, pod }) =>
    pod!.containers.map(({ name: container }) => {
      return { resource, object: id, container, label: pod!.containers.length > 1 ? `${name}/${container}` : name };
    }),
  );
}

/** Adds the new lines of one container to a log that is ordered by time. Lines of the same time keep their order. */
export function merge(lines: Line[], label: string, added: LogLine[]): Line[] {
  const orderOf = (time = '') => time.slice(0, 19) + (/\.(\d+)/.exec(time)?.[1] ?? '').padEnd(9, '0');
  const all = [...lines, ...added.map((line) => ({ ...line, label, order: orderOf(line.time) }))];
  return all.sort((a, b) => (a.order < b.order ? -1 : a.order > b.order ? 1 : 0));
}

/** Returns one of `count` colours for a label, and always the same. */
export function colourOf(label: string, count: number): number {
  let hash = 0;
  for (const letter of label) hash = (hash * 31 + letter.charCodeAt(0)) % 1_000_003;
  return hash % count;
}

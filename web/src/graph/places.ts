import { keyOf, nameOf } from '../api/client.ts';
import type { Box, Nodes } from './box.ts';

const clouds = new Map(Object.entries({ azure: 'Azure', aws: 'AWS', gcp: 'Google Cloud' }));

/** Returns the name of the cloud that an id is in, if any. */
export function cloudOf(id: string): string | undefined {
  return clouds.get(keyOf(id.split('/', 3)[2]));
}

/**
 * Says on each card where its node is: in which cloud, in which cluster if the picture has several, and in which
 * namespace if its frame has several. In the picture of one application, the cards of others name those instead.
 */
export function withPlaces(boxes: Box[], nodes: Nodes, subject?: string): Box[] {
  const isForeign = (application?: string) => Boolean(subject && application) && keyOf(application) !== subject;
  const clusters = new Set<string>();
  const namespaces = new Map<string | undefined, Set<string>>();
  for (const { key, frame } of boxes) {
    const { cluster, namespace, application } = nodes.get(key) ?? {};
    if (cluster) clusters.add(cluster);
    if (namespace && !isForeign(application))
      namespaces.set(frame, (namespaces.get(frame) ?? new Set()).add(namespace));
  }

  return boxes.map((box) => {
    const node = nodes.get(box.key);
    if (!node) return box;
    const cluster = clusters.size > 1 && node.cluster;
    const namespace = (namespaces.get(box.frame)?.size ?? 0) > 1 && node.namespace;
    let place = cloudOf(node.id) ?? [cluster, namespace].filter(Boolean).join(' / ');
    if (isForeign(node.application)) place = `in ${nameOf(node.application)}${node.team ? `, team ${node.team}` : ''}`;
    return place ? { ...box, place } : box;
  });
}

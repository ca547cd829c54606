import type { ContainerImage, TopologyNode } from '../api/types.gen.ts';

/** The parts of an image's reference. `name` is the last segment of its repository. */
interface Image {
  name: string;
  tag: string;
  /** The start of the digest, as in @1a2b3c4, or empty. */
  digest: string;
}

function parse(reference: string): Image {
  const [location = '', digest] = reference.split('@', 2);
  // Only the last segment is searched for a tag, because a registry may have a port.
  const [name = '', tag = digest ? '' : 'latest'] = location.slice(location.lastIndexOf('/') + 1).split(':', 2);
  return { name, tag, digest: digest ? `@${digest.slice(digest.indexOf(':') + 1).slice(0, 7)}` : '' };
}

/**
 * Returns the version that a container runs, as in "1.6", or "1.5 → 1.6" during a rollout. It adds the image's name
 * unless that contains `subject`, and a digest where tags do not tell the images apart.
 */
export function versionOf({ image, earlier = [] }: ContainerImage, subject: string): string {
  const images = [...earlier, image].map(parse);
  // Some projects have one repository, and end each tag with the name of its service.
  const suffix = `-${subject.toLowerCase()}`;
  if (images.every(({ name, tag }) => name === images[0]!.name && tag.endsWith(suffix))) {
    for (const each of images) [each.name, each.tag] = [subject.toLowerCase(), each.tag.slice(0, -suffix.length)];
  }
  const renamed = images.some(({ name }) => name !== images[0]!.name);
  const texts = images.map(({ name, tag, digest }, i) => {
    const ambiguous = !tag || images.some((other, j) => j !== i && other.tag === tag);
    const named = renamed || (i === 0 && !name.includes(subject.toLowerCase()));
    return (named ? name + (tag && ':') : '') + tag + (ambiguous ? digest : '');
  });
  // Images that differ only in their registries have the same version.
  const before = [...new Set(texts.slice(0, -1))].filter((text) => text !== texts.at(-1));
  return before.length ? `${before.join(', ')} → ${texts.at(-1)}` : texts.at(-1)!;
}

/** Returns the container that stands for a node: the default one of kubectl, the one with its name, or else the first. */
export function mainImageOf({ name, images = [] }: TopologyNode): ContainerImage | undefined {
  return images.find((image) => image.default) ?? images.find(({ container }) => container === name) ?? images[0];
}

/** Returns the version of a node's main container, or nothing if it has none. */
export function mainVersionOf(node: TopologyNode): string {
  const image = mainImageOf(node);
  return image ? versionOf(image, node.name) : '';
}

/** Returns the references of all images that a node runs or rolls out. */
export function imagesOf({ images = [] }: TopologyNode): string[] {
  return images.flatMap(({ image, earlier = [] }) => [...earlier, image]);
}

/** Returns the name and the version in the path of a recipe. A file such as template.json is named by its folder. */
export function sourceOf(path = ''): { name: string; version: string } {
  const segments = path
    .replace(/^builtin:/, '')
    .split('/')
    .filter(Boolean);
  if (segments.length > 1 && /^(template|main|azuredeploy)\.\w+$/.test(segments.at(-1)!)) segments.pop();
  const last = segments.at(-1) ?? '';
  const { name, tag, digest } = parse(last);
  return { name: name.replace(/\.(json|bicep|git|tgz|zip)$/, ''), version: /[:@]/.test(last) ? tag || digest : '' };
}

/** Shortens the digest in a reference to the length that people compare. */
export function withShortDigest(reference: string): string {
  return reference.replace(/(@sha\d+:[\da-f]{12})[\da-f]+/i, '$1…');
}

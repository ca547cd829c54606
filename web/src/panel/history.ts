import { keyOf, nameOf } from '../api/client.ts';
import type { FieldChange, Operation, Revision } from '../api/types.gen.ts';

const rotationSteps = new Map([
  ['PrepareRotation', 'Prepare to rotate the password of'],
  ['Rotate', 'Rotate the password of'],
  ['FinishRotation', 'End the old password of'],
  ['UndoRotation', 'Return to the old password of'],
]);
const actions = new Map([
  ...rotationSteps,
  ['Create', 'Create'],
  ['Modify', 'Update'],
  ['Deploy', 'Redeploy'],
  ['Refresh', 'Refresh'],
  ['Retry', 'Retry the refresh of'],
  ['Repair', 'Repair the drift of'],
  ['Revoke', 'Revoke cloud roles of'],
  ['RevokeOnly', 'Revoke cloud roles of'],
  ['Undelete', 'Bring back'],
]);
const origins = new Map([
  ['deployments', 'deployment'],
  ['deploymentstacks', 'stack'],
  ['environments', 'environment'],
]);

export function typeOf(id: string): string {
  return id.split('/').at(-2) ?? '';
}

/** Says what an operation does, as in "Update web". Of an earlier release's operation, only the verb is known. */
export function titleOf({ verb, kind = '', changeType = '', resourceId }: Operation): string {
  const action = verb === 'DELETE' ? 'Delete' : (actions.get(changeType) ?? actions.get(kind) ?? 'Write');
  return `${action} ${nameOf(resourceId)}`;
}

function describe(id: string): string {
  return [origins.get(typeOf(id).toLowerCase()), nameOf(id)].filter(Boolean).join(' ');
}

/** Says who started an operation and in which way, as far as that was recorded. `parent` is the one that it was part of. */
export function originOf(operation: Operation, parent?: Operation): string {
  const { kind, changeType = '', author = '', owner, manager, causes = [] } = operation;
  // A recipe writes under the id of its resource.
  const name = author.startsWith('/') ? `the recipe of ${nameOf(author)}` : author;
  if (rotationSteps.has(changeType)) return `by ${name || 'anonymous'}`;
  if (kind === 'Repair' && name) return `by ${name}`;
  if (kind && !['Write', 'Delete', 'Undelete'].includes(kind)) {
    const changed = causes.map(describe).join(' and ');
    const cause = changed && `, because ${changed} ${name ? `was changed by ${name}` : 'changed'}`;
    return `by Radial${cause}`;
  }
  const cascade = parent?.verb === 'DELETE' && !origins.has(typeOf(parent.resourceId).toLowerCase());
  const way = parent ? (cascade ? 'a deletion' : !author.startsWith('/') && describe(parent.resourceId)) : owner;
  const by = manager || name || (kind && !owner ? 'anonymous' : '');
  return [by && `by ${by}`, way && `through ${way}`].filter(Boolean).join(', ');
}

/**
 * Leaves out the writes that changed nothing, as most of a deployment do, and the refreshes that a later operation has
 * replaced. The operations are ordered newest first.
 */
export function withoutNoise(operations: Operation[]): Operation[] {
  const latest = new Map(operations.toReversed().map((operation) => [keyOf(operation.resourceId), operation]));
  return operations.filter((operation) => {
    const { kind, changeType, status, resourceId } = operation;
    const replaced = kind === 'Refresh' && status === 'Canceled' && latest.get(keyOf(resourceId)) !== operation;
    return !replaced && !(changeType === 'NoChange' && status === 'Succeeded');
  });
}

/** Reports whether the success of an operation means only that Radial has recorded the change of a workload. */
export function isOnlyRecorded({ adopted, status }: Operation): boolean {
  return Boolean(adopted) && status === 'Succeeded';
}

/** A line of the history: an operation, a revision of a workload, or both if they are the same release. */
export interface Entry {
  key: string;
  operation?: Operation;
  revision?: Revision;
}

const IMAGE = 'properties.container.image';
/** An operation that began this long after a revision belongs to a later release, whose rollout may still be held. */
const MAX_DELAY = 10 * 60_000;

function isSameRelease({ resourceId, changes, startTime }: Operation, { resource, images, created }: Revision) {
  const image = changes?.find(({ path }) => path === IMAGE);
  return (
    keyOf(resourceId) === keyOf(resource) &&
    (!created || Date.parse(startTime) - Date.parse(created) < MAX_DELAY) &&
    images?.some(
      ({ before = '', after = '' }) =>
        image?.before === JSON.stringify(before) && image.after === JSON.stringify(after),
    )
  );
}

/** Merges operations and the revisions of workloads, which are both ordered newest first. So is the result. */
export function entriesOf(operations: Operation[], revisions: Revision[] = []): Entry[] {
  const entries: Entry[] = operations.map((operation) => ({ key: operation.name, operation }));
  if (!revisions.length) return entries;

  const times = new Map(entries.map((entry) => [entry, Date.parse(entry.operation!.startTime)]));
  const releases = revisions.map((revision) => {
    const same = entries.find((e) => !e.revision && e.operation && isSameRelease(e.operation, revision));
    if (!same) entries.push({ key: `${revision.resource}#${revision.number}` });
    return Object.assign(same ?? entries.at(-1)!, { revision });
  });

  // A rollback has no time, so it follows directly on the revision before it.
  const latest = new Map<string, number>();
  for (const entry of releases.toReversed()) {
    const { resource, created } = entry.revision;
    const known = times.get(entry) ?? (created ? Date.parse(created) : 0);
    const time = Math.max(known, (latest.get(resource) ?? 0) + 1);
    times.set(entry, time);
    latest.set(resource, time);
  }
  return entries.sort((a, b) => times.get(b)! - times.get(a)!);
}

/**
 * Returns the changed fields of an entry. The images of its revision take the place of the operation's first one.
 * The fields with hidden values come last, because a closed entry shows only the first few.
 */
export function changesOf({ operation, revision }: Entry): FieldChange[] {
  const images = revision?.images ?? [];
  const text = (image?: string) => image && JSON.stringify(image);
  return [
    ...images.map(({ container, before, after }) => ({
      path: images.length > 1 || !operation ? `image of ${container}` : 'image',
      before: text(before),
      after: text(after),
    })),
    ...(operation?.changes ?? [])
      .filter(({ path }) => !revision || path !== IMAGE)
      .sort((a, b) => Number(a.hidden ?? 0) - Number(b.hidden ?? 0)),
  ];
}

/** Returns the texts of a change. Both values lose the folders that they share, such as the registry of an image. */
export function textsOf({ path, before = '', after = '' }: FieldChange) {
  const plain = (json: string) => (/^".+"$/.test(json) ? (JSON.parse(json) as string) : json);
  // The type and the name of a resource that is added or removed say enough.
  const brief = (text: string) => (before && after ? text : text.replace(/^\/planes\/.*\/([^/]+\/[^/]+)$/, '$1'));
  const [from, to] = [brief(plain(before)), brief(plain(after))];
  const folders = from.slice(0, from.lastIndexOf('/') + 1);
  const shared = before.startsWith('"') && after.startsWith('"') && to.startsWith(folders) ? folders.length : 0;
  // The quotes remain if they are the only difference.
  const [old, next] = from === to ? [before, after] : [from.slice(shared), to.slice(shared)];
  return { field: path.replace(/^properties\./, ''), before: old, after: next };
}

import { PLANE, type Client } from '../../api/client.ts';
import type { Stack, StackResource } from '../../api/types.gen.ts';
import { entryOf, exactJson, type JsonObject } from '../../forms/json.ts';
import { sortedBy } from '../catalog/ids.ts';

export const STACKS = `${PLANE}/providers/Microsoft.Resources/deploymentStacks`;
export const STACK_VERSION = '2025-07-01';
export const STACK_ID = /\/providers\/Microsoft\.Resources\/deploymentStacks\/[^/]+$/i;

export async function readStacks(api: Client, signal: AbortSignal): Promise<Stack[]> {
  return sortedBy(await api.list<Stack>(STACKS, { apiVersion: STACK_VERSION, signal }), ({ name }) => name);
}

export interface StoredStack extends Stack {
  etag: string;
}

export async function readStack(api: Client, id: string, signal: AbortSignal): Promise<StoredStack> {
  if (!STACK_ID.test(id)) throw new Error('The address does not contain the id of a stack.');
  const response = await api.send(id, { apiVersion: STACK_VERSION, signal });
  return { ...(await exactJson<Stack>(response)), etag: response.headers.get('ETag') ?? '' };
}

export function isBusy(stack: Stack): boolean {
  return !/^(succeeded|failed|canceled)$/i.test(stack.properties.provisioningState);
}

/** Returns the body that updates a stack. A PUT replaces the stack's settings, so the body repeats them. */
export function updateBody({ location, tags, properties }: Stack, template: string, values: JsonObject) {
  const { description, actionOnUnmanage, denySettings } = properties;
  const parameters = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, { value }]));
  return { location, tags, properties: { description, actionOnUnmanage, denySettings, template, parameters } };
}

/**
 * Returns a short name, the type and the scope of a resource of a stack, whose id is hard to read, and the id that its
 * node has in the topology. The scope is empty for the control plane and for an extension without scopes.
 */
export function describeResource({ id, type = '', identifiers, extension, scope }: StackResource) {
  const metadata = entryOf(identifiers, 'metadata') ?? identifiers;
  const [namespace, name] = [entryOf(metadata, 'namespace'), entryOf(metadata, 'name')];
  const own = extension && name ? null : /.*\/providers\/([^/]+\/[^/]+)\/(.+)$/.exec(id);
  const place = scope?.id ?? scope?.fingerprint ?? '';
  const group = /^radius$/i.test(extension?.name ?? '') && extension?.configId;
  return {
    name: own?.[2] ?? (name ? [namespace, name].filter(Boolean).join('/') : id),
    type: type || (own?.[1] ?? ''),
    scope: !scope || (scope.type === 'Cluster' && !place) ? '' : `${scope.type} ${place}`.trim(),
    node: group && name ? `${group}/providers/${type}/${name}` : id,
  };
}

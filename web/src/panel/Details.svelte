<!-- @component Everything that is known about one node. It reads again whenever a node changes that matters to it. -->
<script lang="ts">
  import { keyOf, SYSTEM } from '../api/client.ts';
  import { DRIFTED } from '../api/marks.ts';
  import { OPERATIONS } from '../api/operations.ts';
  import { query, type Query } from '../api/query.svelte.ts';
  import type { Explanation, Operation, Resource, TopologyNode } from '../api/types.gen.ts';
  import Failure from '../components/Failure.svelte';
  import Loaded from '../components/Loaded.svelte';
  import Time from '../components/Time.svelte';
  import { isContainer, layerOf } from '../graph/layers.ts';
  import { serversOf } from '../graph/parts.ts';
  import { cloudOf } from '../graph/places.ts';
  import { keysWhere, reachable } from '../overview/filter.ts';
  import { graph } from '../overview/graph.svelte.ts';
  import NodeLink from '../overview/NodeLink.svelte';
  import { kindOf } from '../overview/rows.ts';
  import { api, topology } from '../shell/session.svelte.ts';
  import Addresses from './Addresses.svelte';
  import Causes from './Causes.svelte';
  import Clients from './Clients.svelte';
  import Database from './Database.svelte';
  import Deletion from './Deletion.svelte';
  import Drift from './Drift.svelte';
  import EntryPoints from './EntryPoints.svelte';
  import Facts from './Facts.svelte';
  import Images from './Images.svelte';
  import Inspection from './Inspection.svelte';
  import Neighbours from './Neighbours.svelte';
  import Operations from './Operations.svelte';
  import Properties from './Properties.svelte';
  import Uses from './Uses.svelte';

  /** `onexplained` reports whether the explanation, which looks at more than health does, has found nothing wrong. */
  let { node, onexplained }: { node: TopologyNode; onexplained: (ready: boolean) => void } = $props();

  // The queries read these values and not the node, which every change replaces.
  const id = $derived(node.id);
  const key = $derived(keyOf(id));
  const apiVersion = $derived(node.apiVersion);
  const isResource = $derived(keyOf(node.resource) === key);
  const container = $derived(isContainer(node.layer));
  const provisioned = $derived(container ? undefined : node.resource);
  const drifting = $derived(container ? id : provisioned);
  // A recipe's run, and what Radial does not watch in a cloud, have the state of their resource.
  const explained = $derived(
    ['recipe', 'identity', 'grant', 'cloud'].includes(node.layer) || container ? provisioned : id,
  );

  const explanation: Query<Explanation | undefined> = query(
    async (signal) =>
      explained ? api.json<Explanation>(`${SYSTEM}/explanation`, { query: { id: explained }, signal }) : undefined,
    () => {
      const chain = explanation.value?.chain.map((cause) => keyOf(cause.id)) ?? [];
      const keys = reachable(graph.nodes, [keyOf(explained), ...chain]);
      const nodes = graph.revisionOf([...keys].filter((key) => graph.nodes.has(key)).sort());
      // A finding may come or go without any change of a node.
      return `${nodes} ${topology.marks.findings?.map(({ summary }) => summary)}`;
    },
  );
  const resource = query(
    async (signal) => (isResource ? api.json<Resource>(id, { apiVersion, signal }) : undefined),
    () => graph.revisionOf([key]),
  );
  const history = query(
    async (signal) => {
      if (!provisioned) return [];
      const options = { query: { resource: provisioned, top: '5' }, signal };
      return (await api.json<{ value: Operation[] }>(OPERATIONS, options)).value;
    },
    () => graph.revisionOf([keyOf(provisioned)]),
  );

  const faultless = $derived(explanation.value?.ready !== false);
  const healthy = $derived(node.health === 'Ready' || node.health === DRIFTED);
  $effect(() => onexplained(faultless));

  // The operation that matters most may belong to another resource of the chain.
  const operations = $derived.by(() => {
    const [related, own] = [explanation.value?.operation, history.value ?? []];
    return related && keyOf(related.resourceId) !== keyOf(provisioned) ? [related, ...own] : own;
  });
  const troubled = $derived(
    container
      ? keysWhere(
          graph.nodes,
          (n, other) =>
            n.health !== 'Ready' &&
            n.health !== DRIFTED &&
            other !== key &&
            [n.application, n.environment].map(keyOf).includes(key),
        )
      : [],
  );
  const recipe = $derived(graph.nodes.get(keyOf(node.edges?.find(({ kind }) => kind === 'Recipe')?.to)));
  const outputs = $derived([...(node.edges ?? []), ...(recipe?.edges ?? [])].filter(({ kind }) => kind === 'Output'));
  const hasClients = $derived(isResource && node.layer !== 'environment');
  // The list of clients has the users that are resources themselves.
  const otherUsers = $derived(
    [...new Set(graph.users.get(key))].filter((user) => {
      const { resource, outline } = graph.nodes.get(user) ?? {};
      return !hasClients || (!outline && keyOf(resource) !== user);
    }),
  );
  const entriesOf = (keys: Iterable<string>) => [...keys].map((to) => ({ to }));

  function reload() {
    for (const each of [explanation, resource, history]) each.reload();
  }
</script>

{#if explained}
  <section aria-label="Cause">
    <h3>{faultless ? 'State' : healthy ? 'Warning' : 'Why it is not ready'}</h3>
    {#if node.reason && faultless && !healthy}<p>{node.reason}</p>{/if}
    <Loaded query={explanation}>
      {#snippet children(value)}{#if value}<Causes explanation={value} />{/if}{/snippet}
    </Loaded>
  </section>
{:else if node.reason && !healthy}
  <p class="notice">{node.reason}</p>
{/if}
{#if node.entryPoints}<EntryPoints entryPoints={node.entryPoints} />{/if}
{#if node.backups || (isResource && node.layer === 'resource')}<Database {node} />{/if}
{#if hasClients}<Clients {node} />{/if}
{#if drifting}<Drift id={drifting} />{/if}
{#if node.images}<Images images={node.images} />{/if}
{#if provisioned && !cloudOf(id)}<Inspection {node} />{/if}
{#each serversOf(node, graph.nodes).filter(({ outline }) => !outline) as server (server.id)}
  <section aria-label="Server {server.name}">
    <h3>Server</h3>
    <p><NodeLink id={server.id} /> <small class="muted">{kindOf(server)}, {server.detail}</small></p>
    <Inspection node={server} />
  </section>
{/each}
<Neighbours title="Not ready" team={node.team} entries={entriesOf(troubled)} />
{#if operations.length || history.error}
  <section aria-label="Operations" tabindex="-1">
    <h3>Operations</h3>
    {#if history.error}<Failure error={history.error} retry={history.reload} />{/if}
    <Operations {operations} onchange={reload} />
  </section>
{/if}
{#if explanation.value?.events?.length}
  <section aria-label="Events">
    <h3>Events</h3>
    <ul class="entries">
      {#each explanation.value.events as { time, type, reason, object, message, count = 1 }, i (i)}
        <li>
          <strong class={{ warn: type === 'Warning' }}>{type === 'Warning' ? 'Warning: ' : ''}{reason}</strong>
          <small class="muted">{object}{count > 1 ? `, ${count} times` : ''}, <Time value={time} /></small>
          <div>{message}</div>
        </li>
      {/each}
    </ul>
  </section>
{/if}
<Uses {node} />
{#if node.layer === 'application' || (isResource && node.layer === 'workload' && node.owner)}<Addresses {node} />{/if}
{#each Map.groupBy(outputs, ({ to }) => graph.nodes.get(keyOf(to))?.layer ?? 'object') as [layer, entries] (layer)}
  <Neighbours title={layerOf(layer).title} {entries} />
{/each}
<Neighbours title="Used by" entries={entriesOf(otherUsers)} />
<Facts {node} />
{#if isResource}
  <section aria-label="Properties">
    <h3>Properties</h3>
    <Loaded query={resource}>
      {#snippet children(value)}{#if value}<Properties resource={value} />{/if}{/snippet}
    </Loaded>
  </section>
  <!-- The question names the users of the resource, which a partial topology may lack. -->
  {#if resource.value && !topology.partial}
    <section aria-label="Deletion">
      <h3>Deletion</h3>
      <Deletion {node} resource={resource.value} onchange={reload} />
    </section>
  {/if}
{/if}

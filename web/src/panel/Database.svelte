<!-- @component Describes a database as `radial show` does. Of any other resource, it shows only backups. -->
<script lang="ts">
  import { keyOf, nameOf, SYSTEM } from '../api/client.ts';
  import { query } from '../api/query.svelte.ts';
  import type { Database, TopologyNode } from '../api/types.gen.ts';
  import Command from '../components/Command.svelte';
  import { shellCommand } from '../components/commands.ts';
  import Failure from '../components/Failure.svelte';
  import Time from '../components/Time.svelte';
  import { reachable } from '../overview/filter.ts';
  import { graph } from '../overview/graph.svelte.ts';
  import Outlook from '../pages/recovery/Outlook.svelte';
  import { formatBytes } from '../pages/recovery/recovery.ts';
  import { api } from '../shell/session.svelte.ts';
  import Backups from './Backups.svelte';

  let { node }: { node: TopologyNode } = $props();

  const id = $derived(node.id);
  const revision = $derived(
    graph.revisionOf([
      ...reachable(graph.nodes, [keyOf(id)]),
      ...(graph.users.get(keyOf(id)) ?? []),
      keyOf(node.environment),
    ]),
  );
  const description = query(
    (signal) => api.json<Database>(`${SYSTEM}/database`, { query: { id }, signal }),
    () => revision,
  );
  const database = $derived(description.value?.product ? description.value : undefined);
</script>

{#if description.error}<Failure error={description.error} retry={description.reload} />{/if}
{#if database}
  {const { disks = [], hiddenClients, skipped = [] } = $derived(database)}
  <section aria-label="Database">
    <h3>Database</h3>
    <dl>
      <dt>Product</dt>
      <dd>{database.product} {database.version}</dd>
      <dt>Disk</dt>
      <dd>
        {#each disks as { claim, bytes }, i (i)}
          <div>{bytes ? formatBytes(bytes) : 'Not bound yet'} <small class="muted">{claim}</small></div>
        {:else}
          {database.image && !skipped.length ? 'No persistent volume' : 'Unknown'}
        {/each}
      </dd>
      <dt>Last rotation</dt>
      <dd>
        {#if database.lastRotation}<Time value={database.lastRotation} />{:else}None is recorded{/if}
      </dd>
      {#if hiddenClients}
        <dt>Hidden clients</dt>
        <dd>{hiddenClients} that you may not read</dd>
      {/if}
      <dt>If it is deleted</dt>
      <dd class="outlook">
        {#if database.keptBecause}
          The data stays, because {database.keptBecause}.
        {:else}
          <Outlook {id} {revision} />
        {/if}
      </dd>
    </dl>
    {#each skipped as text, i (i)}<p class="notice">Not read: {text}</p>{/each}
    {#if disks.length && node.group}
      <p class="muted">This command measures how full the disk is:</p>
      <Command text={shellCommand('radial', 'show', `${nameOf(node.type)}/${node.name}`, '-g', node.group)} />
    {/if}
  </section>
{/if}
{#if database || node.backups}<Backups status={node.backups ?? {}} />{/if}

<style>
  .outlook :global(p) {
    margin: 0 0 4px;
  }
</style>

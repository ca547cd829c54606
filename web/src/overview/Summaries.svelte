<!-- @component The live table of all applications or all environments. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { nameOf } from '../api/client.ts';
  import Health from '../components/Health.svelte';
  import Paged from '../components/Paged.svelte';
  import { layerOf } from '../graph/layers.ts';
  import { href } from '../shell/address.svelte.ts';
  import { topology } from '../shell/session.svelte.ts';
  import { NOT_READY } from './filter.ts';
  import { graph } from './graph.svelte.ts';
  import { summarize } from './rows.ts';

  let { layer, empty }: { layer: 'application' | 'environment'; empty: Snippet } = $props();
  const summaries = $derived(summarize(graph.nodes, layer));
  const ofApplications = $derived(layer === 'application');
  const counted = $derived([...(ofApplications ? [] : ['application']), 'workload', 'resource'].map(layerOf));
  const environmentPage = (id: string) => href({ page: 'environments', id });
</script>

{#if topology.status === 'refused'}
  <p class="muted">There is nothing that you may see.</p>
{:else if !topology.snapshots}
  <p class="muted" role="status">Loading…</p>
{:else if !summaries.length}
  {@render empty()}
{:else}
  <Paged items={summaries}>
    {#snippet children(page)}
      <table class="stacked" aria-label={layerOf(layer).title}>
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">Health</th>
            {#if ofApplications}<th scope="col">Environment</th>{/if}
            {#each counted as { title } (title)}<th scope="col">{title}</th>{/each}
            <th scope="col">Clusters</th>
            <th scope="col">Resource group</th>
            <th scope="col">Show</th>
          </tr>
        </thead>
        <tbody>
          {#each page as { key, node, counts, clusters } (key)}
            {const filter = $derived({ [layer]: node.id })}
            <tr>
              <th scope="row"><a href={ofApplications ? href(filter) : environmentPage(node.id)}>{node.name}</a></th>
              <td class="state">
                <Health value={node.health} />
                {#if node.reason}
                  <div>{node.reason}</div>
                  <div class="row"><a href={href({ ...filter, health: NOT_READY })}>Show what is not ready</a></div>
                {/if}
              </td>
              {#if ofApplications}
                <td data-label="Environment">
                  {#if node.environment}<a href={environmentPage(node.environment)}>{nameOf(node.environment)}</a>{/if}
                </td>
              {/if}
              {#each counted as { name, title } (name)}<td data-label={title}>{counts.get(name) ?? 0}</td>{/each}
              <td data-label="Clusters">{[...clusters].sort().join(', ')}</td>
              <td data-label="Resource group">{node.group}</td>
              <td>
                <div class="row">
                  <a href={href(filter)} aria-label="Picture of {node.name}">Picture</a>
                  <a href={href({ ...filter, view: 'list' })} aria-label="List of {node.name}">List</a>
                </div>
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    {/snippet}
  </Paged>
{/if}

<style>
  .state {
    max-width: 420px;
  }
  .state div {
    font-size: 12px;
  }
  .row a {
    min-width: 24px;
    min-height: 24px;
    white-space: nowrap;
  }
</style>

<!-- @component The whole installation: the filters, and the picture or its list. -->
<script lang="ts">
  import { keyOf } from '../api/client.ts';
  import { isPart } from '../graph/parts.ts';
  import { filterNames, filterNodes, keysWhere, type Filters } from '../overview/filter.ts';
  import FilterBar from '../overview/FilterBar.svelte';
  import FirstSteps from '../overview/FirstSteps.svelte';
  import { graph } from '../overview/graph.svelte.ts';
  import NodeList from '../overview/NodeList.svelte';
  import Picture from '../overview/Picture.svelte';
  import Screen from '../overview/Screen.svelte';
  import { address } from '../shell/address.svelte.ts';

  const MAX_REVEALED = 24;

  // The string in between prevents a new layout when another parameter of the address changes.
  const filtersText = $derived(JSON.stringify(filterNames.map((name) => [name, address.get(name)])));
  const filters: Filters = $derived(Object.fromEntries(JSON.parse(filtersText)));

  const filtered = $derived(filterNodes(graph.nodes, filters));
  const unfiltered = $derived(!Object.values(filters).some(Boolean));
  const unused = $derived([...graph.nodes.values()].every(({ layer }) => layer === 'environment'));
  // An object that somebody looks for must not be hidden in the card of a resource that is no match itself.
  const revealed = $derived.by(() => {
    const { matches } = filtered;
    if (!filters.text && !filters.type) return [];
    return keysWhere(matches, (node) => isPart(node) && !matches.has(keyOf(node.resource))).slice(0, MAX_REVEALED);
  });
  const list = $derived(address.get('view') === 'list');
</script>

<Screen>
  {#snippet bar()}
    <div class="bar">
      <h1 class="visually-hidden">Graph</h1>
      <div class="filters row"><FilterBar {filters} {filtered} {list} /></div>
      <div class="views" role="group" aria-label="View">
        <button type="button" aria-pressed={!list} onclick={() => address.update({ view: undefined })}>Picture</button>
        <button type="button" aria-pressed={list} onclick={() => address.update({ view: 'list' })}>List</button>
      </div>
    </div>
  {/snippet}
  {#if unused && unfiltered}
    <FirstSteps />
  {:else if !filtered.matches.size}
    <p class="page">No node matches the filters. Remove one to see more.</p>
  {:else if list}
    <NodeList nodes={filtered.matches} />
  {:else}
    <Picture nodes={filtered.picture} {revealed} />
  {/if}
</Screen>

<style>
  .bar {
    display: flex;
    gap: 8px;
    align-items: start;
    padding: 10px 24px 6px;
    border-bottom: 1px solid var(--border);
  }
  .filters {
    flex: 1;
    gap: 6px;
    min-width: 0;
  }
  .views {
    display: flex;
    height: 30px;
    font-size: 13px;
  }
  .views :first-child {
    border-radius: 6px 0 0 6px;
    border-right: 0;
  }
  .views :last-child {
    border-radius: 0 6px 6px 0;
  }
  .views [aria-pressed='true'] {
    font-weight: 600;
  }
  @media (width < 700px) {
    .bar {
      padding-inline: 12px;
    }
  }
</style>

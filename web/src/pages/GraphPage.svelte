<!-- @component The first screen: the filters, the picture or its list, and the details of the selected node. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import { keyOf } from '../api/client.ts';
  import Graph from '../graph/Graph.svelte';
  import { filterNames, filterNodes, type Filters } from '../overview/filter.ts';
  import FilterBar from '../overview/FilterBar.svelte';
  import FirstSteps from '../overview/FirstSteps.svelte';
  import { graph } from '../overview/graph.svelte.ts';
  import NodeList from '../overview/NodeList.svelte';
  import Panel from '../panel/Panel.svelte';
  import { address } from '../shell/address.svelte.ts';
  import { isShortcut } from '../shell/keyboard.ts';
  import { topology } from '../shell/session.svelte.ts';

  /** This separates the unfolded groups in the address, because their keys can contain any printable character. */
  const SEPARATOR = '\n';

  // The strings in between prevent a new layout when another parameter of the address changes.
  const filtersText = $derived(JSON.stringify(filterNames.map((name) => [name, address.get(name)])));
  const filters: Filters = $derived(Object.fromEntries(JSON.parse(filtersText)));
  const unfoldedText = $derived(address.get('unfolded'));
  const unfolded = $derived(unfoldedText.split(SEPARATOR).filter(Boolean));

  const filtered = $derived(filterNodes(graph.nodes, filters));
  const unfiltered = $derived(!Object.values(filters).some(Boolean));
  const unused = $derived([...graph.nodes.values()].every(({ layer }) => layer === 'environment'));
  const selected = $derived(keyOf(address.get('node')) || undefined);
  const list = $derived(address.get('view') === 'list');
  const narrow = new MediaQuery('(width < 900px)');
  let content: HTMLElement;

  function select(key: string | undefined) {
    if (key !== selected) address.update({ node: key && (graph.nodes.get(key)?.id ?? key), operation: undefined });
  }

  async function close() {
    const node = `[data-node-id="${CSS.escape(selected ?? '')}" i]`;
    select(undefined);
    await tick();
    content.querySelector<HTMLElement>(node)?.focus();
    if (!content.contains(document.activeElement)) content.focus();
  }

  function onkeydown(event: KeyboardEvent) {
    if (event.key === 'Escape' && selected && isShortcut(event) && !document.querySelector('dialog[open]'))
      void close();
  }
</script>

<svelte:document {onkeydown} />

<div class="screen">
  <!-- On a narrow screen the panel covers the rest. -->
  <div class="main" inert={Boolean(selected) && narrow.current}>
    <div class="bar">
      <h1 class="visually-hidden">Graph</h1>
      <div class="filters row"><FilterBar {filters} {filtered} {list} /></div>
      <div class="views" role="group" aria-label="View">
        <button type="button" aria-pressed={!list} onclick={() => address.update({ view: undefined })}>Picture</button>
        <button type="button" aria-pressed={list} onclick={() => address.update({ view: 'list' })}>List</button>
      </div>
    </div>
    <div class="content" tabindex="-1" bind:this={content}>
      {#if topology.status === 'refused'}
        <p class="page muted">There is nothing that you may see.</p>
      {:else if !topology.snapshots}
        <p class="page muted" role="status">Loading…</p>
      {:else if unused && unfiltered}
        <FirstSteps />
      {:else if !filtered.matches.size}
        <p class="page">No node matches the filters. Remove one to see more.</p>
      {:else if list}
        <NodeList nodes={filtered.matches} {selected} />
      {:else}
        <Graph
          nodes={filtered.picture}
          {selected}
          onselect={select}
          {unfolded}
          onunfold={(keys) => address.update({ unfolded: keys.join(SEPARATOR) })}
        />
      {/if}
    </div>
  </div>
  {#if selected && topology.snapshots && topology.status !== 'refused'}
    {#key selected}<Panel key={selected} onclose={close} />{/key}
  {/if}
</div>

<style>
  .screen {
    position: relative;
    display: flex;
    flex: 1;
    min-height: 320px;
  }
  .main {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
    isolation: isolate;
  }
  .bar {
    display: flex;
    gap: 8px;
    align-items: start;
    padding: 10px 20px 6px;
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
  .content {
    position: relative;
    flex: 1;
    min-height: 0;
    overflow: auto;
    outline: none;
  }
  @media (width < 700px) {
    .bar {
      padding-inline: 12px;
    }
  }
</style>

<!-- @component Searches the pages, the nodes and the catalog, which it reads when it opens. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { nameOf } from '../api/client.ts';
  import { query } from '../api/query.svelte.ts';
  import type { TopologyNode } from '../api/types.gen.ts';
  import Health from '../components/Health.svelte';
  import { layerOf, rankOf } from '../graph/layers.ts';
  import { imagesOf, mainVersionOf } from '../graph/versions.ts';
  import { graph } from '../overview/graph.svelte.ts';
  import { nodePage } from '../overview/links.ts';
  import { kindOf } from '../overview/rows.ts';
  import { pages } from '../pages/pages.ts';
  import { address, href } from '../shell/address.svelte.ts';
  import { api, topology } from '../shell/session.svelte.ts';
  import { rank, type Entry } from './rank.ts';

  const LIMIT = 30;

  let { onclose }: { onclose: () => void } = $props();

  // The nodes are read once from the summary and once from the whole topology, so that results do not move under the
  // user's hand while the topology changes.
  const complete = $derived(topology.snapshots > 0);
  const loaded = $derived(graph.nodes.size > 0 && !topology.partial);
  const nodes = $derived(complete || loaded ? untrack(() => [...graph.nodes.values()]) : []);
  const known = $derived([
    ...pages.map(({ name, title }): Entry => ({ title, kind: 'Page', href: href({ page: name }) })),
    ...nodes.toSorted((a, b) => rankOf(a.layer) - rankOf(b.layer)).map(entryOf),
  ]);
  const catalog = query(async (signal) => (await import('../pages/catalog.ts')).searchCatalog(api, signal));

  let dialog: HTMLDialogElement;
  let text = $state('');
  let chosen: Entry | undefined = $state.raw();
  const found = $derived(rank([...known, ...(catalog.value ?? [])], text));
  const shown = $derived(found.slice(0, LIMIT));
  const active = $derived(Math.max(0, chosen ? shown.indexOf(chosen) : 0));

  $effect(() => dialog.showModal());
  $effect(() => document.getElementById(`result-${active}`)?.scrollIntoView({ block: 'nearest' }));

  // An Enter that comes before the nodes waits for them.
  let entered = $state(false);
  $effect(() => {
    const entry = shown[active];
    if (entered && entry && (complete || chosen || entry.kind === 'Page')) untrack(() => visit(entry));
  });

  function entryOf(node: TopologyNode): Entry {
    const { name, layer, namespace, group, team, environment, application, entryPoints = [] } = node;
    const health = layer === 'environment' ? undefined : node.health;
    const places = new Set([nameOf(environment), namespace ?? group]);
    const hosts = entryPoints.flatMap(({ addresses = [] }) => addresses);
    const detail = [kindOf(node), ...places, team && `team ${team}`, mainVersionOf(node), ...hosts];
    const service = nameOf(node.type) === 'Service' ? `${name}.${namespace}.svc.cluster.local` : '';
    return {
      title: name,
      kind: layerOf(layer).singular,
      detail: detail.filter(Boolean).join(' · '),
      keywords: [nameOf(application), service, ...imagesOf(node)].join(' '),
      href: nodePage(node),
      health,
    };
  }

  function visit(entry: Entry) {
    entered = false;
    dialog.close();
    address.go(entry.href);
  }

  function onkeydown(event: KeyboardEvent) {
    if (event.isComposing) return;
    if (event.key === 'Enter') entered = true;
    else if (event.key === 'ArrowDown') chosen = shown[(active + 1) % shown.length];
    else if (event.key === 'ArrowUp') chosen = shown.at(active - 1);
    else return;
    event.preventDefault();
  }
</script>

<dialog bind:this={dialog} aria-label="Search" {onclose} onclick={(event) => event.target === dialog && dialog.close()}>
  <input
    role="combobox"
    aria-label="Search everything"
    aria-autocomplete="list"
    aria-controls="results"
    aria-expanded={shown.length > 0}
    aria-activedescendant={shown.length ? `result-${active}` : undefined}
    placeholder="Search names, hosts, versions, teams…"
    autocomplete="off"
    spellcheck="false"
    bind:value={text}
    oninput={() => ([chosen, entered] = [undefined, false])}
    {onkeydown}
  />
  <ul id="results" role="listbox" aria-label="Results" hidden={!shown.length}>
    {#each shown as entry, i (i)}
      <!-- svelte-ignore a11y_click_events_have_key_events (The combobox handles the keys.) -->
      <li id="result-{i}" role="option" aria-selected={i === active} onclick={() => visit(entry)}>
        <span>
          <strong>{entry.title}</strong>
          <small class="muted">{entry.kind}{entry.detail ? ` · ${entry.detail}` : ''}</small>
        </span>
        {#if entry.health}<Health value={entry.health} />{/if}
      </li>
    {/each}
  </ul>
  <p class="muted" role="status">
    {#if !found.length}Nothing matches.{:else}Results: {shown.length} of {found.length.toLocaleString('en')}.{/if}
    {#if catalog.error}
      Only pages and nodes were searched. {catalog.error.message}
    {:else if !catalog.value}
      Reading recipes, types and more…
    {/if}
  </p>
</dialog>

<style>
  dialog {
    width: min(680px, 94vw);
    max-width: none;
    margin-top: 10vh;
    padding: 0;
  }
  input {
    width: 100%;
    padding: 12px 16px;
    font-size: 16px;
    border: 0;
    border-bottom: 2px solid var(--accent);
    border-radius: 0;
    outline: none;
  }
  ul {
    max-height: 60vh;
    margin: 0;
    padding: 6px;
    overflow: auto;
  }
  li {
    display: flex;
    gap: 8px;
    align-items: center;
    justify-content: space-between;
    padding: 4px 10px;
    border-radius: 6px;
    cursor: pointer;
  }
  li:hover,
  li[aria-selected='true'] {
    background: var(--raised);
  }
  li[aria-selected='true'] {
    outline: 1px solid var(--accent);
  }
  li > span {
    min-width: 0;
  }
  small {
    display: block;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  p {
    margin: 0;
    padding: 6px 16px;
    font-size: 12px;
    border-top: 1px solid var(--border);
  }
</style>

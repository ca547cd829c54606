<!-- @component Sets the filters in the address, and shows those that are set. -->
<script lang="ts">
  import { keyOf, nameOf } from '../api/client.ts';
  import { healths } from '../graph/health.ts';
  import { isContainer, layerOf, layers } from '../graph/layers.ts';
  import { address } from '../shell/address.svelte.ts';
  import { filterNames, filterTitles, NOT_READY, type Filtered, type FilterName, type Filters } from './filter.ts';
  import { graph } from './graph.svelte.ts';
  import { compare } from './rows.ts';

  let { filters, filtered, list }: { filters: Filters; filtered: Filtered; list: boolean } = $props();

  let expanded = $state(false);
  let summary: HTMLElement;
  const active = $derived(filterNames.filter((name) => filters[name]));
  const context = $derived(list ? 0 : filtered.picture.size - filtered.matches.size);
  const anyNotReady = $derived([...filtered.matches.values()].some((node) => node.health !== 'Ready'));

  const choices = $derived.by(() => {
    const application: string[] = [];
    const environment: string[] = [];
    const [cluster, type] = [new Set<string>(), new Set<string>()];
    for (const node of graph.nodes.values()) {
      if (node.layer === 'application') application.push(node.id);
      if (node.layer === 'environment') environment.push(node.id);
      if (node.cluster) cluster.add(node.cluster);
      type.add(node.type);
    }
    const byName = (a: string, b: string) => compare(nameOf(a), nameOf(b));
    return {
      application: application.sort(byName),
      environment: environment.sort(byName),
      cluster: [...cluster].sort(),
      health: [NOT_READY, ...healths],
      layer: layers.map(({ name }) => name),
      type: [...type].sort(),
    };
  });

  const ambiguous = $derived.by(() => {
    const [seen, repeated] = [new Set<string>(), new Set<string>()];
    for (const layer of ['application', 'environment'] as const) {
      for (const name of choices[layer].map((id) => keyOf(`${layer} ${nameOf(id)}`))) {
        (seen.has(name) ? repeated : seen).add(name);
      }
    }
    return repeated;
  });

  function labelOf(name: FilterName, value = ''): string {
    if (name === 'layer') return layerOf(value).title;
    if (name === 'health') return value === NOT_READY ? 'Not ready' : value;
    if (!isContainer(name)) return value;
    // Names are unique only within a resource group.
    const { name: own = nameOf(value), group } = graph.nodes.get(keyOf(value)) ?? {};
    return group && ambiguous.has(keyOf(`${name} ${own}`)) ? `${own} (${group})` : own;
  }

  function set(changes: Filters, replace = false) {
    address.update({ ...changes, p: undefined }, replace);
  }

  function remove(names: FilterName[]) {
    set(Object.fromEntries(names.map((name) => [name, undefined])));
    summary.focus();
  }
</script>

<div class="row" role="search" aria-label="Filters">
  <!-- Typing adds one entry to the history, and further letters replace it. -->
  <input
    type="search"
    aria-label="Filter by text"
    placeholder="Filter by text"
    value={filters.text}
    oninput={({ currentTarget: { value } }) => set({ text: value }, Boolean(filters.text && value))}
  />
  <button type="button" class="more" aria-expanded={expanded} onclick={() => (expanded = !expanded)}>Filters</button>
  {#each filterNames.filter((name) => name !== 'text') as name (name)}
    {const chosen = $derived(
      choices[name].find((value) => keyOf(value) === keyOf(filters[name])) ?? filters[name] ?? '',
    )}
    <select
      class={{ expanded, chosen }}
      aria-label="Filter by {name}"
      value={chosen}
      onchange={(event) => set({ [name]: event.currentTarget.value })}
    >
      <option value="">{chosen ? `Any ${name}` : filterTitles[name]}</option>
      {#each new Set([...choices[name], chosen].filter(Boolean)) as value (value)}
        <option {value}>{labelOf(name, value)}</option>
      {/each}
    </select>
  {/each}
</div>
<div class="row summary" tabindex="-1" bind:this={summary}>
  <span class="muted" role={active.length ? 'status' : undefined}>
    {filtered.matches.size.toLocaleString('en')} of {graph.nodes.size.toLocaleString('en')} nodes{context
      ? `, and ${context.toLocaleString('en')} more for context`
      : ''}
  </span>
  {#if anyNotReady && !filters.health}
    <a href={address.with({ health: NOT_READY, p: undefined })}>Show what is not ready</a>
  {/if}
  {#each active as name (name)}
    {const label = $derived(`${filterTitles[name]}: ${labelOf(name, filters[name])}`)}
    <button type="button" class="chip" aria-label="Remove the filter {label}" onclick={() => remove([name])}>
      <span>{label}</span> ✕
    </button>
  {/each}
  {#if active.length > 1}<button type="button" class="all" onclick={() => remove(active)}>
      Remove all filters
    </button>{/if}
</div>

<style>
  input {
    flex: 1 1 110px;
    min-width: 0;
    max-width: 280px;
  }
  select {
    max-width: 130px;
    field-sizing: content;
    text-overflow: ellipsis;
  }
  .chosen {
    border-color: var(--accent);
  }
  input,
  select,
  .more {
    height: 30px;
    padding-inline: 6px;
    font-size: 13px;
  }
  .more {
    display: none;
  }
  .summary {
    flex-basis: 100%;
    min-width: 0;
    min-height: 26px;
    font-size: 13px;
    outline: none;
  }
  .chip,
  .all {
    padding: 2px 10px;
    border-radius: 13px;
  }
  .chip {
    display: flex;
    gap: 6px;
    color: var(--accent);
    border-color: var(--accent);
  }
  .chip span {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  [role='search'] {
    flex: 1 1 100%;
    gap: 6px;
  }
  @media (width < 700px) {
    .more {
      display: block;
    }
    input {
      flex-basis: 65%;
      max-width: none;
    }
    select {
      flex: 1 1 40%;
      max-width: 100%;
    }
    select:not(.expanded) {
      display: none;
    }
  }
</style>

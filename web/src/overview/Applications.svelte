<!-- @component The first page: all applications by environment, with their health and their problems. -->
<script lang="ts">
  import { keyOf, nameOf } from '../api/client.ts';
  import type { Topology } from '../api/topology.svelte.ts';
  import Health from '../components/Health.svelte';
  import Paged from '../components/Paged.svelte';
  import { healths, severityOf } from '../graph/health.ts';
  import { address, type Params } from '../shell/address.svelte.ts';
  import { applicationsOf, countsOf, filterApplications, orders, sortApplications, urgencyOf } from './applications.ts';
  import ApplicationTable from './ApplicationTable.svelte';
  import Attention from './Attention.svelte';
  import Comparison from './Comparison.svelte';
  import FirstSteps from './FirstSteps.svelte';
  import { environmentPage } from './links.ts';
  import { compare } from './rows.ts';
  import Tally from './Tally.svelte';

  /** A page with more than FEW rows shows from MIN_ to MAX_ROWS of each environment: as many as need attention. */
  const FEW = 20;
  const MIN_ROWS = 5;
  const MAX_ROWS = 12;

  let { topology }: { topology: Topology } = $props();

  const [environment, health, text, order] = $derived(
    ['environment', 'health', 'text', 'sort'].map((name) => address.get(name)) as [string, string, string, string],
  );
  const compared = $derived(address.get('view') === 'compare');
  const all = $derived([...applicationsOf(topology.nodes).values()]);
  const environments = $derived.by(() => {
    const groups = [...Map.groupBy(all, (a) => keyOf(a.environment))].map(([key, applications]) => {
      const { id = applications[0]!.environment, name = nameOf(id), group } = topology.nodes.get(key) ?? {};
      return { key, id, name, group, applications };
    });
    const namesakes = Map.groupBy(groups, ({ name }) => name);
    return groups
      .map((e) => ({ ...e, name: namesakes.get(e.name)!.length > 1 && e.group ? `${e.name} (${e.group})` : e.name }))
      .sort((a, b) => Number(!a.key) - Number(!b.key) || compare(a.name, b.name));
  });
  const chosen = $derived(environments.filter(({ key }) => !environment || key === keyOf(environment)));
  const counts = $derived(countsOf(chosen.flatMap(({ applications }) => filterApplications(applications, '', text))));
  const sections = $derived(
    chosen
      .map((e) => ({ ...e, rows: sortApplications(filterApplications(e.applications, health, text), order) }))
      .filter(({ rows }) => rows.length)
      .sort((a, b) => (order ? 0 : severityOf(b.rows[0]!.health) - severityOf(a.rows[0]!.health))),
  );
  const matches = $derived(sections.reduce((sum, { rows }) => sum + rows.length, 0));
  const total = $derived([...counts.values()].reduce((sum, count) => sum + count, 0));

  function set(changes: Params, replace = false) {
    address.update({ ...changes, p: undefined }, replace);
  }
</script>

<div class="page">
  <div class="row heading">
    <h1>Applications</h1>
    <Attention marks={topology.marks} />
  </div>
  {#if topology.status === 'refused'}
    <p class="muted">There is nothing that you may see.</p>
  {:else if !topology.snapshots}
    <p class="muted" role="status">Loading…</p>
  {:else if !all.length}
    <FirstSteps />
  {:else}
    <div class="tiles" role="group" aria-label="Filter by health">
      <button type="button" aria-pressed={!health} onclick={() => set({ health: undefined })}>
        <span class="health muted">All</span> <strong>{total}</strong>
      </button>
      {#each healths.toReversed() as value (value)}
        <button
          type="button"
          class={{ none: !counts.has(value) }}
          aria-pressed={health === value}
          onclick={() => set({ health: health === value ? undefined : value })}
        >
          <Health {value} /> <strong>{counts.get(value) ?? 0}</strong>
        </button>
      {/each}
    </div>
    <div class="row tools" role="search" aria-label="Filters">
      <input
        type="search"
        aria-label="Filter applications"
        placeholder="Filter by name, member, version or problem"
        value={text}
        oninput={({ currentTarget: { value } }) => set({ text: value }, Boolean(text && value))}
      />
      <select
        aria-label="Filter by environment"
        value={environment && (chosen[0]?.id ?? '')}
        onchange={(event) => set({ environment: event.currentTarget.value })}
      >
        <option value="">All environments</option>
        {#each environments.filter(({ key }) => key) as { id, name } (id)}<option value={id}>{name}</option>{/each}
      </select>
      <select aria-label="Sort" value={order} onchange={(event) => set({ sort: event.currentTarget.value })}>
        {#each Object.entries(orders) as [value, title] (value)}<option {value}>{title}</option>{/each}
      </select>
      {#if environments.length > 1}
        <label>
          <input type="checkbox" checked={compared} onchange={() => set({ view: compared ? undefined : 'compare' })} />
          Compare environments
        </label>
      {/if}
      <span class="visually-hidden" role="status">{text || health || environment ? `Matches: ${matches}` : ''}</span>
    </div>
    {#if compared && matches}
      <Comparison
        matches={sortApplications(
          sections.flatMap(({ rows }) => rows),
          order,
        )}
        {environments}
      />
    {:else if !matches}
      <p class="card">No application matches the filters. <a href="?">Show all applications</a></p>
    {/if}
    {#each compared ? [] : sections as { key, id, name, applications, rows } (key)}
      {const label = $derived(key ? `Applications in ${name}` : 'Applications without an environment')}
      {const troubled = $derived(rows.filter(urgencyOf).length)}
      {const shown = $derived(
        key && matches > FEW ? rows.slice(0, Math.min(Math.max(troubled, MIN_ROWS), MAX_ROWS)) : rows,
      )}
      <section>
        <header class="row">
          <h2>
            {#if key}<a href={environmentPage(id)}>{name}</a>{:else}No environment{/if}
          </h2>
          <Tally {applications} />
        </header>
        {#if sections.length === 1}
          <Paged items={rows}>
            {#snippet children(page)}<ApplicationTable {label} applications={page} />{/snippet}
          </Paged>
        {:else}
          <ApplicationTable {label} applications={shown} />
          {#if shown.length < rows.length}
            <a class="more" href={address.with({ environment: id })}>Show all {rows.length} in {name}</a>
          {/if}
        {/if}
      </section>
    {/each}
  {/if}
</div>

<style>
  .heading {
    margin-bottom: 12px;
  }
  h1 {
    margin: 0 auto 0 0;
  }
  label {
    margin-left: auto;
    line-height: 24px;
  }
  .tiles {
    display: grid;
    grid-template-columns: repeat(7, minmax(0, 1fr));
    gap: 10px;
  }
  .tiles button {
    display: grid;
    padding: 10px 14px 8px;
    text-align: left;
    background: var(--surface);
    border-color: var(--border);
    border-radius: var(--radius);
  }
  .tiles button:hover {
    border-color: var(--control);
  }
  .tiles [aria-pressed='true'] {
    border-color: var(--accent);
    box-shadow: 0 0 0 1px var(--accent);
  }
  .tiles strong {
    font-size: 24px;
    font-weight: 600;
    line-height: 32px;
  }
  .tiles .none strong {
    font-weight: 400;
    color: var(--muted);
  }
  .tools {
    position: relative;
    margin-top: 14px;
  }
  [type='search'] {
    flex: 0 1 360px;
    min-width: 0;
  }
  header {
    gap: 2px 16px;
    margin: 22px 0 8px;
  }
  h2 {
    margin: 0;
  }
  h2 a {
    color: inherit;
    text-decoration: none;
  }
  h2 a:hover {
    text-decoration: underline;
  }
  .more {
    display: inline-block;
    margin-top: 6px;
    line-height: 24px;
  }
  @media (width < 800px) {
    .tiles {
      display: flex;
      flex-wrap: wrap;
      gap: 6px;
    }
    .tiles button {
      flex: 1 1 auto;
      padding: 6px 6px 2px 8px;
    }
    .tiles strong {
      font-size: 18px;
      line-height: 26px;
    }
    .tiles .none:not([aria-pressed='true']) {
      display: none;
    }
    label {
      margin-left: 0;
    }
    h1,
    label,
    [type='search'] {
      flex-basis: 100%;
    }
    select {
      flex: 1;
      min-width: 0;
    }
  }
</style>

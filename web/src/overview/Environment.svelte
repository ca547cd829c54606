<!-- @component The details of an environment: its settings, its applications and its recipes. -->
<script lang="ts">
  import { nameOf } from '../api/client.ts';
  import type { MarkedNode } from '../api/marks.ts';
  import { query } from '../api/query.svelte.ts';
  import type { RecoverySettings } from '../api/types.gen.ts';
  import Loaded from '../components/Loaded.svelte';
  import Paged from '../components/Paged.svelte';
  import { withShortDigest } from '../graph/versions.ts';
  import { sameId } from '../pages/catalog/ids.ts';
  import { readRecipes } from '../pages/recipes/recipes.ts';
  import { formatWindow, SETTINGS } from '../pages/recovery/recovery.ts';
  import { href } from '../shell/address.svelte.ts';
  import { api, topology } from '../shell/session.svelte.ts';
  import { sortApplications } from './applications.ts';
  import ApplicationTable from './ApplicationTable.svelte';
  import { graph } from './graph.svelte.ts';
  import Marks from './Marks.svelte';
  import Tally from './Tally.svelte';

  interface Target {
    cluster?: string;
    namespace?: string;
  }

  /** The properties of both types of environments. */
  interface Properties {
    compute?: Target;
    providers?: { kubernetes?: Target };
    allowedNamespaces?: string[];
    approval?: string;
    drift?: { mode?: string };
    recovery?: { window?: string };
    deletionPolicy?: string;
    recipePacks?: string[];
  }

  const APPROVALS = new Map([
    ['None', 'None'],
    ['Destructive', 'Destructive changes'],
    ['All', 'All changes'],
  ]);
  const DRIFT_MODES = new Map([
    ['off', 'Not checked'],
    ['report', 'Reported'],
    ['repair', 'Repaired automatically'],
  ]);

  let { node }: { node: MarkedNode } = $props();
  const id = $derived(node.id);
  const applications = $derived(graph.applicationsIn(id));
  const apiVersion = $derived(node.apiVersion);
  const environment = query(
    async (signal) => (await api.json<{ properties: Properties }>(id, { apiVersion, signal })).properties,
    () => `${topology.snapshots} ${node.revision}`,
  );
  const recipes = query(
    async (signal) => (await readRecipes(api, signal)).recipes,
    () => `${topology.snapshots} ${node.revision}`,
  );
  const settings = query((signal) => api.json<RecoverySettings>(SETTINGS, { signal }));
  const defaultWindow = $derived(
    settings.value ? `${formatWindow(settings.value.defaultSeconds)} (default)` : 'Default',
  );
</script>

<div class="row">
  <Tally {applications} />
  <!-- The tally counts only applications, so the mark must show the drift of everything else. -->
  <Marks node={{ ...node, health: '' }} />
  <a href={href({ environment: id })}>Show in the graph</a>
</div>
<h2>Settings</h2>
<Loaded query={environment}>
  {#snippet children({ compute, providers, allowedNamespaces, approval, drift, recovery, deletionPolicy, recipePacks })}
    {const target = $derived({ ...compute, ...providers?.kubernetes })}
    <dl class="card">
      <dt>Resource group</dt>
      <dd>{node.group}</dd>
      <dt>Cluster</dt>
      <dd>{target.cluster ?? 'local'}</dd>
      <dt>Namespace</dt>
      <dd>{target.namespace ?? 'None'}</dd>
      <dt>Allowed namespaces</dt>
      <dd>{allowedNamespaces?.includes('*') ? 'All' : allowedNamespaces?.join(', ') || 'None'}</dd>
      <dt>Approval</dt>
      <dd>{APPROVALS.get(approval ?? 'None') ?? approval}</dd>
      <dt>Drift</dt>
      <dd>{DRIFT_MODES.get(drift?.mode ?? 'report') ?? drift?.mode}</dd>
      <dt>Recovery window</dt>
      <dd>{recovery?.window ?? defaultWindow}</dd>
      <dt>Deletion policy</dt>
      <dd>{deletionPolicy ?? 'Delete'}</dd>
      <dt>Recipe packs</dt>
      <dd class="row">
        {#each recipePacks ?? [] as pack, i (i)}
          <a href={href({ page: 'packs', id: pack })}>{nameOf(pack)}</a>
        {:else}
          None
        {/each}
      </dd>
    </dl>
  {/snippet}
</Loaded>
{#if applications.length}
  <h2>Applications</h2>
  <Paged items={sortApplications(applications, '')}>
    {#snippet children(page)}<ApplicationTable label="Applications" applications={page} />{/snippet}
  </Paged>
{:else if node.reason}
  <p class="notice">{node.reason}</p>
{/if}
<h2>Recipes</h2>
<Loaded query={recipes}>
  {#snippet children(all)}
    {const own = $derived(all.filter(({ environments }) => environments.some((other) => sameId(other.id, id))))}
    {#if own.length}
      <table class="stacked" aria-label="Recipes">
        <thead>
          <tr>
            {#each ['Type', 'Recipe', 'Kind', 'Template'] as title (title)}<th scope="col">{title}</th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each own as { id, type, name, inPack, source, templateKind, templatePath } (id)}
            <tr>
              <th scope="row"><a href={href({ page: 'types', id: type })}>{type}</a></th>
              <td data-label="Recipe">
                <a href={href({ page: 'recipes', id })}>{name}</a>
                {#if inPack}<small class="muted">from pack {source.name}</small>{/if}
              </td>
              <td data-label="Kind">{templateKind}</td>
              <td><code title={templatePath}>{withShortDigest(templatePath)}</code></td>
            </tr>
          {/each}
        </tbody>
      </table>
    {:else if environment.value?.recipePacks?.length}
      <p class="muted">Its packs have no recipe that you may see.</p>
    {:else}
      <p class="muted">It has no recipes, so it cannot provision anything.</p>
    {/if}
  {/snippet}
</Loaded>

<style>
  @media (width >= 1100px) {
    dl {
      grid-template-columns: repeat(3, max-content minmax(0, 1fr));
    }
  }
</style>

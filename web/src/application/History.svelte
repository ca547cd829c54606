<!-- @component Lists the latest operations on an application's members, and the revisions of its workloads. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { keyOf, SYSTEM } from '../api/client.ts';
  import { OPERATIONS } from '../api/operations.ts';
  import { query } from '../api/query.svelte.ts';
  import type { Operation, RevisionList, TopologyNode } from '../api/types.gen.ts';
  import Failure from '../components/Failure.svelte';
  import Loaded from '../components/Loaded.svelte';
  import { graph } from '../overview/graph.svelte.ts';
  import { withoutNoise } from '../panel/history.ts';
  import Operations from '../panel/Operations.svelte';
  import { address } from '../shell/address.svelte.ts';
  import { api } from '../shell/session.svelte.ts';
  import { MAX_MEMBERS, readEach, registered } from './members.ts';

  const LIMIT = 50;

  let { application, members }: { application: TopologyNode; members: TopologyNode[] } = $props();

  const all = $derived(address.get('all') === 'true');
  const resources = $derived(registered(members).map(({ id }) => id));
  const history = query(
    async (signal) => {
      const complete = all;
      const queries = untrack(() => [
        ...resources.map((resource) => ({ resource, top: String(LIMIT) })),
        // The members that have been deleted are found among the operations of the group.
        { group: application.group, application: application.id },
      ]);
      const lists = await readEach(queries, (query) => api.json<{ value: Operation[] }>(OPERATIONS, { query, signal }));
      const found = [...new Map(lists.flatMap(({ value }) => value).map((o) => [o.name, o])).values()];
      found.sort((a, b) => Date.parse(b.startTime) - Date.parse(a.startTime));
      const operations = (complete ? found : withoutNoise(found)).slice(0, LIMIT);
      const names = [...new Set(operations.flatMap(({ parent }) => parent ?? []))];
      const parents = await readEach(names, (name) => api.json<Operation>(`${OPERATIONS}/${name}`, { signal }));
      return { operations, parents };
    },
    () => graph.revisionOf(resources.map(keyOf)),
  );

  // These come from the cluster, which may be slow or down, so the operations do not wait for them.
  const id = $derived(application.id);
  const workloads = $derived(members.filter(({ owner = '' }) => /^(Deployment|StatefulSet|DaemonSet)\//.test(owner)));
  const hasWorkloads = $derived(workloads.length > 0);
  const releases = query(
    async (signal) =>
      hasWorkloads ? api.json<RevisionList>(`${SYSTEM}/revisions`, { query: { id }, signal }) : undefined,
    () => graph.revisionOf(workloads.map(({ id }) => keyOf(id))),
  );
  const revisions = $derived(releases.value?.revisions ?? []);
</script>

<div class="row">
  <span class="muted">
    The latest changes of the application's {members.length > MAX_MEMBERS ? `first ${MAX_MEMBERS} ` : ''}workloads and
    resources, newest first.
  </span>
  <label>
    <input type="checkbox" checked={all} onchange={() => address.update({ all: all ? undefined : 'true' })} />
    Also show what changed nothing
  </label>
</div>
{#if releases.error}<Failure error={releases.error} retry={releases.reload} />{/if}
{#each releases.value?.skipped ?? [] as skipped, i (i)}<p class="notice">Not read: {skipped}</p>{/each}
<Loaded query={history}>
  {#snippet children({ operations, parents })}
    <section class="card" aria-label="History" tabindex="-1">
      {#if operations.length || revisions.length}
        <Operations {operations} {parents} {revisions} onchange={history.reload} />
      {:else}
        <span class="muted">The server has no record of a change to this application.</span>
      {/if}
    </section>
  {/snippet}
</Loaded>

<style>
  .row {
    justify-content: space-between;
    margin-bottom: 12px;
  }
  section {
    padding-block: 6px;
    outline: none;
  }
  section :global(li:first-child) {
    border-top: 0;
  }
</style>

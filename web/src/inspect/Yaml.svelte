<!-- @component Lets the user choose one of some Kubernetes objects, and shows its YAML without secrets. -->
<script lang="ts">
  import { keyOf, nameOf, SYSTEM } from '../api/client.ts';
  import { query } from '../api/query.svelte.ts';
  import type { ClusterObject, ObjectYAML } from '../api/types.gen.ts';
  import Copy from '../components/Copy.svelte';
  import Highlighted from '../components/Highlighted.svelte';
  import Loaded from '../components/Loaded.svelte';
  import { graph } from '../overview/graph.svelte.ts';
  import { api } from '../shell/session.svelte.ts';
  import Denied from './Denied.svelte';

  let { objects }: { objects: ClusterObject[] } = $props();

  let chosen = $state('');
  const object = $derived(
    objects.find(({ id }) => id === chosen) ??
      objects.find(({ id }) => objects.some(({ pod }) => pod?.workload === id)) ??
      objects.find(({ denied }) => !denied) ??
      objects[0],
  );
  // The query reads these values and not the object, which every new list replaces.
  const id = $derived(object?.denied ? undefined : object?.id);
  const resource = $derived(object?.resource);
  const manifest = query(
    async (signal) => {
      const requested = id;
      if (!requested) return undefined;
      const { yaml } = await api.json<ObjectYAML>(`${SYSTEM}/objectyaml`, { query: { resource, object: id }, signal });
      return { id: requested, yaml };
    },
    () => graph.revisionOf([keyOf(id), keyOf(resource)]),
  );
</script>

{#if !object}
  <p class="muted">There are no Kubernetes objects.</p>
{:else}
  <div class="row">
    <select aria-label="Object" value={object.id} onchange={(event) => (chosen = event.currentTarget.value)}>
      {#each Map.groupBy(objects, ({ resource }) => resource) as [resource, own] (resource)}
        <optgroup label={nameOf(resource)}>
          {#each own as { id, kind, name } (id)}<option value={id}>{kind} {name}</option>{/each}
        </optgroup>
      {/each}
    </select>
    {#if id && manifest.value?.id === id}<Copy text={manifest.value.yaml} what="the YAML" />{/if}
  </div>
  {#if object.denied}
    <Denied what="this object" reason={object.denied} />
  {:else}
    <Loaded query={manifest}>
      {#snippet children(value)}
        {#if value && value.id === id}
          <!-- svelte-ignore a11y_no_noninteractive_tabindex (The keyboard scrolls only an element that has the focus.) -->
          <div class="output" role="group" aria-label="YAML of {object.kind} {object.name}" tabindex="0">
            <code class="value"><Highlighted yaml={value.yaml} /></code>
          </div>
        {:else}
          <p class="muted" role="status">Loading…</p>
        {/if}
      {/snippet}
    </Loaded>
  {/if}
{/if}

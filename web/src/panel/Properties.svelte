<!-- @component Shows the properties and tags of a resource. -->
<script lang="ts">
  import type { Resource } from '../api/types.gen.ts';
  import Value from '../components/Value.svelte';
  import { flatten, inEffect } from './properties.ts';

  let { resource }: { resource: Resource } = $props();
  const rows = $derived([...flatten(inEffect(resource.properties ?? {})), ...flatten(resource.tags ?? {}, 'tags.')]);
  let limit = $state(50);
</script>

<dl>
  {#each rows.slice(0, limit) as [path, value], i (i)}
    <dt>{path.length > 200 ? `${path.slice(0, 200)}…` : path}</dt>
    <!-- The API returns sensitive values as null. -->
    <dd>
      {#if value === null}<em class="muted">Hidden</em>{:else}<Value {value} />{/if}
    </dd>
  {/each}
</dl>
{#if rows.length > limit}
  <button type="button" onclick={() => (limit *= 4)}>Show more properties ({rows.length - limit} left)</button>
{/if}

<style>
  dl {
    display: block;
  }
  dt {
    margin-top: 6px;
    font-size: 12px;
    overflow-wrap: anywhere;
  }
</style>

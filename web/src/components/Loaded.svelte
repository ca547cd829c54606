<!-- @component Shows the result of a query, or that it is loading, or why it failed. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import type { Query } from '../api/query.svelte.ts';
  import Failure from './Failure.svelte';

  let { query, children }: { query: Query<T>; children: Snippet<[T]> } = $props();
</script>

{#if query.error}
  <Failure error={query.error} retry={query.reload} />
{:else if query.value === undefined}
  <p class="muted" role="status">Loading…</p>
{:else}
  {@render children(query.value)}
{/if}

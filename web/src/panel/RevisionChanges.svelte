<!-- @component Says how a revision of a workload differs from the one before. It has the names of variables, never their values. -->
<script lang="ts">
  import type { Revision } from '../api/types.gen.ts';

  let { revision }: { revision: Revision } = $props();
  const { variables = [], omittedVariables: omitted, fields, number, previous } = $derived(revision);
</script>

{#each Map.groupBy(variables, ({ change }) => change) as [change, group] (change)}
  <div>
    <span class="muted">Variables {change}:</span>
    <!-- eslint-disable-next-line svelte/no-useless-mustaches -- Svelte would drop a plain space between the names. -->
    {#each group as { name }, i (i)}{' '}<code><bdi>{name}</bdi></code>{/each}
  </div>
{/each}
{#if omitted && variables.length}
  <div class="muted">and {omitted} more {omitted > 1 ? 'variables' : 'variable'}</div>
{:else if omitted}
  <div class="muted">
    {omitted}
    {omitted > 1 ? 'variables differ' : 'variable differs'}. The names need the permission to read its YAML.
  </div>
{/if}
{#if fields}<div><span class="muted">Changed:</span> {fields.join(', ')}</div>{/if}
{#if previous !== number - 1}
  <div class="muted">Compared with revision {previous}, because the cluster no longer has those in between.</div>
{/if}

<style>
  code {
    padding: 1px 6px;
    font-size: 12px;
    background: var(--raised);
    border-radius: 4px;
  }
</style>

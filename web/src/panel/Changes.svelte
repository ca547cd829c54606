<!-- @component Lists the fields that an operation changes, with their values before and after. -->
<script lang="ts">
  import type { Operation } from '../api/types.gen.ts';
  import { textsOf } from './history.ts';

  let { operation, limit }: { operation: Operation; limit?: number } = $props();
  const changes = $derived(operation.changes?.slice(0, limit) ?? []);
  const more = $derived((operation.changes?.length ?? 0) + (operation.omitted ?? 0) - changes.length);
</script>

{#if changes.length}
  <div class="changes" role="group" aria-label="Changes">
    {#each changes as change, i (i)}
      {const { field, before, after } = $derived(textsOf(change))}
      <div title={[change.before, change.after].filter(Boolean).join('\n')}>
        <code class="muted">{field}</code>
        {#if change.hidden}
          <span class="muted">changed; the values may be secret, or are long</span>
        {:else if before && after}
          <del><bdi>{before}</bdi></del> → <ins><bdi>{after}</bdi></ins>
        {:else if after}
          added: <ins><bdi>{after}</bdi></ins>
        {:else}
          removed: <del><bdi>{before}</bdi></del>
        {/if}
      </div>
    {/each}
    {#if more}<div class="muted">and {more} more {more > 1 ? 'fields' : 'field'}</div>{/if}
  </div>
{/if}

<style>
  .changes {
    margin: 0 0 4px 20px;
    font-size: 13px;
    line-height: 22px;
    overflow-wrap: anywhere;
  }
  code {
    margin-right: 4px;
  }
  del,
  ins {
    padding: 1px 6px;
    font:
      12px ui-monospace,
      monospace;
    text-decoration: none;
    background: var(--raised);
    border-radius: 4px;
  }
  del {
    color: var(--muted);
  }
  ins {
    font-weight: 600;
  }
</style>

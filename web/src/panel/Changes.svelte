<!-- @component Lists the fields that an entry of the history changes, with their values before and after. -->
<script lang="ts">
  import { changesOf, textsOf, type Entry } from './history.ts';
  import RevisionChanges from './RevisionChanges.svelte';

  let { entry, limit }: { entry: Entry; limit?: number } = $props();
  const all = $derived(changesOf(entry));
  const changes = $derived(all.slice(0, limit));
  const more = $derived(all.length + (entry.operation?.omitted ?? 0) - changes.length);
</script>

{#if changes.length || entry.revision}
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
    {#if entry.revision}<RevisionChanges revision={entry.revision} />{/if}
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

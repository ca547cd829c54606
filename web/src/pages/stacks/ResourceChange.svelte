<!-- @component Shows what an update does to one resource, with the old and the new value of each property. -->
<script lang="ts">
  import type { StackChange } from '../../api/types.gen.ts';
  import Value from '../../components/Value.svelte';
  import { formatJson } from '../../forms/json.ts';
  import { clip } from '../../forms/text.ts';
  import { undoText } from '../recovery/recovery.ts';
  import { kindOf, KINDS, linesOf } from './difference.ts';
  import Effects from './Effects.svelte';
  import { describeResource } from './stacks.ts';

  let { change }: { change: StackChange } = $props();

  const kind = $derived(KINDS[kindOf(change)]);
  const { name, type, scope } = $derived(describeResource(change));
  const lines = $derived(linesOf(change));
  const notes = $derived([
    change.changeCertainty === 'potential' && 'This depends on values that are known only during the update.',
    change.changeType !== 'create' &&
      change.managementStatusChange === 'managed' &&
      'The stack takes this resource over.',
    change.changeType === 'detach' && 'It remains, and the stack no longer manages it.',
    change.denyStatusChange && `Its deny status becomes ${change.denyStatusChange}.`,
    change.unsupportedReason,
    change.error?.message,
  ]);
  let limit = $state(30);
</script>

<article class="card" aria-label="{kind.title} {clip(name)}" style:border-left-color="var(--{kind.tone})">
  <div class="row">
    <strong class={kind.tone}><span aria-hidden="true">{kind.symbol}</span> {kind.title}</strong>
    <strong>{clip(name || change.symbolicName)}</strong>
    <span class="muted">{[type, scope].filter(Boolean).join(' · ')}</span>
  </div>
  {#each notes as note, i (i)}{#if note}<div class="muted">{clip(note, 2000)}</div>{/if}{/each}
  {#each lines.slice(0, limit) as { path, before, after }, i (i)}
    <div class="line">
      <code>{clip(path, 300)}</code>
      <div>
        {#each [before, after] as value, isAfter (isAfter)}
          {#if value !== undefined}
            <div class={isAfter ? 'good' : 'bad'}>
              <code aria-hidden="true">{isAfter ? '+' : '−'}</code>
              <span class="visually-hidden">{isAfter ? 'after' : 'before'}</span>
              <Value value={formatJson(value, '  ')} />
            </div>
          {/if}
        {/each}
      </div>
    </div>
  {/each}
  {#if lines.length > limit}
    <button type="button" onclick={() => (limit *= 4)}>Show more properties ({lines.length - limit} left)</button>
  {/if}
  {#if change.undo}<p class={{ notice: !change.undo.seconds }}>This {undoText(change.undo)}.</p>{/if}
  <Effects effects={change.effects ?? []} />
</article>

<style>
  article {
    position: relative;
    margin-bottom: 8px;
    border-left-width: 4px;
  }
  .line {
    display: grid;
    grid-template-columns: minmax(0, 2fr) minmax(0, 3fr);
    gap: 0 16px;
    align-items: baseline;
    margin-top: 3px;
    padding-top: 3px;
    border-top: 1px solid var(--border);
  }
  @media (width < 600px) {
    .line {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>

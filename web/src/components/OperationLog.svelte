<!-- @component Shows an operation's log, and follows it until the operation ends. That occupies one connection. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { readLog } from '../api/operations.ts';
  import type { Operation, OperationMessage } from '../api/types.gen.ts';
  import { whileVisible } from '../api/visible.ts';
  import { api } from '../shell/session.svelte.ts';
  import Failure from './Failure.svelte';
  import Time from './Time.svelte';

  const LINES = 500;

  interface Props {
    /** The id of the operation's status, which is its path. */
    operation: string;
    /** Receives the ended operation, because its log does not say whether it has succeeded. */
    onend?: (result: Operation) => void;
  }
  let { operation, onend }: Props = $props();

  const path = $derived(operation);
  let messages: OperationMessage[] | undefined = $state.raw();
  let error: Error | undefined = $state.raw();
  let ended = $state(false);
  let limit = $state(LINES);
  let box: HTMLElement | undefined = $state();

  $effect(() => {
    const followed = path;
    let all: OperationMessage[] = [];
    [messages, error, ended, limit] = [undefined, undefined, false, LINES];
    return whileVisible(async (signal) => {
      try {
        for await (const more of readLog(api, followed, all.at(-1)?.seq ?? 0, signal)) {
          if (signal.aborted) return;
          const atEnd = !box || box.scrollHeight - box.scrollTop - box.clientHeight < 24;
          messages = all = all.concat(more);
          if (atEnd) void tick().then(() => box?.scrollTo(0, box.scrollHeight));
        }
        ended = true;
        if (onend) onend(await api.json<Operation>(followed, { signal }));
      } catch (failure) {
        if (!signal.aborted) error = failure as Error;
      }
    });
  });
</script>

{#if error}
  <Failure {error} />
{:else if !messages}
  <p class="muted">Loading the log…</p>
{:else if !messages.length}
  <p class="muted">{ended ? 'The operation wrote no log.' : 'The log is empty so far.'}</p>
{:else}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (The keyboard scrolls only an element that has the focus.) -->
  <div class="output" role="log" aria-label="Operation log" tabindex="0" bind:this={box}>
    {#if messages.length > limit}
      <button type="button" onclick={() => (limit *= 4)}>Show earlier lines ({messages.length - limit} left)</button>
    {/if}
    {#each messages.slice(-limit) as { seq, time, text } (seq)}
      <code class="value">
        <Time value={time} />
        <span>{text}</span>
      </code>
    {/each}
  </div>
{/if}

<!-- @component Shows the end of the logs of some containers as plain text, merged by time, and follows them. -->
<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { ApiError, isTemporary, SYSTEM } from '../api/client.ts';
  import type { PodLog } from '../api/types.gen.ts';
  import { whileVisible } from '../api/visible.ts';
  import { readEach } from '../application/members.ts';
  import Copy from '../components/Copy.svelte';
  import Failure from '../components/Failure.svelte';
  import Time from '../components/Time.svelte';
  import { clip } from '../forms/text.ts';
  import { api } from '../shell/session.svelte.ts';
  import { colourOf, merge, type Line, type Source } from './lines.ts';

  const TAIL = 500;
  const MAX_LINES = 2_000;
  const MAX_LENGTH = 4_000;
  /** The server audits each request, so many containers are read less often. */
  const MIN_INTERVAL_MS = 2_000;
  const INTERVAL_PER_SOURCE_MS = 250;
  const COLOURS = ['--accent', '--drift', '--busy', '--warn', '--muted'];

  interface Props {
    /** The lines of a source remain when it is removed. Another log needs another instance of the component. */
    sources: Source[];
    /** Begins each line with the label of its source. */
    merged?: boolean;
    previous?: boolean;
    /** Reports that a pod no longer exists. */
    ongone: () => void;
  }
  let { sources, merged, previous, ongone }: Props = $props();

  /** How far a source has been read, and why it has no further lines. */
  interface Progress {
    after?: string;
    ended?: boolean;
    notice?: string;
    error?: Error;
  }
  let progress: Record<string, Progress> = $state({});
  let lines: Line[] | undefined = $state.raw();
  let truncated = $state(false);
  let filter = $state('');
  let box: HTMLElement | undefined = $state();

  const keyOf = ({ object, container }: Source) => `${object} ${container}`;
  const textOf = ({ label, text }: Line) => (merged ? `[${label}] ${text}` : text);
  const shown = $derived(lines?.filter((line) => textOf(line).toLowerCase().includes(filter.toLowerCase())) ?? []);
  const states = $derived(sources.map((source) => ({ ...progress[keyOf(source)], label: source.label })));
  const error = $derived(states.find(({ error }) => error)?.error);
  const notices = $derived(states.filter(({ notice }) => notice));

  function append({ label }: Source, log: PodLog) {
    if (lines && !log.lines.length) return;
    const atEnd = !box || box.scrollHeight - box.scrollTop - box.clientHeight < 24;
    const all = merge(lines ?? [], label, log.lines);
    truncated ||= Boolean(log.truncated) || all.length > MAX_LINES;
    lines = all.slice(-MAX_LINES);
    if (atEnd) void tick().then(() => box?.scrollTo(0, box.scrollHeight));
  }

  async function read(source: Source, signal: AbortSignal) {
    const { resource, object, container } = source;
    const { after, ended } = progress[keyOf(source)] ?? {};
    if (ended) return;
    const query = { resource, object, container, previous: previous ? 'true' : undefined, tail: `${TAIL}`, after };
    try {
      const log = await api.json<PodLog>(`${SYSTEM}/podlog`, { query, signal });
      if (signal.aborted) return;
      append(source, log);
      progress[keyOf(source)] = { after: log.next ?? after, ended: previous, notice: log.notice };
    } catch (failure) {
      if (signal.aborted) return;
      const gone = failure instanceof ApiError && failure.status === 404;
      // The pod of a StatefulSet comes back under the same name.
      progress[keyOf(source)] = gone ? { after } : { after, ended: !isTemporary(failure), error: failure as Error };
      if (gone) ongone();
    }
  }

  $effect(() =>
    untrack(() =>
      whileVisible(async (signal) => {
        while (!signal.aborted) {
          await readEach(sources, (source) => read(source, signal));
          if (signal.aborted) return;
          const interval = Math.max(MIN_INTERVAL_MS, sources.length * INTERVAL_PER_SOURCE_MS);
          await new Promise((resolve) => setTimeout(resolve, interval));
        }
      }),
    ),
  );
</script>

{#if error}<Failure {error} />{/if}
{#each notices.slice(0, 3) as { label, notice }, i (i)}
  <p class="notice" role="status">{merged ? `${label}: ` : ''}{notice}</p>
{/each}
{#if lines?.length}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (The keyboard scrolls only an element that has the focus.) -->
  <div class="output" role="log" aria-label="Pod log" aria-live="off" tabindex="0" bind:this={box}>
    {#if truncated}<div class="muted">Some earlier lines are not shown.</div>{/if}
    {#each shown as line (line)}
      <code class={['value', { merged }]}>
        {#if line.time}<Time value={line.time} />{/if}
        {#if merged}
          <span class="label" style:color="var({COLOURS[colourOf(line.label, COLOURS.length)]})">[{line.label}]</span>
        {/if}
        <bdi>{clip(line.text, MAX_LENGTH)}</bdi>
      </code>
    {:else}
      <div class="muted">No line matches the filter.</div>
    {/each}
  </div>
  <div class="row">
    <input type="search" aria-label="Filter the log" placeholder="Filter the log" bind:value={filter} />
    <Copy text={shown.map(textOf).join('\n')} what="the log" />
  </div>
{:else if !error && !notices.length}
  <p class="muted" role="status">{lines ? 'The log is empty so far.' : 'Loading the log…'}</p>
{/if}

<style>
  input {
    padding-block: 1px;
    font-size: 13px;
  }
  .label {
    flex: none;
    max-width: 60%;
  }
  @media (width < 700px) {
    .output .merged {
      flex-wrap: wrap;
      row-gap: 0;
      margin-bottom: 4px;
    }
    .merged bdi {
      width: 100%;
    }
  }
</style>

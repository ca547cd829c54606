<!-- @component Shows why a node is not ready, from the node to the root cause, and the one thing to do. -->
<script lang="ts">
  import { nameOf } from '../api/client.ts';
  import type { Explanation } from '../api/types.gen.ts';
  import Findings from '../findings/Findings.svelte';
  import NodeLink from '../overview/NodeLink.svelte';
  import { withoutRepeats } from './chain.ts';
  import NextStep from './NextStep.svelte';

  let { explanation }: { explanation: Explanation } = $props();

  const root = $derived(explanation.chain.at(-1));
  // The chain already shows a finding that is its root cause.
  const findings = $derived(
    explanation.findings?.filter(({ subject, reason }) => subject.id !== root?.id || reason !== root?.reason) ?? [],
  );
</script>

{#if explanation.ready}
  <p class="sentence">{explanation.chain[0]?.message}</p>
{:else}
  <ol aria-label="Chain of causes">
    {#each withoutRepeats(explanation.chain) as { id, kind, name, reason, message }, i (i)}
      {const label = $derived(`${nameOf(kind)} ${name ?? ''}`.trim())}
      <li>
        <strong>
          {#if id}<NodeLink {id} {label} />{:else}{label}{/if}
        </strong>
        <small class="muted">{reason}</small>
        <div>{message}</div>
      </li>
    {/each}
  </ol>
{/if}
{#if explanation.nextStep}<NextStep text={explanation.nextStep} commands={explanation.commands} />{/if}
<Findings {findings} />
{#each explanation.warnings ?? [] as { kind, name, message }, i (i)}
  <p><strong class="warn">Warning:</strong> {nameOf(kind)} {name}: {message}</p>
{/each}
{#if explanation.cloud?.length}
  <h3>In the cloud</h3>
  <ul class="entries" aria-label="In the cloud">
    {#each explanation.cloud as { id, kind, name, message }, i (i)}
      <li>
        {#if id}<NodeLink {id} label={name} />{:else}{name}{/if}
        <small class="muted">{nameOf(kind)}</small>
        <div class="sentence">{message}</div>
      </li>
    {/each}
  </ul>
{/if}
{#each explanation.skipped ?? [] as skipped, i (i)}<p class="muted">Not examined: {skipped}</p>{/each}

<style>
  ol {
    margin: 0;
    padding: 0 0 0 5px;
    list-style: none;
  }
  ol li {
    position: relative;
    padding: 0 0 10px 16px;
    border-left: 2px solid var(--border);
  }
  ol li::before {
    content: '';
    position: absolute;
    top: 5px;
    left: -7px;
    padding: 4px;
    background: var(--surface);
    border: 2px solid var(--control);
    border-radius: 50%;
  }
  ol li:last-child {
    border-color: transparent;
  }
  ol li:last-child::before {
    background: var(--bad);
    border-color: var(--bad);
  }
  div {
    white-space: pre-line;
  }
  .sentence::first-letter {
    text-transform: uppercase;
  }
</style>

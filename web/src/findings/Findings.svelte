<!-- @component Shows findings of any kind, each with its next step. -->
<script lang="ts">
  import { nameOf, SYSTEM } from '../api/client.ts';
  import type { Finding } from '../api/types.gen.ts';
  import Action from '../components/Action.svelte';
  import Command from '../components/Command.svelte';
  import Time from '../components/Time.svelte';
  import { groupOf } from '../pages/catalog/ids.ts';
  import { api } from '../shell/session.svelte.ts';
  import { reloadFindings } from './findings.svelte.ts';

  let { findings }: { findings: Finding[] } = $props();

  const titles: Record<string, string> = { error: 'Error', note: 'Note' };
  // An open question must stay with its finding when the list changes, so a token is the key where there is one.
  const keyOf = ({ subject, token }: Finding, index: number) => (token ? `${subject.id} ${token}` : index);

  async function acknowledge({ subject, token }: Finding) {
    const path = `${SYSTEM}/abandonedData/${token}/acknowledge`;
    await api.send(path, { method: 'POST', query: { id: subject.id }, body: {} });
    reloadFindings();
  }
</script>

{#if findings.length}
  <ul aria-label="Findings">
    {#each findings as finding, i (keyOf(finding, i))}
      {const { subject, severity, summary, nextStep, command, time, token } = $derived(finding)}
      <li>
        <strong class={severity}>{titles[severity] ?? 'Warning'}:</strong>
        <strong>{subject.id ? nameOf(subject.id) : 'Radial'}</strong>: {summary}
        {#if subject.id}
          <small class="muted">
            In group {groupOf(subject.id)}{#if time}, <Time value={time} />{/if}
          </small>
        {/if}
        {#if nextStep}<div class="sentence">{nextStep}</div>{/if}
        {#if command}<Command text={command} />{/if}
        {#if token}
          <Action
            label="Acknowledge"
            question="Accept that {nameOf(subject.id)} goes on without its earlier data?"
            id={subject.id}
            verb="operate"
            run={() => acknowledge(finding)}
          >
            <p>This ends the warning and its alert. It deletes nothing.</p>
          </Action>
        {/if}
      </li>
    {/each}
  </ul>
{/if}

<style>
  ul {
    margin: 8px 0;
    padding: 0;
    list-style: none;
  }
  li {
    margin-bottom: 12px;
    overflow-wrap: anywhere;
  }
  small {
    display: block;
  }
  .error {
    color: var(--bad);
  }
  .warning {
    color: var(--warn);
  }
  .sentence::first-letter {
    text-transform: uppercase;
  }
</style>

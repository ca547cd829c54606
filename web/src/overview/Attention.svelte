<!-- @component Links to what needs a person although it may be healthy: findings, waiting plans and drift. -->
<script lang="ts">
  import { needsMark, type Marks } from '../api/marks.ts';
  import Icon from '../components/Icon.svelte';
  import { href } from '../shell/address.svelte.ts';

  let { marks }: { marks: Marks } = $props();
  const waiting = $derived(marks.plans.length);
  const drifted = $derived(marks.drift.length);
  const findings = $derived(marks.findings?.filter(needsMark).length ?? 0);
</script>

{#if findings}
  <a class="mark bad" href={href({ page: 'recovery' })}>
    <Icon name="warn" />
    {findings}
    {findings > 1 ? 'findings need' : 'finding needs'} attention
  </a>
{/if}
{#if marks.unanswered?.length}
  <a class="mark warn" href={href({ page: 'recovery' })}><Icon name="warn" /> Not everything was checked</a>
{/if}
{#if waiting}
  <a class="mark plan" href={href({ page: 'plans' })}>
    <Icon name="plan" />
    {waiting}
    {waiting > 1 ? 'plans wait' : 'plan waits'} for approval
  </a>
{/if}
{#if drifted}
  <a class="mark drift" href={href({ page: 'drift' })}>
    <Icon name="drift" />
    {drifted}
    {drifted > 1 ? 'resources have' : 'resource has'} drifted
  </a>
{/if}

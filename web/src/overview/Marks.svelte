<!-- @component Links to the findings and the waiting plans of a node, and to its drift unless its health already says that. -->
<script lang="ts">
  import { DRIFTED, type MarkedNode } from '../api/marks.ts';
  import Icon from '../components/Icon.svelte';
  import { href } from '../shell/address.svelte.ts';

  let { node }: { node: Pick<MarkedNode, 'id' | 'health' | 'drift' | 'plans' | 'findings'> | undefined } = $props();
  const plans = $derived(node?.plans ?? []);
  const findings = $derived(node?.findings ?? []);
</script>

{#if findings[0]}
  <a class="mark bad" href={href({ page: 'recovery' })} title={findings[0].summary}>
    <Icon name="warn" />
    {findings.length > 1 ? `${findings.length} findings` : 'Needs attention'}
  </a>
{/if}
{#if node?.drift && node.health !== DRIFTED}
  <a class="mark drift" href={href({ page: 'drift', id: node.id })}><Icon name="drift" /> Drifted</a>
{/if}
{#if plans.length}
  <a class="mark plan" href={href({ page: 'plans', id: plans.length > 1 ? undefined : plans[0] })}>
    <Icon name="plan" />
    {plans.length > 1 ? `${plans.length} plans wait` : 'Plan waits'}
  </a>
{/if}

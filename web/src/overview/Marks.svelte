<!-- @component Links to the abandoned data and the waiting plans of a node, and to its drift unless its health already says that. -->
<script lang="ts">
  import { DRIFTED, type MarkedNode } from '../api/marks.ts';
  import Icon from '../components/Icon.svelte';
  import { href } from '../shell/address.svelte.ts';

  let { node }: { node: Pick<MarkedNode, 'id' | 'health' | 'drift' | 'plans' | 'abandoned'> | undefined } = $props();
  const plans = $derived(node?.plans ?? []);
</script>

{#if node?.abandoned}
  <a class="mark bad" href={href({ page: 'recovery' })}><Icon name="warn" /> Data abandoned</a>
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

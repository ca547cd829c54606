<!-- @component Links to the abandoned data, the failing backups and the waiting plans of a node, and to its drift unless its health already says that. -->
<script lang="ts">
  import { DRIFTED, type MarkedNode } from '../api/marks.ts';
  import Icon from '../components/Icon.svelte';
  import { href } from '../shell/address.svelte.ts';
  import { nodePage } from './links.ts';

  let {
    node,
  }: { node: Pick<MarkedNode, 'id' | 'health' | 'drift' | 'plans' | 'abandoned' | 'unprotected'> | undefined } =
    $props();
  const plans = $derived(node?.plans ?? []);
  const unprotected = $derived(node?.unprotected ?? []);
</script>

{#if node?.abandoned}
  <a class="mark bad" href={href({ page: 'recovery' })}><Icon name="warn" /> Data abandoned</a>
{/if}
{#if unprotected[0]}
  <a class="mark warn" href={nodePage(unprotected[0])} title={unprotected[0].backups?.problem?.message}>
    <Icon name="warn" />
    {unprotected.length > 1 ? `${unprotected.length} backup problems` : 'Backup problem'}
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

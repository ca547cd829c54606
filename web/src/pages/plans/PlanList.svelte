<script lang="ts">
  import { longPoll } from '../../api/longpoll.svelte.ts';
  import type { PlanList } from '../../api/types.gen.ts';
  import Loaded from '../../components/Loaded.svelte';
  import Time from '../../components/Time.svelte';
  import { clip } from '../../forms/text.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import { groupOf } from '../catalog/ids.ts';
  import Table from '../catalog/Table.svelte';
  import { asSentence, byUrgency, readPlans, titleOf, WAITING } from './plans.ts';
  import PlanState from './PlanState.svelte';

  const plans = longPoll<PlanList>((known, options) => readPlans(api, known, options));
</script>

<Loaded query={plans}>
  {#snippet children({ value })}
    <Table
      label="Plans"
      columns={['Plan', 'State', 'Changes', 'Author', 'Created']}
      rows={byUrgency(value)}
      empty="There are no plans that you may see. Learn how to save one with radial plan."
      command="radial plan"
      text={(p) => [p.name, titleOf(p), groupOf(p.target), p.state, p.author, p.reason ?? '']}
    >
      {#snippet children(plan)}
        <td>
          <a href={href({ page: 'plans', id: plan.name })}>{clip(titleOf(plan))}</a>
          <small>{[plan.name, groupOf(plan.target)].filter(Boolean).join(' · ')}</small>
        </td>
        <td><PlanState state={plan.state} /></td>
        <td>
          {#if plan.state === WAITING && plan.reason}
            {clip(asSentence(plan.reason), 500)}<small>{plan.summary}</small>
          {:else}
            {plan.summary}{#if plan.destructive}<small>Destructive</small>{/if}
          {/if}
        </td>
        <td>{clip(plan.author)}</td>
        <td><Time value={plan.createdAt} /></td>
      {/snippet}
    </Table>
  {/snippet}
</Loaded>

<!-- @component Shows the changes of a plan, and approves, rejects or applies it. Its name binds a decision to those changes. -->
<script lang="ts">
  import { nameOf } from '../../api/client.ts';
  import { longPoll } from '../../api/longpoll.svelte.ts';
  import { OPERATIONS } from '../../api/operations.ts';
  import type { Plan } from '../../api/types.gen.ts';
  import Action from '../../components/Action.svelte';
  import Loaded from '../../components/Loaded.svelte';
  import OperationProgress from '../../components/OperationProgress.svelte';
  import Time from '../../components/Time.svelte';
  import { clip } from '../../forms/text.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import { groupOf } from '../catalog/ids.ts';
  import AtStake from '../recovery/AtStake.svelte';
  import Difference from '../stacks/Difference.svelte';
  import { endangered } from '../stacks/effects.ts';
  import { asStackChange, effectsHeading, PLANS, titleOf, WAITING } from './plans.ts';
  import PlanState from './PlanState.svelte';

  let { name }: { name: string } = $props();

  const path = $derived(`${PLANS}/${nameOf(name)}`);
  const stored = longPoll<Plan>((known, options) => api.json(path, { ...options, query: { state: known?.state } }));
  let comment = $state('');

  async function act(action: string, body?: unknown) {
    await api.send(`${path}/${action}`, { method: 'POST', body });
    stored.reload();
  }
</script>

<Loaded query={stored}>
  {#snippet children(plan)}
    {const changes = $derived((plan.changes ?? []).map(asStackChange))}
    <dl class="card">
      <dt>State</dt>
      <dd>
        <span role="status"><PlanState state={plan.state} /></span>
        {#if plan.reason}<div class="muted">{clip(plan.reason, 2000)}</div>{/if}
      </dd>
      <dt>Request</dt>
      <dd>{titleOf(plan)}{groupOf(plan.target) ? `, in the group ${groupOf(plan.target)}` : ''}</dd>
      <dt>Summary</dt>
      <dd>{plan.summary}</dd>
      <dt>Author</dt>
      <dd>
        {plan.author}{plan.owner ? `, for ${plan.owner.kind} ${plan.owner.namespace}/${plan.owner.name}` : ''},
        <Time value={plan.createdAt} />
      </dd>
      {#if plan.environments?.length}
        <dt>Approval required by</dt>
        <dd>{plan.environments.map((id) => `Environment ${nameOf(id)}, in the group ${groupOf(id)}`).join('; ')}</dd>
      {/if}
      {#if plan.decision}
        <dt>{plan.decision.approved ? 'Approved by' : 'Rejected by'}</dt>
        <dd>
          {plan.decision.by}, <Time value={plan.decision.at} />
          {#if plan.decision.comment}<div>{clip(plan.decision.comment, 2000)}</div>{/if}
        </dd>
      {/if}
      {#if plan.appliedAt}
        <dt>Applied</dt>
        <dd><Time value={plan.appliedAt} /></dd>
      {:else if !['Stale', 'Superseded'].includes(plan.state)}
        <dt>{plan.state === 'Expired' ? 'Expired' : 'Expires'}</dt>
        <dd><Time value={plan.expiresAt} /></dd>
      {/if}
    </dl>

    {#snippet warning()}
      {#if plan.effects?.length}
        <div class={['notice', 'effects', plan.destructive && 'error']}>
          {effectsHeading(plan)}
          <ul aria-label="Effects">
            {#each plan.effects as text, i (i)}<li>{clip(text, 1000)}</li>{/each}
          </ul>
          {#if plan.appliedAt && plan.destructive}
            <a href={href({ page: 'recovery' })}>Recovery</a> shows what can still be brought back, and until when.
          {/if}
        </div>
      {/if}
    {/snippet}
    {@render warning()}
    {#if plan.state === WAITING}
      <div class="row decision">
        {#each [['Approve', 'approve'], ['Reject', 'reject']] as const as [label, action] (action)}
          <Action
            {label}
            primary={action === 'approve' && !plan.destructive}
            question="{label} the plan {plan.name}?"
            unavailable={plan.cannotApprove}
            ready={() => !(comment = '')}
            run={() => act(action, { comment })}
          >
            <p>{titleOf(plan)}: {plan.summary}. The decision is for this plan only, and is audited.</p>
            <AtStake ids={endangered(changes)} />
            {@render warning()}
            <label class="comment">Comment <input bind:value={comment} /></label>
          </Action>
        {/each}
      </div>
    {:else if ['Ready', 'Approved'].includes(plan.state) && !plan.owner && plan.kind !== 'Refresh'}
      <Action
        label="Apply"
        question="Apply the plan {plan.name}?"
        id={plan.target}
        verb={plan.kind === 'Deletion' ? 'delete' : 'write'}
        unavailable={plan.cannotApply}
        run={() => act('apply')}
      >
        <p>{titleOf(plan)}: {plan.summary}. Radial refuses the plan if it would now make other changes.</p>
        <AtStake ids={endangered(changes)} />
        {@render warning()}
      </Action>
    {/if}

    <h2>Changes</h2>
    <Difference {changes} />
    {#if plan.unknown?.length}
      <h2>Known only during the run</h2>
      <p class="muted">The plan does not bind these values.</p>
      <ul aria-label="Known only during the run">
        {#each plan.unknown as text, i (i)}<li>{clip(text, 1000)}</li>{/each}
      </ul>
    {/if}

    {#if plan.operation}
      <h2>Log of its operation</h2>
      {#key plan.operation}<OperationProgress operation="{OPERATIONS}/{plan.operation}" />{/key}
    {/if}
  {/snippet}
</Loaded>

<style>
  .effects ul {
    margin: 4px 0 0;
  }
  .decision {
    margin-top: 12px;
  }
  .comment {
    display: grid;
    gap: 4px;
    margin-bottom: 12px;
  }
</style>

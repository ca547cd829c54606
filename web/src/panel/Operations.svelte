<!-- @component Lists operations, newest first. Only one shows its log, so that the panel needs only one long poll. -->
<script lang="ts">
  import { keyOf, nameOf } from '../api/client.ts';
  import { durationOf, hasEnded } from '../api/operations.ts';
  import type { Error as ArmError, Operation, Revision } from '../api/types.gen.ts';
  import Action from '../components/Action.svelte';
  import Health from '../components/Health.svelte';
  import OperationLog from '../components/OperationLog.svelte';
  import Time from '../components/Time.svelte';
  import { address, href } from '../shell/address.svelte.ts';
  import { api } from '../shell/session.svelte.ts';
  import Changes from './Changes.svelte';
  import { entriesOf, isOnlyRecorded, originOf, titleOf, typeOf, type Entry } from './history.ts';

  interface Props {
    operations: Operation[];
    /** The operations that these were part of. If they are given, the list is a history: detailed, and closed at first. */
    parents?: Operation[];
    /** The revisions of workloads to list among them. */
    revisions?: Revision[];
    onchange: () => void;
  }
  let { operations, parents, revisions, onchange }: Props = $props();
  const parameter = $derived(parents ? 'change' : 'operation');
  const chosen = $derived(address.get(parameter));
  const first = $derived(parents || chosen === 'none' ? undefined : operations[0]);
  const open = $derived(operations.find((o) => o.name === chosen) ?? first);

  /** The server retries only the latest operation of a resource. */
  function canRetry(operation: Operation): boolean {
    const latest = operations.find(({ resourceId }) => keyOf(resourceId) === keyOf(operation.resourceId));
    return operation === latest && hasEnded(operation) && operation.status !== 'Succeeded';
  }

  const numberOf = ({ number, restores }: Revision) => `revision ${number}${restores ? `, as ${restores}` : ''}`;

  async function post(operation: Operation, action: string) {
    await api.send(`${operation.id}/${action}`, { method: 'POST' });
    address.update({ [parameter]: undefined }, true);
    onchange();
  }
</script>

{#snippet failure(error: ArmError)}
  <strong>{error.code}</strong>
  {error.message}
  {#each error.details ?? [] as detail, i (i)}
    {#if detail.details || !error.message.includes(detail.message)}
      <div class="detail">{@render failure(detail)}</div>
    {/if}
  {/each}
{/snippet}

{#snippet operationEntry(entry: Entry, operation: Operation)}
  {const { id, name, verb, status, resourceId } = $derived(operation)}
  <button
    type="button"
    class="head"
    aria-expanded={operation === open}
    onclick={() => address.update({ [parameter]: operation === open ? 'none' : name }, true)}
  >
    <span class="what">
      <strong>{titleOf(operation)}</strong>
      {#if parents && !operation.adopted}<small class="muted type">{typeOf(resourceId)}</small>{/if}
      <small class="origin">
        {originOf(
          operation,
          parents?.find((parent) => parent.name === operation.parent),
        )}
        {operation.changeType === 'NoChange' ? '(no change)' : ''}
      </small>
    </span>
    {#if entry.revision}<small class="muted">{numberOf(entry.revision)}</small>{/if}
    {#if !isOnlyRecorded(operation)}
      <Health value={status} />
      {#if parents}<small class="muted duration">{durationOf(operation)}</small>{/if}
    {/if}
    <small><Time value={operation.startTime} /></small>
  </button>
  <Changes {entry} limit={operation === open ? undefined : 3} />
  {#if operation === open}
    {#if isOnlyRecorded(operation)}
      <p class="muted">Radial has recorded this change. That says nothing about its rollout.</p>
    {/if}
    {#if operation.plan}
      <p><a href={href({ page: 'plans', id: operation.plan })}>Show its plan</a></p>
    {/if}
    {#if canRetry(operation)}
      <Action
        label="Retry"
        question="Retry the operation on {nameOf(resourceId)}?"
        id={resourceId}
        verb={verb === 'DELETE' ? 'delete' : 'operate'}
        run={() => post(operation, 'retry')}
      >
        <p>{verb === 'DELETE' ? 'The deletion runs again.' : 'It runs again with the stored properties.'}</p>
      </Action>
    {:else if !hasEnded(operation)}
      <Action
        label="Cancel operation"
        question="Cancel the operation on {nameOf(resourceId)}?"
        id={resourceId}
        verb="write"
        unavailable={operation.cancelRequested && 'The operation is being canceled.'}
        run={() => post(operation, 'cancel')}
      >
        <p>The operation stops, and what it has done so far is not undone. You can retry it later.</p>
      </Action>
    {/if}
    {#if operation.error}<div class="notice error">{@render failure(operation.error)}</div>{/if}
    <OperationLog operation={id} />
  {/if}
{/snippet}

{#snippet revisionEntry(entry: Entry, revision: Revision)}
  <div class="head plain">
    <span class="what">
      <strong>{revision.created ? 'Update' : 'Roll back'} {nameOf(revision.resource)}</strong>
      <small class="origin">through {revision.owner}</small>
    </span>
    <small class="muted">{numberOf(revision)}</small>
    <small>
      {#if revision.created}<Time value={revision.created} />{:else}<span class="muted">time not recorded</span>{/if}
    </small>
  </div>
  <Changes {entry} />
{/snippet}

<ul class="entries operations">
  {#each entriesOf(operations, revisions) as entry (entry.key)}
    <li>
      {#if entry.operation}
        {@render operationEntry(entry, entry.operation)}
      {:else if entry.revision}
        {@render revisionEntry(entry, entry.revision)}
      {/if}
    </li>
  {/each}
</ul>

<style>
  .head {
    display: flex;
    gap: 8px;
    align-items: baseline;
    width: 100%;
    margin-bottom: 2px;
    padding: 2px 4px;
    text-align: left;
    border: 0;
  }
  .head::before {
    content: '▸' / '';
    color: var(--muted);
  }
  .head[aria-expanded='true']::before {
    content: '▾' / '';
  }
  .plain {
    box-sizing: border-box;
  }
  .plain::before {
    visibility: hidden;
  }
  .what {
    display: flex;
    flex: 1;
    flex-wrap: wrap;
    column-gap: 8px;
    align-items: baseline;
    min-width: 0;
    overflow-wrap: anywhere;
  }
  strong {
    font-weight: 600;
  }
  .head > small {
    flex: none;
  }
  .origin {
    font-size: 13px;
  }
  p {
    margin: 4px 0 4px 20px;
    font-size: 13px;
  }
  .duration {
    min-width: 70px;
    text-align: right;
  }
  .operations {
    container-type: inline-size;
  }
  /* In the panel and on a phone, the origin gets a line of its own. */
  @container (width < 620px) {
    .head {
      flex-wrap: wrap;
      row-gap: 0;
    }
    .what {
      display: contents;
    }
    strong {
      flex: 1;
      min-width: 0;
    }
    .origin {
      flex-basis: 100%;
      order: 1;
      padding-left: 16px;
    }
    .type,
    .duration {
      display: none;
    }
  }
  .notice {
    font-size: 13px;
  }
  .detail {
    margin: 4px 0 0 12px;
  }
</style>

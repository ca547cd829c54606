<!-- @component Shows a stack's settings, resources, outputs and latest operation, and updates or deletes the stack. -->
<script lang="ts">
  import { ApiError, keyOf } from '../../api/client.ts';
  import { OPERATIONS } from '../../api/operations.ts';
  import Action from '../../components/Action.svelte';
  import Failure from '../../components/Failure.svelte';
  import Health from '../../components/Health.svelte';
  import Loaded from '../../components/Loaded.svelte';
  import OperationLog from '../../components/OperationLog.svelte';
  import Value from '../../components/Value.svelte';
  import { display } from '../../forms/json.ts';
  import { clip } from '../../forms/text.ts';
  import { nodePage } from '../../overview/links.ts';
  import Drift from '../../panel/Drift.svelte';
  import { api, topology } from '../../shell/session.svelte.ts';
  import { groupOf, sameId } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import AtStake from '../recovery/AtStake.svelte';
  import Outlook from '../recovery/Outlook.svelte';
  import { describeResource, isBusy, readStack, STACK_VERSION, type StoredStack } from './stacks.ts';
  import StackState from './StackState.svelte';
  import WhatIf from './WhatIf.svelte';

  let { id }: { id: string } = $props();

  const stored = live(
    (signal) => readStack(api, id, signal),
    (changed) => sameId(changed, id),
  );

  function remove({ etag, properties }: StoredStack) {
    const query = { 'unmanageAction.Resources': properties.actionOnUnmanage.resources };
    return api.send(id, { method: 'DELETE', apiVersion: STACK_VERSION, query, headers: { 'If-Match': etag } });
  }
</script>

{#if stored.error instanceof ApiError && stored.error.status === 404}
  <p class="notice" role="status">This stack does not exist, or has been deleted.</p>
{:else}
  <Loaded query={stored}>
    {#snippet children(stack)}
      {const p = $derived(stack.properties)}
      {const { mode, excludedPrincipals = [], excludedActions = [] } = $derived(p.denySettings)}
      {const exemptions = $derived([...excludedPrincipals, ...excludedActions])}
      {const deletes = $derived(p.actionOnUnmanage.resources === 'delete')}
      <dl class="card">
        <dt>State</dt>
        <dd><StackState {stack} /></dd>
        <dt>Group</dt>
        <dd>{groupOf(stack.id)}</dd>
        {#if p.description}
          <dt>Description</dt>
          <dd>{p.description}</dd>
        {/if}
        <dt>Action on unmanage</dt>
        <dd>{p.actionOnUnmanage.resources}</dd>
        <dt>Deny settings</dt>
        <dd>{mode}{exemptions.length ? `, except for ${clip(exemptions.join(', '), 2000)}` : ''}</dd>
      </dl>
      {#if p.error}<Failure
          error={new ApiError(
            400,
            p.error.message,
            p.error.code,
            p.error.details?.filter(({ message }) => !p.error!.message.includes(message)).slice(0, 20),
          )}
        />{/if}

      <Drift {id} members={p.resources.map((resource) => describeResource(resource).node)} />

      <h2>Resources</h2>
      <Table
        label="Resources"
        columns={['Name', 'Health', 'Scope', 'Status', 'Deny status']}
        rows={p.resources}
        empty="The stack manages no resources."
        text={(r) => [r.id, ...Object.values(describeResource(r)), r.status]}
      >
        {#snippet children(resource)}
          {const { name, type, scope, node: id } = $derived(describeResource(resource))}
          {const node = $derived(topology.nodes.get(keyOf(id)))}
          <td>
            {#if node}<a href={nodePage(node)}>{clip(name)}</a>{:else}{clip(name)}{/if}
            <small>{type}</small>
          </td>
          <td>
            {#if node}<Health value={node.health} />{/if}
          </td>
          <td>{scope || (id === resource.id && resource.extension?.name) || 'Control plane'}</td>
          <td>{resource.status}<small>{clip(resource.error?.message ?? resource.note, 1000)}</small></td>
          <td>{resource.denyStatus ?? 'none'}</td>
        {/snippet}
      </Table>

      {#if Object.keys(p.outputs ?? {}).length}
        <h2>Outputs</h2>
        <Table label="Outputs" columns={['Name', 'Value']} rows={Object.entries(p.outputs!)}>
          {#snippet children([name, { type, value, isNull }])}
            <td><code>{clip(name)}</code><small>{type}</small></td>
            <td>
              {#if value !== undefined || isNull}<Value value={display(value)} />{:else}<span class="muted">
                  Hidden because it is secure
                </span>{/if}
            </td>
          {/snippet}
        </Table>
      {/if}

      <h2>Preview and apply an update</h2>
      <WhatIf {stack} />

      {#if p.operation}
        <h2>Log of the latest operation</h2>
        <OperationLog operation="{OPERATIONS}/{p.operation}" />
      {/if}

      <h2>Delete the stack</h2>
      <Action
        label="Delete"
        question="Delete the stack {stack.name} of the group {groupOf(stack.id)}?"
        {id}
        verb="delete"
        unavailable={isBusy(stack) ? 'An operation of the stack is running.' : undefined}
        run={() => remove(stack)}
      >
        <p>
          {deletes ? 'This also deletes these resources:' : 'These resources are detached, and remain:'}
        </p>
        <ul>
          {#each p.resources.slice(0, 10).map(describeResource) as { name, type }, i (i)}
            <li>{clip(name)} ({type})</li>
          {:else}
            <li>none</li>
          {/each}
          {#if p.resources.length > 10}<li>and {p.resources.length - 10} more</li>{/if}
        </ul>
        {#if deletes}
          <AtStake ids={p.resources.map((resource) => describeResource(resource).node ?? '')} />
          <Outlook {id} />
        {/if}
      </Action>
    {/snippet}
  </Loaded>
{/if}

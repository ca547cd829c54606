<script lang="ts">
  import { nameOf } from '../../api/client.ts';
  import { operationOf } from '../../api/operations.ts';
  import type { DeletedList, DeletedResource } from '../../api/types.gen.ts';
  import Action from '../../components/Action.svelte';
  import Loaded from '../../components/Loaded.svelte';
  import OperationProgress from '../../components/OperationProgress.svelte';
  import Time from '../../components/Time.svelte';
  import AllFindings from '../../findings/AllFindings.svelte';
  import { clip } from '../../forms/text.ts';
  import { api } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { groupOf } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import { DELETED, formatBytes } from './recovery.ts';
  import DeletedFacts from './DeletedFacts.svelte';

  const deleted = live(
    (signal) => api.json<DeletedList>(DELETED, { signal }),
    () => true,
  );
  let started: { entry: DeletedResource; operation: string } | undefined = $state.raw();
  // The list can change below an open question, which must stay about the deleted data that it was opened for.
  let chosen: DeletedResource | undefined = $state.raw();
  const choose = (entry: DeletedResource) => () => Boolean((chosen = entry));

  async function undelete() {
    const entry = chosen!;
    const response = await api.send(`${DELETED}/${entry.name}/undelete`, { method: 'POST', body: {} });
    started = { entry, operation: operationOf(response)! };
  }

  async function purge() {
    await api.send(`${DELETED}/${chosen!.name}/expunge`, { method: 'POST', body: {} });
    deleted.reload();
  }
</script>

<Frame title="Recovery" about="The data of deleted resources and stacks, which can still be brought back.">
  <AllFindings />
  <Loaded query={deleted}>
    {#snippet children({ value: entries, bytes, unreachable })}
      {#if unreachable?.length}
        <p class="notice">These clusters do not answer, so their volumes are left out: {unreachable.join(', ')}</p>
      {/if}
      <Table
        label="Deleted data"
        columns={['Resource', 'Data', 'Created', 'Deleted', 'Kept until', 'Actions']}
        rows={entries}
        empty="Nothing that you may see can be recovered."
        text={(e) => [e.name, e.resourceId, nameOf(e.environment), ...e.volumes.map(({ claim }) => claim)]}
      >
        {#snippet children(entry)}
          <td>
            {nameOf(entry.resourceId)}
            <small>
              {[nameOf(entry.environment), groupOf(entry.resourceId), entry.name].filter(Boolean).join(' · ')}
            </small>
          </td>
          <td>
            {#if entry.outside}
              {entry.outside.forgotten ? 'Forgotten, and never destroyed' : 'Still runs and costs money'}
              <small>{clip(entry.outside.objects.join(', '), 300)}</small>
              {#if entry.outside.failure}<small>Destroying it has failed: {entry.outside.failure}</small>{/if}
            {:else}
              {formatBytes(entry.bytes)}
              <small>
                {clip(entry.volumes.map(({ namespace, claim }) => `${namespace}/${claim}`).join(', '), 300)}
              </small>
            {/if}
          </td>
          <td>
            {#if entry.createTime}<Time value={entry.createTime} />{/if}
          </td>
          <td><Time value={entry.deleteTime} /></td>
          <td>
            {#if entry.purgeTime}<Time value={entry.purgeTime} />{:else}You purge it{/if}
            {#if entry.keptBecause}<small>It does not expire, because {entry.keptBecause}.</small>{/if}
          </td>
          <td>
            <div class="row">
              <Action
                label="Bring back"
                question="Bring back {nameOf(chosen?.resourceId)} with its data?"
                unavailable={entry.cannotUndelete}
                ready={choose(entry)}
                run={undelete}
              >
                <DeletedFacts entry={chosen!} />
                {#if chosen?.exists && !chosen.outside}
                  <p>A resource of this name exists. Its pods restart, and its volumes enter the recovery window.</p>
                {/if}
              </Action>
              <Action
                label="Purge"
                question="Delete the data of {nameOf(chosen?.resourceId)} permanently?"
                verb="delete"
                unavailable={entry.cannotPurge}
                ready={choose(entry)}
                run={purge}
              >
                <DeletedFacts entry={chosen!} />
                <p class="notice error">This cannot be undone.</p>
                {#if chosen?.outside?.forgotten}<p>Only its state and its passwords are deleted.</p>{/if}
                {#each chosen?.volumes.filter(({ retained }) => retained) ?? [] as { name }, i (i)}
                  <p>Volume {name} leaves the list, but stays because its own reclaim policy is Retain.</p>
                {/each}
              </Action>
            </div>
          </td>
        {/snippet}
      </Table>
      {#if entries.length}<p class="muted">Total: {formatBytes(bytes)}</p>{/if}
    {/snippet}
  </Loaded>
  {#if started}
    {const { resourceId, owner, exists } = $derived(started.entry)}
    <h2>Bringing back {nameOf(resourceId)}</h2>
    {#key started}<OperationProgress operation={started.operation} />{/key}
    {#if owner && !exists}
      <p class="notice">Apply {owner.kind} {owner.namespace}/{owner.name} again, so that its workloads get the data.</p>
    {/if}
  {/if}
</Frame>

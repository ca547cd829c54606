<script lang="ts">
  import type { Cluster } from '../../api/types.gen.ts';
  import Failure from '../../components/Failure.svelte';
  import Health from '../../components/Health.svelte';
  import Time from '../../components/Time.svelte';
  import { clip } from '../../forms/text.ts';
  import { address, href } from '../../shell/address.svelte.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { live } from '../catalog/live.svelte.ts';
  import NodeTable from '../catalog/NodeTable.svelte';
  import Table from '../catalog/Table.svelte';
  import { ageOf, CLUSTER_ID, readMembers } from './clusters.ts';

  /** A member counts as disconnected a minute after its last heartbeat, which causes no change in the stream. */
  const DISCONNECTED_MS = 61_000;
  const ADVICE: Record<string, string> = {
    Pending: 'Its controller has not joined yet. If it is running, its log says why.',
    Expired: 'The join token was not used in time. Register the cluster again.',
    Disconnected: 'Its workloads keep running, and changes wait for the connection.',
  };

  const members = live((signal) => readMembers(api, signal), CLUSTER_ID);
  const id = $derived(address.get('id'));
  const nodes = $derived(Map.groupBy(topology.nodes.values(), (node) => node.cluster ?? ''));
  const rows = $derived.by(() => {
    const names = new Set([...nodes.keys(), ...(members.value ?? []).map(({ name }) => name)]);
    return [...names]
      .filter(Boolean)
      .sort()
      .map((name) => ({ name, member: members.value?.find((m) => m.name === name) }));
  });
  const selected = $derived(rows.find(({ name }) => name === id));
  const loading = $derived(!members.value && !members.error);

  $effect(() => {
    if (!members.value?.some(({ state }) => state === 'Connected')) return;
    const timer = setTimeout(members.reload, DISCONNECTED_MS);
    return () => clearTimeout(timer);
  });
</script>

{#snippet status(name: string, member?: Cluster)}
  {#if member}
    <Health value={member.state} />
    <div class="muted">{ADVICE[member.state]}</div>
  {:else if name === 'local'}
    The control plane's own cluster
  {:else if members.value}
    <span class="muted">Reached without a member's controller</span>
  {/if}
{/snippet}

{#key id}
  <Frame
    title="Clusters"
    item={id || undefined}
    about={id
      ? ''
      : "The clusters that applications run in: the control plane's own, and the members that have joined it."}
  >
    {#if members.error}<Failure error={members.error} retry={members.reload} />{/if}
    {#if !id}
      <Table
        label="Clusters"
        columns={['Name', 'State', 'Version', 'Last seen', 'Credential age', 'Nodes in the graph']}
        {rows}
        empty={loading ? 'Loading…' : 'There are no clusters to show. Add a member with radial cluster register.'}
        command={loading ? undefined : 'radial cluster register'}
        text={({ name, member }) => [name, member?.state, member?.version]}
      >
        {#snippet children({ name, member })}
          <td><a href={href({ page: 'clusters', id: name })}>{clip(name)}</a></td>
          <td>{@render status(name, member)}</td>
          <td>{clip(member?.version)}</td>
          <td>
            {#if member?.lastSeen}<Time value={member.lastSeen} />{/if}
          </td>
          <td>{member?.fingerprint && ageOf(member.credentialIssued)}</td>
          <td>{nodes.get(name)?.length ?? 0}</td>
        {/snippet}
      </Table>
    {:else if selected}
      {const { member } = $derived(selected)}
      {#if member}
        <dl class="card">
          <dt>State</dt>
          <dd>{@render status(id, member)}</dd>
          {#if member.lastSeen}
            <dt>Version</dt>
            <dd>{clip(member.version)}</dd>
            <dt>Last seen</dt>
            <dd><Time value={member.lastSeen} /></dd>
            <dt>Credential age</dt>
            <dd>{ageOf(member.credentialIssued)}</dd>
            <dt>Fingerprint</dt>
            <dd><code>{member.fingerprint}</code></dd>
          {/if}
        </dl>
      {/if}
      <h2>Nodes in the graph</h2>
      <NodeTable
        label="Nodes"
        nodes={nodes.get(id) ?? []}
        empty="The graph has nothing in this cluster that you may see."
      />
    {:else}
      <p class="card muted">
        {loading || topology.status === 'connecting'
          ? 'Loading…'
          : 'This cluster does not exist, or you may not see it.'}
      </p>
    {/if}
  </Frame>
{/key}

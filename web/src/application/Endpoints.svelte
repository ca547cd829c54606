<!-- @component Lists the addresses of an application's workloads and resources, and how to reach them from a laptop. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { keyOf, nameOf } from '../api/client.ts';
  import { query } from '../api/query.svelte.ts';
  import type { ClusterObject, Resource, TopologyNode } from '../api/types.gen.ts';
  import Command from '../components/Command.svelte';
  import { shellCommand } from '../components/commands.ts';
  import Copy from '../components/Copy.svelte';
  import Health from '../components/Health.svelte';
  import Loaded from '../components/Loaded.svelte';
  import { graph } from '../overview/graph.svelte.ts';
  import NodeLink from '../overview/NodeLink.svelte';
  import Table from '../pages/catalog/Table.svelte';
  import { api } from '../shell/session.svelte.ts';
  import { addressesOf, isLink } from './endpoints.ts';
  import { readEach, registered } from './members.ts';

  let { members, objects }: { members: TopologyNode[]; objects: ClusterObject[] } = $props();

  const resources = $derived(registered(members.filter(({ layer }) => layer === 'resource')));
  const stated = query(
    async (signal) => {
      const read = async ({ id, apiVersion }: TopologyNode) =>
        [keyOf(id), addressesOf(await api.json<Resource>(id, { apiVersion, signal }))] as const;
      return new Map(
        await readEach(
          untrack(() => resources),
          read,
        ),
      );
    },
    () => graph.revisionOf(resources.map(({ id }) => keyOf(id))),
  );
  const objectsOf = $derived(Map.groupBy(objects, ({ resource }) => keyOf(resource)));

  function rowsOf(addresses: Map<string, string[]>) {
    const rows = members.map((node) => {
      const [own, given] = [objectsOf.get(keyOf(node.id)) ?? [], addresses.get(keyOf(node.id)) ?? []];
      // A recipe says which of its Services is meant for clients.
      const found = own
        .flatMap((o) => o.endpoints ?? [])
        .filter((address) => !given.length || !/\.svc:\d+$/.test(address));
      const external = node.entryPoints?.flatMap(({ addresses = [] }) => addresses) ?? [];
      const all = new Set([...external, ...given, ...found]);
      return { node, addresses: [...all], target: own.find(({ ports }) => ports?.length) };
    });
    return rows.filter(({ addresses, target }) => addresses.length || target);
  }

  function forward({ namespace = '', kind, name, ports = [] }: ClusterObject): string {
    // Only root may listen on a port below 1024.
    const port = ports[0]! < 1024 ? `${8000 + ports[0]!}:${ports[0]}` : String(ports[0]);
    return shellCommand('radial', 'port-forward', `${kind.toLowerCase()}/${name}`, port, '-n', namespace);
  }
</script>

<Loaded query={stated}>
  {#snippet children(addresses)}
    <Table
      label="Endpoints"
      columns={['Name', 'Health', 'Addresses', 'From your machine']}
      rows={rowsOf(addresses)}
      empty="No workload or resource of this application has an address or a port."
    >
      {#snippet children({ node, addresses, target })}
        <td>
          <NodeLink id={node.id} /><small>
            {node.owner?.split('/')[0] === target?.kind ? target?.kind : nameOf(node.type)}
          </small>
        </td>
        <td><Health value={node.health} label={node.stopped ? 'Stopped' : node.health} plain={node.stopped} /></td>
        <td>
          {#each addresses as address (address)}
            <div class="address">
              {#if isLink(address)}
                <a href={address} target="_blank" rel="noreferrer">{address}</a>
              {:else}
                <code>{address}</code>
              {/if}
              <Copy text={address} what={address} />
            </div>
          {:else}
            <span class="muted">Port {target?.ports?.join(', ')} of its pods</span>
          {/each}
        </td>
        <td class="forward">
          {#if target}<Command text={forward(target)} what="the command for {node.name}" />{/if}
        </td>
      {/snippet}
    </Table>
  {/snippet}
</Loaded>

<style>
  .address {
    display: flex;
    gap: 8px;
    align-items: center;
    justify-content: space-between;
    margin-bottom: 4px;
  }
  .forward {
    --snippet-margin: 0;
  }
</style>

<!-- @component Names the environments of the resources that an action deletes, and the size and the last backup of each database. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { keyOf, nameOf, SYSTEM } from '../../api/client.ts';
  import { query } from '../../api/query.svelte.ts';
  import type { Database, TopologyNode } from '../../api/types.gen.ts';
  import Time from '../../components/Time.svelte';
  import { clip } from '../../forms/text.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import { formatBytes } from './recovery.ts';

  const LIMIT = 10;

  let { ids }: { ids: string[] } = $props();

  const nodes = $derived([...new Set(ids.map(keyOf))].flatMap((key) => topology.nodes.get(key) ?? []));
  const environments = $derived([...new Set(nodes.flatMap(({ environment }) => nameOf(environment) || []))]);
  const resources = $derived(nodes.filter(({ layer, outline }) => layer === 'resource' && !outline));
  const databases = query(
    async (signal) => {
      const read = async (node: TopologyNode) => ({
        ...(await api.json<Database>(`${SYSTEM}/database`, { query: { id: node.id }, signal })),
        node,
      });
      return (await Promise.all(untrack(() => resources.slice(0, LIMIT)).map(read))).filter(({ product }) => product);
    },
    () => resources.map(({ id }) => id).join(),
  );

  function sizeOf({ disks = [] }: Database): string {
    const bytes = disks.reduce((sum, disk) => sum + (disk.bytes ?? 0), 0);
    return bytes ? formatBytes(bytes) : 'size unknown';
  }
</script>

<dl>
  {#if environments.length}
    <dt>Environment</dt>
    <dd><strong>{environments.join(', ')}</strong></dd>
  {/if}
  {#each databases.value ?? [] as database (database.node.id)}
    {const { name, backups } = $derived(database.node)}
    <dt>{clip(name, 30)}</dt>
    <dd>
      {database.product}, {sizeOf(database)},
      {#if backups?.lastBackup}last backup <Time value={backups.lastBackup} />{:else}no backup is known{/if}
    </dd>
  {/each}
</dl>
{#if resources.length > LIMIT}<p class="muted">{resources.length - LIMIT} more resources were not examined.</p>{/if}
{#if databases.error}<p class="notice">The size of the data is unknown: {databases.error.message}</p>{/if}

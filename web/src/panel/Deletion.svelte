<!-- @component Deletes a resource, or says which Kubernetes object to delete instead. -->
<script lang="ts">
  import { keyOf } from '../api/client.ts';
  import type { Resource, TopologyNode } from '../api/types.gen.ts';
  import Action from '../components/Action.svelte';
  import Command from '../components/Command.svelte';
  import { shellCommand } from '../components/commands.ts';
  import { graph } from '../overview/graph.svelte.ts';
  import AtStake from '../pages/recovery/AtStake.svelte';
  import Outlook from '../pages/recovery/Outlook.svelte';
  import { api } from '../shell/session.svelte.ts';

  let { node, resource, onchange }: { node: TopologyNode; resource: Resource; onchange: () => void } = $props();

  // A retained resource has outlived its owner, and only a forced deletion removes it.
  const retained = $derived(resource.tags?.['radapp.io/retained'] !== undefined);
  const pending = $derived(resource.tags?.['radapp.io/pending-deletion'] !== undefined);
  const owner = $derived(retained ? undefined : resource.owner);
  const users = $derived([...new Set(graph.users.get(keyOf(node.id)))].map((key) => graph.nodes.get(key)?.name));

  async function run() {
    const query = { force: retained ? 'true' : undefined };
    await api.send(node.id, { method: 'DELETE', apiVersion: node.apiVersion, query });
    onchange();
  }
</script>

{#if owner}
  <p>
    {owner.kind}
    <strong>{owner.name}</strong> in the cluster {owner.cluster} owns this resource. To delete the resource, remove the
    {owner.kind} from its chart or manifest, or run:
  </p>
  <Command
    text={shellCommand('kubectl', 'delete', owner.kind.toLowerCase(), owner.name, '--namespace', owner.namespace)}
  />
{:else}
  <Action label="Delete" question="Delete {node.name}?" id={node.id} verb="delete" {run}>
    <p>This deletes the resource and everything that was created for it, including its data.</p>
    <AtStake ids={[node.id]} />
    <Outlook id={node.id} />
    {#if pending}
      <p class="notice">Its Recipe is gone, and nobody has approved its deletion.</p>
    {:else if retained}
      <p class="notice">Its deletion policy has retained it to protect that data.</p>
    {/if}
    {#if users.length}
      <p class="notice">
        It is used by {users.slice(0, 5).join(', ')}{users.length > 5 ? ` and ${users.length - 5} more` : ''}.
      </p>
    {/if}
  </Action>
{/if}

<!-- @component Says where a node is and what it belongs to, with links to the other pages. -->
<script lang="ts">
  import { keyOf, nameOf } from '../api/client.ts';
  import type { TopologyNode } from '../api/types.gen.ts';
  import Copy from '../components/Copy.svelte';
  import { isContainer } from '../graph/layers.ts';
  import { cloudOf } from '../graph/places.ts';
  import { applicationPage, environmentPage, nodePage } from '../overview/links.ts';
  import NodeLink from '../overview/NodeLink.svelte';
  import { href } from '../shell/address.svelte.ts';

  let { node }: { node: TopologyNode } = $props();
  const texts = $derived({
    Team: node.team,
    Owner: node.owner,
    Cloud: cloudOf(node.id),
    Cluster: node.cluster,
    Namespace: node.namespace,
    // A cloud has resource groups of its own, for which Radial's could be mistaken.
    'Resource group': cloudOf(node.id) ? undefined : node.group,
  });
</script>

<section aria-label="About">
  <h3>About</h3>
  <dl>
    {#if node.application}
      <dt>Application</dt>
      <dd><a href={applicationPage(node.application)}>{nameOf(node.application)}</a></dd>
    {/if}
    {#if node.environment}
      <dt>Environment</dt>
      <dd><a href={environmentPage(node.environment)}>{nameOf(node.environment)}</a></dd>
    {/if}
    {#if node.resource && keyOf(node.resource) !== keyOf(node.id)}
      <dt>Belongs to</dt>
      <dd><NodeLink id={node.resource} /></dd>
    {/if}
    {#each Object.entries(texts).filter(([, text]) => text) as [title, text] (title)}
      <dt>{title}</dt>
      <dd>{text}</dd>
    {/each}
    <dt>Id</dt>
    <dd><code>{node.id}</code> <Copy text={node.id} what="the id" /></dd>
  </dl>
  {#if isContainer(node.layer)}<div class="row">
      <a href={nodePage(node)}>Open its page</a><a href={href({ [node.layer]: node.id })}>
        Show only this {node.layer}
      </a>
    </div>{/if}
</section>

<style>
  dd {
    min-height: 24px;
  }
</style>

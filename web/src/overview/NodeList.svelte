<!-- @component The content of the picture as a table. -->
<script lang="ts">
  import { nameOf } from '../api/client.ts';
  import Health from '../components/Health.svelte';
  import Paged from '../components/Paged.svelte';
  import Time from '../components/Time.svelte';
  import { clip } from '../forms/text.ts';
  import { isOwn, isShared } from '../graph/path.ts';
  import { mainVersionOf } from '../graph/versions.ts';
  import { address } from '../shell/address.svelte.ts';
  import { usesOf, type Nodes } from './filter.ts';
  import { graph } from './graph.svelte.ts';
  import Marks from './Marks.svelte';
  import NodeLink from './NodeLink.svelte';
  import { groupedRows, kindOf } from './rows.ts';
  import { selection } from './selection.ts';
  import Tally from './Tally.svelte';

  const LINKS = 6;

  let { nodes }: { nodes: Nodes } = $props();
  const selected = $derived(selection());
  const by = $derived(address.get('group'));
  const rows = $derived(groupedRows(nodes, by, graph.nodes));
</script>

{#snippet links(label: string, keys: string[], possible: number)}
  <td data-label={keys.length || possible ? label : undefined}>
    {#each keys.slice(0, LINKS) as key (key)}
      {const used = $derived(graph.nodes.get(key))}
      <div class="link"><NodeLink id={key} /> <small class="muted">{used && nameOf(kindOf(used))}</small></div>
    {/each}
    {#if keys.length > LINKS}<small class="muted">and {keys.length - LINKS} more</small>{/if}
    {#if possible}<small class="muted">{possible} possible, by shared settings</small>{/if}
  </td>
{/snippet}

<div class="page">
  <label class="row">
    Group by
    <select value={by} onchange={(event) => address.update({ group: event.currentTarget.value, p: undefined })}>
      <option value="">Layer</option>
      <option value="type">Type</option>
      <option value="recipe">Recipe</option>
    </select>
  </label>
  <Paged items={rows}>
    {#snippet children(page)}
      <table class="stacked" aria-label="Nodes">
        <thead>
          <tr>
            {#each ['Name', 'Health', 'Location', 'Uses', 'Used by'] as title (title)}<th scope="col">
                {title}
              </th>{/each}
          </tr>
        </thead>
        {#each Map.groupBy(page, (row) => row.group) as [group, members] (group.key)}
          <tbody>
            <tr class="group">
              <th scope="rowgroup" colspan="5">{group.title} · {group.size.toLocaleString('en')}</th>
            </tr>
            {#each members as { key, node } (key)}
              <tr class={{ selected: key === selected }}>
                <th scope="row">
                  <a href={address.with({ node: node.id, operation: undefined })} data-node-id={key}>{node.name}</a>
                  {#if node.images}<code>{clip(mainVersionOf(node))}</code>{/if}
                  <small class="muted">{kindOf(node)}</small>
                </th>
                <td>
                  {#if node.layer === 'environment'}<Tally applications={graph.applicationsIn(key)} />{:else}<Health
                      value={node.health}
                    /> <small>{node.reason ?? node.detail}</small>{/if}
                  {#if node.backups?.lastBackup}<small>
                      Last backup: <Time value={node.backups.lastBackup} />
                    </small>{/if}
                  {#if node.backups?.lastProof}<small>
                      Last verified: <Time value={node.backups.lastProof} />
                    </small>{/if}
                  <Marks {node} />
                </td>
                <td>
                  {nameOf(node.application)}
                  <small class="muted">{[node.cluster, node.namespace].filter(Boolean).join(' / ')}</small>
                </td>
                {@render links('Uses', usesOf(node, isOwn), usesOf(node, isShared).length)}
                {@render links(
                  'Used by',
                  [...new Set(graph.users.get(key))],
                  new Set(graph.possibleUsers.get(key)).size,
                )}
              </tr>
            {/each}
          </tbody>
        {/each}
      </table>
    {/snippet}
  </Paged>
</div>

<style>
  table {
    margin-top: 8px;
    table-layout: fixed;
  }
  th > small,
  td > small {
    display: block;
    font-weight: 400;
  }
  thead th:nth-child(-n + 2) {
    width: 26%;
  }
  code {
    margin-left: 4px;
    font-weight: 400;
  }
  .link {
    min-height: 24px;
  }
  .group {
    background: var(--raised);
  }
  .selected {
    box-shadow: inset 3px 0 var(--accent);
  }
</style>

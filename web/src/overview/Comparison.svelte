<!-- @component Shows each application in one row, with its health and its versions in each environment. -->
<script lang="ts">
  import { keyOf } from '../api/client.ts';
  import Health from '../components/Health.svelte';
  import Name from '../components/Name.svelte';
  import Paged from '../components/Paged.svelte';
  import { clip } from '../forms/text.ts';
  import type { Application } from './applications.ts';
  import { linkTo } from './links.ts';
  import Marks from './Marks.svelte';
  import Versions from './Versions.svelte';

  interface Props {
    /** The applications that match the filters, in their order. Their namesakes in other environments are shown too. */
    matches: Application[];
    environments: { key: string; name: string; applications: Application[] }[];
  }
  let { matches, environments }: Props = $props();

  const names = $derived([...new Set(matches.flatMap(({ node }) => (node ? keyOf(node.name) : [])))]);
  const columns = $derived(
    environments
      .map(({ applications, ...rest }) => ({ ...rest, byName: Map.groupBy(applications, (a) => keyOf(a.node?.name)) }))
      .filter(({ byName }) => names.some((name) => byName.has(name))),
  );
</script>

<Paged items={names}>
  {#snippet children(page)}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (The keyboard scrolls only an element that has the focus.) -->
    <div class="box" role="group" aria-label="Environments side by side" tabindex="0" style:--columns={columns.length}>
      <table class="stacked" aria-label="Applications in each environment">
        <thead>
          <tr>
            <th scope="col" class="title">Application</th>
            {#each columns as { key, name } (key)}<th scope="col">{name || 'No environment'}</th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each page as name (name)}
            <tr>
              <th scope="row"><Name text={clip(name)} /></th>
              {#each columns as { key, name: environment, byName } (key)}
                <td class={{ absent: !byName.has(name) }} data-label={environment || 'No environment'}>
                  {#each byName.get(name) ?? [] as application (application.key)}
                    <div class="row">
                      <a href={linkTo(application)} aria-label="{name} in {environment}: {application.health}">
                        <Health value={application.health} />
                      </a>
                      <Versions {application} others={columns.flatMap((column) => column.byName.get(name) ?? [])} />
                      <Marks node={application.node} />
                    </div>
                  {:else}
                    <span class="muted">Not deployed</span>
                  {/each}
                </td>
              {/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  {/snippet}
</Paged>

<style>
  .box {
    position: relative;
    margin-top: 16px;
    overflow-x: auto;
  }
  tbody :is(th, td) {
    line-height: 24px;
  }
  .row {
    gap: 0 16px;
  }
  a {
    min-width: 96px;
  }
  a:not(:hover) {
    text-decoration: none;
  }
  .absent {
    font-size: 13px;
  }
  @media (width >= 700px) {
    table {
      min-width: calc(160px + var(--columns) * 240px);
      table-layout: fixed;
    }
    .title {
      width: 180px;
    }
  }
  @media (width < 700px) {
    td {
      display: flex;
      flex-wrap: wrap;
      column-gap: 8px;
    }
    .row {
      display: contents;
    }
    .row :global(ul) {
      flex-basis: 100%;
      order: 1;
    }
    a {
      min-width: 0;
    }
    .absent {
      display: none;
    }
  }
</style>

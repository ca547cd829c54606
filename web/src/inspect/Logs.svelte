<!-- @component Follows the merged logs of some pods, or that of one container. A failing pod comes first. -->
<script lang="ts">
  import { nameOf } from '../api/client.ts';
  import type { ClusterObject } from '../api/types.gen.ts';
  import { compare } from '../overview/rows.ts';
  import Denied from './Denied.svelte';
  import { sourcesOf } from './lines.ts';
  import Log from './Log.svelte';

  /** Each container costs a request every few seconds. */
  const MAX_SOURCES = 30;

  interface Props {
    objects: ClusterObject[];
    /** Offers the logs of all pods in one, and begins with that. */
    merged?: boolean;
    /** Reports that the list of objects is out of date. */
    onchange: () => void;
  }
  let { objects, merged, onchange }: Props = $props();

  const rank = ({ pod }: ClusterObject) => (pod!.problem ? 0 : pod!.ready ? 2 : 1);
  const pods = $derived(objects.filter(({ pod }) => pod).sort((a, b) => compare(a.name, b.name)));
  let chosen = $state({ pod: '', container: '', previous: false });
  const object = $derived(pods.find(({ id }) => id === chosen.pod) ?? pods.toSorted((a, b) => rank(a) - rank(b))[0]);
  const containers = $derived(object?.pod!.containers ?? []);
  const container = $derived(
    containers.find(({ name }) => name === (chosen.container || object?.pod!.defaultContainer)) ?? containers[0],
  );
  const all = $derived(merged && !chosen.pod);
  const denied = $derived(pods.filter(({ denied }) => denied));
  const sources = $derived(sourcesOf(pods.filter(({ denied }) => !denied).sort((a, b) => rank(a) - rank(b))));
  let replaced = $state('');

  // The pod that is shown stays chosen while it exists, even if another one fails.
  $effect.pre(() => {
    if (all || !object || object.id === chosen.pod) return;
    replaced = nameOf(chosen.pod);
    chosen = { pod: object.id, container: '', previous: false };
  });

  function choose(pod: string) {
    [chosen, replaced] = [{ pod, container: '', previous: false }, ''];
  }
</script>

{#if !object}
  <p class="muted">There are no pods, so there is no log.</p>
{:else}
  <div class="row">
    <select aria-label="Pod" value={all ? '' : object.id} onchange={(event) => choose(event.currentTarget.value)}>
      {#if merged}<option value="">All pods ({pods.length})</option>{/if}
      {#each Map.groupBy(pods, ({ resource }) => resource) as [resource, own] (resource)}
        <optgroup label={nameOf(resource)}>
          {#each own as { id, name, pod } (id)}
            <option value={id}>
              {name}{pod!.problem ? ' (failing)' : pod!.ready ? '' : ` (${pod!.phase}, not ready)`}
            </option>
          {/each}
        </optgroup>
      {/each}
    </select>
    {#if !all && containers.length > 1}
      <select
        aria-label="Container"
        value={container?.name}
        onchange={(event) => (chosen = { ...chosen, container: event.currentTarget.value, previous: false })}
      >
        {#each containers as { name, init } (name)}<option value={name}>{name}{init ? ' (init)' : ''}</option>{/each}
      </select>
    {/if}
    {#if !all && container?.restarts}
      <label><input type="checkbox" bind:checked={chosen.previous} /> Before the last restart</label>
    {/if}
    {#if all && sources.length > MAX_SOURCES}
      <small class="muted">
        This follows {MAX_SOURCES} of {sources.length} containers, those of failing pods first.
      </small>
    {:else if !all && container}
      <small class="muted">
        {container.state}{container.restarts
          ? `, ${container.restarts} restart${container.restarts > 1 ? 's' : ''}`
          : ''}
      </small>
    {/if}
  </div>
  {#if replaced}<p class="notice" role="status">The pod {replaced} is gone. This is the log of {object.name}.</p>{/if}
  {#if all}
    {#if denied.length}
      <Denied
        what={sources.length ? `the logs of ${denied.length} of these pods` : 'this log'}
        reason={denied[0]!.denied!}
      />
    {/if}
    {#if sources.length}<Log sources={sources.slice(0, MAX_SOURCES)} merged ongone={onchange} />{/if}
  {:else if object.denied}
    <Denied what="this log" reason={object.denied} />
  {:else}
    {#key `${object.id} ${container?.name} ${chosen.previous}`}
      <Log
        sources={[{ resource: object.resource, object: object.id, container: container?.name, label: object.name }]}
        previous={chosen.previous}
        ongone={onchange}
      />
    {/key}
  {/if}
{/if}

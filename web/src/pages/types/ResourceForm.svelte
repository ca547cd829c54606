<!-- @component The form that a type's schema describes. It creates a resource, or gives the Recipe that requests it. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { ApiError, nameOf, PLANE } from '../../api/client.ts';
  import { operationOf } from '../../api/operations.ts';
  import { query } from '../../api/query.svelte.ts';
  import type { CatalogType, Error as Mistake, Resource } from '../../api/types.gen.ts';
  import Action from '../../components/Action.svelte';
  import Failure from '../../components/Failure.svelte';
  import OperationProgress from '../../components/OperationProgress.svelte';
  import { focusProblem, validate } from '../../forms/field.svelte.ts';
  import FieldInput from '../../forms/FieldInput.svelte';
  import { formatJson, type JsonObject } from '../../forms/json.ts';
  import { manifestProblems, resourceBody } from '../../forms/resource.ts';
  import { resolve, type Schema } from '../../forms/schema.ts';
  import { address, href } from '../../shell/address.svelte.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import { groupOf, sameId } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import { readRecipes, REGISTRATIONS } from '../recipes/recipes.ts';
  import { draftOf } from './draft.svelte.ts';
  import Manifest from './Manifest.svelte';
  import { fieldOf, PARAMETERS, problemsOf, readMistakes } from './mistakes.ts';
  import { offeredIn } from './offers.ts';
  import ParameterFields from './ParameterFields.svelte';
  import { readParameterFields } from './parameters.ts';
  import { isPlatformType, needsRecipe, type Type } from './types.ts';

  /** The server checks the request after a pause in the typing of this length. */
  const PAUSE_MS = 300;

  /** The parent creates the form anew for another type, version or schema. */
  let { type, offered, version, schema }: { type: Type; offered?: CatalogType; version: string; schema: Schema } =
    $props();

  const uid = $props.id();
  const draft = untrack(() => draftOf(type.name, version, schema));
  const { fields, chosen } = draft;
  const declared = $derived(resolve(schema, schema));
  const platform = $derived(isPlatformType(type));
  const runsRecipe = $derived(
    !type.capabilities?.some((name) => /^(ManualResource|Synchronous)Provisioning$/.test(name)),
  );
  const groups = live(
    (signal) => api.list<Resource>(`${PLANE}/resourceGroups`, { signal }),
    /\/resourceGroups\/[^/]+$/i,
  );
  const registered = live((signal) => readRecipes(api, signal), REGISTRATIONS);

  /** Returns the user's choice if it is still available, and otherwise the entry named default or the first one. */
  const pick = <T extends { id?: string; name?: string }>(list: T[], id?: string) =>
    list.find((entry) => entry.id === id) ?? list.find((entry) => entry.name === 'default') ?? list[0];

  const environments = $derived(
    platform && !declared.properties?.environment ? undefined : (registered.value?.environments ?? []),
  );
  const offerIn = (id?: string) => offered?.offers.find((offer) => sameId(offer.environment, id));
  const offering = $derived(environments?.filter(({ id }) => offerIn(id)) ?? []);
  const environment = $derived(
    environments?.find(({ id }) => id === chosen.environment) ??
      pick(offering.length ? offering : (environments ?? []), address.get('in')),
  );
  const ownGroup = $derived(environment && (environment.properties.defaultGroup ?? groupOf(environment.id)));
  const group = $derived(
    pick(groups.value ?? [], chosen.group ?? groups.value?.find(({ name }) => sameId(name, ownGroup))?.id),
  );
  const notOffered = $derived(environment && needsRecipe(type) && !offerIn(environment.id));
  const applications = $derived(
    [...topology.nodes.values()].filter(
      (n) => n.layer === 'application' && (!n.environment || sameId(n.environment, environment?.id)),
    ),
  );
  const application = $derived(applications.find(({ id }) => id === chosen.application));
  const recipes = $derived(
    registered.value?.recipes.filter((r) => sameId(r.type, type.name) && r.environments.includes(environment!)) ?? [],
  );
  const recipe = $derived(recipes.find(({ name }) => name === chosen.recipe) ?? pick(recipes));

  // The text in between keeps the fields, and the focus in them, until the registration really changes.
  const registration = $derived(formatJson([environment, recipe?.id, recipe?.source.properties]));
  const read = query(async (signal) => {
    const [source, current, where] = [registration, untrack(() => recipe), untrack(() => environment)];
    const result = current && where && (await readParameterFields(api, current, where, signal));
    if (!signal.aborted) draft.carryOver(result?.root.properties ?? []);
    return { source, result };
  });
  const loaded = $derived(registered.value !== undefined && read.value?.source === registration);
  const parameters = $derived(loaded ? read.value?.result : undefined);
  const allFields = $derived([...fields.properties!, ...(parameters?.root.properties ?? [])]);
  const leftOut = $derived(loaded ? draft.leftOutOf(allFields) : []);

  const request = (secrets: boolean) => ({
    name: draft.name,
    type: type.name,
    environment: environment?.id ?? '',
    application: application?.id ?? '',
    recipe: recipe && recipe.name !== 'default' ? recipe.name : '',
    properties: (fields.value(secrets) ?? {}) as JsonObject,
    recipeParameters: (parameters?.root.value(secrets) ?? {}) as JsonObject,
  });
  const shown = $derived(request(false));
  const collection = $derived(`${group?.id ?? PLANE}/providers/${type.name}`);

  // A Recipe has the default version of its type, so the server checks only that one.
  const checkable = $derived(!platform && version === type.defaultApiVersion && Boolean(environment));
  const asked = $derived(formatJson([request(true), registration]));
  const verdict = query(async (signal) => {
    const about = asked;
    if (!checkable || !loaded) return;
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    signal.throwIfAborted();
    return { about, mistakes: await readMistakes(api, request(true), environment!, signal) };
  });
  const answered = $derived(verdict.value?.about === asked);
  /** The objections to the latest Create, which may be those that only a real request meets. */
  let refusal: { about: string; mistakes: Mistake[] } | undefined = $state.raw();
  const mistakes = $derived((refusal?.about === asked ? refusal : verdict.value)?.mistakes ?? []);
  const byField = $derived(Map.groupBy(mistakes, (mistake) => fieldOf(mistake, fields, parameters?.root)));
  const unplaced = $derived(byField.get(undefined) ?? []);
  $effect(() => {
    for (const field of allFields)
      field.rejection =
        byField
          .get(field)
          ?.map(({ message }) => message)
          .join('; ') ?? '';
  });

  const problems = $derived(
    [
      ...manifestProblems(shown, schema, runsRecipe),
      version !== type.defaultApiVersion && 'A Recipe cannot choose the version of its type.',
      loaded && !environment && 'There is no environment that you may read.',
      fields.problem,
      ...problemsOf([...allFields, ...fields.entries]),
      ...unplaced.map(({ message }) => message),
    ].filter((problem): problem is string => Boolean(problem)),
  );
  const unavailable = $derived.by(() => {
    if (read.error) return 'The parameters of the recipe could not be read.';
    if (!loaded || (checkable && !answered && !verdict.error)) return 'Checking…';
    return unplaced.find(({ target }) => target === PARAMETERS)?.message;
  });

  let form: HTMLFormElement;
  let checked = $state(false);
  let nameProblem = $state('');
  let created: { id: string; operation?: string } | undefined = $state.raw();

  function ready() {
    [checked, nameProblem, created] = [true, '', undefined];
    return validate(form, fields, parameters?.root);
  }

  async function create() {
    const id = `${collection}/${draft.name}`;
    const options = { apiVersion: version, headers: { 'If-None-Match': '*' }, body: resourceBody(request(true)) };
    try {
      created = { id, operation: operationOf(await api.send(id, { method: 'PUT', ...options })) };
    } catch (error) {
      if (!(error instanceof ApiError && showAtFields(error))) throw error;
      return focusProblem(form);
    }
    draft.clearSecrets();
    checked = false;
  }

  /** Shows the server's objections at their fields, and reports whether each of them has one. */
  function showAtFields({ status, details }: ApiError): boolean {
    if (status === 412) {
      nameProblem = `The group ${group?.name} already has a resource of this type and name.`;
      return true;
    }
    const placed = details.filter((mistake) => fieldOf(mistake, fields, parameters?.root));
    if (placed.length) refusal = { about: asked, mistakes: placed };
    return placed.length > 0 && placed.length === details.length;
  }
</script>

{#snippet picker(
  label: string,
  key: keyof typeof chosen,
  list: { id?: string; name?: string }[],
  value = '',
  required = true,
)}
  <div class="field">
    <label for="{uid}-{key}">{label}</label>
    <select id="{uid}-{key}" {required} {value} onchange={(event) => (chosen[key] = event.currentTarget.value)}>
      {#if !value || !required}<option value="">None</option>{/if}
      {#each list as { id = '', name } (id)}
        <option value={id}>
          {name}{key === 'environment' || key === 'application' ? ` (group ${groupOf(id)})` : ''}
        </option>
      {/each}
    </select>
  </div>
{/snippet}

<div class="columns">
  <form class="card form" aria-label="New resource" bind:this={form} onsubmit={(event) => event.preventDefault()}>
    {#each [groups, registered] as source, i (i)}
      {#if source.error}<Failure error={source.error} retry={source.reload} />{/if}
    {/each}
    <div class="field">
      <label class="required" for="{uid}-name">Name</label>
      <input
        id="{uid}-name"
        required
        pattern="[^\/%\s]+"
        title="A name has no spaces, slashes or percent signs."
        autocomplete="off"
        aria-invalid={Boolean(nameProblem)}
        aria-describedby="{uid}-problem"
        bind:value={draft.name}
        oninput={() => (nameProblem = '')}
      />
      <strong class="bad" id="{uid}-problem">{nameProblem}</strong>
    </div>
    <div class="pickers">
      {#if environments}{@render picker(
          'Environment',
          'environment',
          environments,
          environment?.id,
          Boolean(environment),
        )}{/if}
      {#if recipe}{@render picker(
          'Recipe',
          'recipe',
          recipes.map(({ name }) => ({ id: name, name })),
          recipe.name,
        )}{/if}
      {#if !platform}
        {@render picker(
          'Application',
          'application',
          applications,
          application?.id,
          Boolean(declared.required?.includes('application')),
        )}
      {/if}
      {@render picker('Group', 'group', groups.value ?? [], group?.id)}
    </div>
    {#if notOffered}
      <p class="notice" role="status">
        The environment {environment?.name} has no recipe for this type, so the resource would not be provisioned.
        {offered ? `It is offered in ${offeredIn(offered)}.` : 'No other environment has one either.'}
      </p>
    {/if}
    <FieldInput field={fields} {checked} />
    {#if read.error}
      <Failure error={read.error} retry={read.reload} />
    {:else if parameters?.root.properties?.length}
      <ParameterFields {parameters} {checked} />
    {/if}
    {#if leftOut.length}
      <p class="notice">This recipe does not take {leftOut.join(', ')}, so the request leaves that out.</p>
    {/if}
    {#if verdict.error}<Failure error={verdict.error} retry={verdict.reload} />{/if}
    <Action
      label="Create"
      question="Create {draft.name}?"
      id="{collection}/new"
      verb="write"
      {unavailable}
      {ready}
      run={create}
    >
      <p>
        This creates a resource of the type {type.name} in the group {group?.name}.
        {#if recipe}The recipe {recipe.name} of the environment {environment?.name} provisions it.{/if}
      </p>
    </Action>
    <div role="status">
      {#if created}
        {const { id, operation } = $derived(created)}
        {#snippet success()}Created {nameOf(id)}. <a href={href({ node: id })}>Show it in the graph</a>{/snippet}
        {#if operation}{#key operation}<OperationProgress {operation} {success} />{/key}{:else}{@render success()}{/if}
      {/if}
    </div>
  </form>
  {#if !platform}<Manifest
      request={shown}
      fields={[...allFields, ...fields.entries]}
      {problems}
      checked={answered}
    />{/if}
</div>

<style>
  .columns,
  .pickers {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 440px), 1fr));
    gap: 16px;
    align-items: start;
  }
  .pickers {
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 200px), 1fr));
    gap: 12px;
  }
</style>

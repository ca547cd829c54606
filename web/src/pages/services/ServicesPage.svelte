<script lang="ts">
  import { address } from '../../shell/address.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import Projects from './Projects.svelte';
  import ServiceDetails from './ServiceDetails.svelte';

  /** The id is PROJECT or PROJECT/SERVICE. */
  const id = $derived(address.get('id'));
  const [project = '', service] = $derived(id.split('/'));
</script>

{#key id}
  {#if service}
    <Frame title="Services" item={service}><ServiceDetails {project} name={service} /></Frame>
  {:else if project}
    <Frame title="Services" item="Project {project}"><Projects only={project} /></Frame>
  {:else}
    <Frame title="Services" about="The programs that the platform runs for projects, with their cloud resources.">
      <Projects />
    </Frame>
  {/if}
{/key}

<!-- @component Chooses between the system's theme, light and dark, and remembers the choice. -->
<script lang="ts">
  const THEME = 'radial.theme';
  let theme = $state(localStorage.getItem(THEME) ?? 'system');

  $effect.pre(() => {
    document.documentElement.dataset.theme = theme;
    localStorage.setItem(THEME, theme);
  });
</script>

<select aria-label="Theme" bind:value={theme}>
  <option value="system">System</option>
  <option value="light">Light</option>
  <option value="dark">Dark</option>
</select>

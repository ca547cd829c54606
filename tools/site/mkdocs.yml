site_name: Radial
site_url: !ENV SITE_URL
docs_dir: ../../docs
site_dir: ../../dist/site
# A page has the same path as its source, which is the path that messages print.
use_directory_urls: false
hooks: [hooks.py]

extra:
  # With repo_url, the theme would call GitHub's API from every page.
  source_url: !ENV [SOURCE_URL, "https://github.com/radial-project/radial/blob/main"]

theme:
  name: material
  font: false # The theme's fonts would come from Google.
  features: [navigation.tabs, navigation.sections, navigation.footer]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}

plugins:
  - search:
      separator: '[\s\-,:;!?=\[\]()"`/]+|\.(?!\d)'

markdown_extensions:
  - admonition
  - sane_lists
  - toc:
      permalink: true
      # These anchors are the same as GitHub's.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

validation:
  anchors: warn
  unrecognized_links: warn
  omitted_files: ignore

# The site of the manual: `make docs`. Its pages are the files in docs/, as they read in the repository.
site_name: Sluice
site_dir: dist/site
site_url: !ENV [DOCS_SITE_URL, null]
repo_url: !ENV [DOCS_REPO_URL, null]
strict: true
hooks: [.make/site_hooks.py]
extra_css: [site.css]

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # readers' browsers fetch no fonts from another host
  features: [navigation.sections, navigation.footer, navigation.top, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: blue grey}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: blue grey}

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # The anchors that GitHub makes, so that a link works in both places.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

not_in_nav: /internals/adr/0*.md

nav:
  - Start:
      - Overview: README.md
      - install.md
      - tutorial.md
  - Guides:
      - guides/from-spark.md
      - guides/convert.md
      - guides/layouts.md
      - guides/append-and-replace.md
      - guides/delete-and-upsert.md
      - guides/landing-zones.md
      - guides/compact-and-keep.md
      - guides/tables.md
      - guides/queries.md
      - guides/python.md
  - Operate:
      - operate/stores-and-catalogs.md
      - operate/clusters.md
      - operate/kubernetes.md
      - operate/monitoring.md
      - operate/upgrades.md
      - operate/troubleshooting.md
      - CHANGELOG.md
  - Reference:
      - reference/guarantees.md
      - reference/inputs.md
      - reference/columns.md
      - reference/jobs.md
      - reference/receipt.md
      - benchmarks.md
      - Commands: reference/commands.md
      - Codes of notes: reference/notes.md
      - Metrics: reference/metrics.md
      - Parquet types: reference/types.md
      - Arrow types: reference/arrow-types.md
      - Table settings: reference/table-settings.md
  - Internals:
      - internals/architecture.md
      - internals/avoiding-executors.md
      - internals/details-jobs.md
      - internals/details-changes.md
      - internals/details-columns.md
      - internals/details-operations.md
      - internals/formats.md
      - internals/packages.md
      - internals/contributing.md
      - Decisions: internals/adr/README.md

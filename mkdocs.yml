# The manual as a site; build it with dev/site. The hooks add the repository's pages.
site_name: Holdfast
site_description: Distributed locks that stay correct when a process pauses, crashes or loses the network
docs_dir: dev/manual/static
site_dir: target/site
strict: true
hooks:
  - dev/manual/hooks.py

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  custom_dir: dev/manual/overrides
  font: false # the theme would load its fonts from another host
  icon:
    logo: material/lock-outline
  palette:
    primary: blue grey
  features:
    - content.code.copy
    - navigation.tabs
extra_css:
  - manual.css

plugins:
  - search:
      # The theme matches each word of a query as a prefix, which bypasses its stemmer and its stop
      # words: "a" would match "advice". So the separator drops them from pages and queries alike.
      # Its parts match punctuation, the words of a question, and the endings of words. The others
      # keep words such as "lock4j", "Redisson" and "LockClient" from outranking "lock" and "Redis".
      separator: "[\\s\\-,:;!?=\\[\\]()\"/@#*]+|\\.(?!\\d)|&[lg]t;\
        |\\b(?:[Aa](?:n|nd|re|s|t)?|[Bb][ey]|[Cc]an|[Dd]o(?:es)?|[Ff](?:or|rom)|[Hh]ow|[Ii][fnst]?\
        |[Mm]y|[Oo][fnr]|[Tt](?:he|o)|[Ww](?:hat|hen|hich|ho|hy|ith))\\b\
        |(?<=\\w{3})(?:ing|e[ds]?|(?<![is])s)\\b|(?<=ock)(?=4j)|(?<=edis)(?=son)\
        |\\b(?:[Ll]ock|[Hh]oldfast)(?=\\w{4})"
      pipeline: [trimmer]
      fields:
        # With the default of 1,000, one word in a heading outranks a section that has all the words.
        title:
          boost: 8

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tasklist
  - sane_lists
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

# Decision records and linked sources are reached through links.
not_in_nav: |
  /docs/decisions/
  /sources/

nav:
  - Start:
      - Overview: README.md
      - Spring: docs/spring.md
      - Plain Java: docs/getting-started.md
      - Kotlin: docs/kotlin.md
      - docs/installation.md
      - docs/lost-updates.md
      - docs/concepts.md
      - docs/failure-demos.md
      - Comparison: docs/comparison.md
      - Migrating: docs/migrating.md
      - All pages: docs/README.md
  - Use:
      - docs/recipes.md
      - Fencing in Spring: docs/spring-fencing.md
      - docs/guards.md
      - Nightly jobs: docs/nightly-jobs.md
      - docs/testing-an-application.md
      - docs/round-trips.md
      - Primitives:
          - docs/primitives/lock.md
          - docs/primitives/read-write-lock.md
          - docs/primitives/multi-lock.md
          - docs/primitives/semaphore.md
          - docs/primitives/latch.md
          - docs/primitives/election.md
          - docs/primitives/partitions.md
      - Examples:
          - Overview: examples/README.md
          - Coupons: examples/coupons/README.md
          - Outbox: examples/outbox/README.md
          - Quarkus: examples/quarkus/README.md
  - Stores:
      - docs/stores/choosing-a-store.md
      - docs/production.md
      - Redis:
          - docs/stores/redis.md
          - docs/stores/redis-sentinel-and-cluster.md
          - docs/stores/redis-crashes.md
          - docs/stores/managed-redis.md
          - docs/stores/redlock.md
      - docs/stores/sql.md
      - docs/stores/etcd.md
      - docs/stores/etcd-shared-locks.md
      - docs/stores/zookeeper.md
  - Operate:
      - docs/operating/troubleshooting.md
      - docs/operating/metrics.md
      - docs/operating/checking-a-store.md
      - docs/operating/session-ttl.md
      - docs/operating/pruning.md
      - docs/operating/shutdown.md
      - docs/operating/maintenance.md
      - docs/operating/moving-and-restoring.md
      - docs/upgrading.md
      - CHANGELOG.md
      - SECURITY.md
  - Reference:
      - Spring:
          - '@Locked': docs/reference/locked.md
          - Template and getLock: docs/reference/template.md
          - Properties: docs/reference/spring-properties.md
          - docs/reference/transactions.md
          - docs/reference/jpa.md
          - docs/reference/strict-mode.md
          - Warnings: docs/reference/spring-warnings.md
          - Retries and other advice: docs/reference/spring-advice.md
      - Fencing:
          - Setups and limits: docs/reference/fencing.md
          - Pools and wrappers: docs/reference/pools.md
          - Replicas: docs/reference/replicas.md
      - docs/reference/configuration.md
      - docs/reference/cli.md
      - docs/reference/errors.md
      - docs/guarantees.md
      - docs/reference/limits.md
      - docs/reference/rare-cases.md
      - docs/compatibility.md
      - docs/performance.md
  - Javadoc: javadoc/index.html
  - Internals:
      - CONTRIBUTING.md
      - docs/internals/README.md
      - docs/internals/concurrency.md
      - docs/internals/fencing.md
      - docs/internals/testing.md
      - testing/verification/cases.md
      - docs/internals/writing-a-store.md
      - Protocols:
          - docs/protocol/redis.md
          - docs/protocol/redisson.md
          - docs/protocol/redlock.md
          - docs/protocol/sql.md
          - docs/protocol/etcd.md
          - docs/protocol/zookeeper.md
          - docs/protocol/partitions.md
      - docs/decisions/README.md

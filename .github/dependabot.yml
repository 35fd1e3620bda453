version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']

  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    # These name exact old versions, or those of published measurements.
    exclude-paths:
      - testing/spring/lines/**
      - testing/benchmarks/**
    groups:
      patches:
        update-types: [patch]
    ignore:
      - dependency-name: 'dev.holdfast:*'
      - dependency-name: '*'
        update-types: ['version-update:semver-major']
      # The lowest supported versions (docs/compatibility.md), or those that tests compare with.
      - dependency-name: 'org.jetbrains.kotlin*'
      - dependency-name: 'net.javacrumbs.shedlock:*'
      - dependency-name: 'org.redisson:*'
      # See decision 0001.
      - dependency-name: 'net.jqwik:*'
      # Only patches: these stay on the lines of the supported Spring Boot versions.
      - dependency-name: 'org.springframework*'
        update-types: ['version-update:semver-minor']
      - dependency-name: 'io.lettuce:*'
        update-types: ['version-update:semver-minor']
      - dependency-name: 'io.netty:*'
        update-types: ['version-update:semver-minor']
      - dependency-name: 'io.projectreactor:*'
        update-types: ['version-update:semver-minor']
      - dependency-name: 'io.micrometer:*'
        update-types: ['version-update:semver-minor']
      - dependency-name: 'jakarta.*'
        update-types: ['version-update:semver-minor']
      # Only patches: the example stays on an LTS line.
      - dependency-name: 'io.quarkus*'
        update-types: ['version-update:semver-minor']

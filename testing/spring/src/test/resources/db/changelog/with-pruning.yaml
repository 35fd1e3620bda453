databaseChangeLog:
  - include:
      file: dev/holdfast/guard/liquibase/changelog.yaml
  - include:
      file: dev/holdfast/guard/pruning/liquibase/changelog.yaml

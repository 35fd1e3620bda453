databaseChangeLog:
  - include:
      file: dev/holdfast/guard/liquibase/changelog.yaml

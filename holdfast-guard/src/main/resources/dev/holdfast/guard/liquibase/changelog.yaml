# Liquibase stores checksums of the SQL files: add a change set instead of editing them.
databaseChangeLog:
  - changeSet:
      id: guard-table-postgresql
      author: holdfast
      dbms: postgresql
      changes:
        - sqlFile:
            path: dev/holdfast/guard/jdbc/guard-table-postgresql.sql
      rollback: DROP TABLE holdfast_guard
  - changeSet:
      id: guard-table-mysql
      author: holdfast
      dbms: mysql,mariadb
      changes:
        - sqlFile:
            path: dev/holdfast/guard/jdbc/guard-table-mysql.sql
      rollback: DROP TABLE holdfast_guard
  - changeSet:
      id: guard-table-h2
      author: holdfast
      dbms: h2
      changes:
        - sqlFile:
            path: dev/holdfast/guard/jdbc/guard-table-h2.sql
      rollback: DROP TABLE holdfast_guard

# Liquibase stores checksums of the SQL files: add a change set instead of editing them.
databaseChangeLog:
  - changeSet:
      id: store-tables-postgresql
      author: holdfast
      dbms: postgresql
      changes:
        - sqlFile:
            path: dev/holdfast/jdbc/schema/postgresql.sql
      rollback: DROP TABLE holdfast_resource, holdfast_session
  - changeSet:
      id: store-tables-mysql
      author: holdfast
      dbms: mysql,mariadb
      changes:
        - sqlFile:
            path: dev/holdfast/jdbc/schema/mysql.sql
      rollback: DROP TABLE holdfast_resource, holdfast_session

# shellcheck shell=sh
# Servers and tools that Debian 12 lacks, for tests. Source it after ensure.sh.
#
#   ensure_valkey   exports HOLDFAST_TEST_VALKEY, the path of valkey-server
#   ensure_redis8   exports HOLDFAST_TEST_REDIS8, the path of a redis-server of version 8
#   ensure_mysql    exports HOLDFAST_TEST_MYSQL, the path of a mysqld of MySQL 8.4
#   ensure_postgres exports HOLDFAST_TEST_POSTGRES, the path of a postgres of version 18
#   ensure_newest_etcd exports HOLDFAST_TEST_ETCD, the path of the etcd of Debian unstable
#   ensure_actionlint exports HOLDFAST_TEST_ACTIONLINT, the path of actionlint
#   ensure_mkdocs   exports HOLDFAST_TEST_MKDOCS, the path of a mkdocs with the Material theme
#   ensure_site_checks exports the paths HOLDFAST_TEST_RUFF, HOLDFAST_TEST_MYPY and HOLDFAST_TEST_DENO
#
# A variable that is already set is kept. Otherwise the server is installed once into the user's
# cache folder, from conda-forge unless noted. On failure, each prints the reason and returns 1.

ensure_valkey() {
  HOLDFAST_TEST_VALKEY=$(_conda_program valkey-server 9.1.0 "${HOLDFAST_TEST_VALKEY:-}") &&
    export HOLDFAST_TEST_VALKEY
}

ensure_redis8() {
  HOLDFAST_TEST_REDIS8=$(_conda_program redis-server 8.8.0 "${HOLDFAST_TEST_REDIS8:-}") &&
    export HOLDFAST_TEST_REDIS8
}

ensure_mysql() {
  HOLDFAST_TEST_MYSQL=$(_conda_program mysql-server 8.4.2 "${HOLDFAST_TEST_MYSQL:-}" mysqld) &&
    HOLDFAST_TEST_MYSQL_CLIENT=$(
      _conda_program mysql-client 8.4.2 "${HOLDFAST_TEST_MYSQL_CLIENT:-}" mysql
    ) && export HOLDFAST_TEST_MYSQL HOLDFAST_TEST_MYSQL_CLIENT
}

# PostgreSQL refuses to run as root, so tests run it as another user.
ensure_postgres() {
  HOLDFAST_TEST_POSTGRES=$(
    _conda_program postgresql 18.6 "${HOLDFAST_TEST_POSTGRES:-}" postgres "$(_shared_cache)"
  ) && export HOLDFAST_TEST_POSTGRES
}

# conda-forge has only etcd 3.4. The version can't be pinned, because Debian keeps only the latest.
ensure_newest_etcd() {
  if [ -z "${HOLDFAST_TEST_ETCD:-}" ]; then
    _prefix=$(_user_cache)/holdfast/test-servers/etcd-unstable
    HOLDFAST_TEST_ETCD=$_prefix/usr/bin/etcd
    if ! "$HOLDFAST_TEST_ETCD" --version >/dev/null 2>&1; then
      say "unpacking the etcd of Debian unstable into $_prefix"
      _unpack_unstable "$_prefix" etcd-client etcd-server >&2 || rm -rf "$_prefix"
    fi
  fi
  if ! "$HOLDFAST_TEST_ETCD" --version >/dev/null; then
    say "could not run $HOLDFAST_TEST_ETCD; set HOLDFAST_TEST_ETCD to the path of an etcd."
    return 1
  fi
  export HOLDFAST_TEST_ETCD
}

# Unpacks packages from the system's Debian mirror, and leaves the system's own packages and lists
# alone. $1: the target folder; the rest: the packages.
_unpack_unstable() (
  _target=$1
  shift
  # shellcheck disable=SC2016 # apt expands it.
  _mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
  if [ -z "$_mirror" ]; then
    say "apt knows no Debian mirror; on Debian, run 'apt-get update' first."
    exit 1
  fi
  _work=$(mktemp -d) || exit 1
  trap 'rm -rf "$_work"' EXIT
  # For root, apt downloads as a user of its own.
  [ "$(id -u)" -ne 0 ] || chown _apt "$_work"
  cd "$_work" && mkdir -p lists/partial "$_target" || exit 1
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $_mirror sid main" >sid.list
  cat >apt.conf <<END
Dir::Etc::sourcelist "$_work/sid.list";
Dir::Etc::sourceparts "-";
Dir::State::lists "$_work/lists";
Dir::Cache "$_work";
END
  apt-get -qq -c apt.conf update && apt-get -qq -c apt.conf download "$@" || exit 1
  for _package in ./*.deb; do
    dpkg-deb -x "$_package" "$_target" || exit 1
  done
)

ensure_actionlint() {
  HOLDFAST_TEST_ACTIONLINT=$(_conda_program actionlint 1.7.12 "${HOLDFAST_TEST_ACTIONLINT:-}") &&
    export HOLDFAST_TEST_ACTIONLINT
}

ensure_mkdocs() {
  HOLDFAST_TEST_MKDOCS=$(_conda_program mkdocs-material 9.7.6 "${HOLDFAST_TEST_MKDOCS:-}" mkdocs) &&
    export HOLDFAST_TEST_MKDOCS
}

ensure_site_checks() {
  HOLDFAST_TEST_RUFF=$(_conda_program ruff 0.16.9 "${HOLDFAST_TEST_RUFF:-}") &&
    HOLDFAST_TEST_MYPY=$(_conda_program mypy 2.3.0 "${HOLDFAST_TEST_MYPY:-}") &&
    HOLDFAST_TEST_DENO=$(_conda_program deno 2.8.0 "${HOLDFAST_TEST_DENO:-}") &&
    export HOLDFAST_TEST_RUFF HOLDFAST_TEST_MYPY HOLDFAST_TEST_DENO
}

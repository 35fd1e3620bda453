# shellcheck shell=sh
# Servers and tools that Debian 12 lacks, for tests. Source it after ensure.sh.
#
#   ensure_valkey   exports HOLDFAST_TEST_VALKEY, the path of valkey-server
#   ensure_redis8   exports HOLDFAST_TEST_REDIS8, the path of a redis-server of version 8
#   ensure_redis626 exports HOLDFAST_TEST_REDIS626, the path of a redis-server of version 6.2.6
#   ensure_mysql    exports HOLDFAST_TEST_MYSQL, the path of a mysqld of MySQL 8.4
#   ensure_postgres exports HOLDFAST_TEST_POSTGRES, the path of a postgres of version 18
#   ensure_newest_etcd exports HOLDFAST_TEST_ETCD, the path of the etcd of Debian unstable
#   ensure_jdk25    exports HOLDFAST_TEST_JDK25, the home of a JDK 25; an installed one is preferred
#   ensure_actionlint exports HOLDFAST_TEST_ACTIONLINT, the path of actionlint
#   ensure_mkdocs   exports HOLDFAST_TEST_MKDOCS, the path of a mkdocs with the Material theme
#   ensure_site_checks exports the paths HOLDFAST_TEST_RUFF, HOLDFAST_TEST_MYPY and HOLDFAST_TEST_DENO
#
# A variable that is already set is kept. Otherwise the server is installed once into the user's
# cache folder, from conda-forge unless noted. On failure, each prints the reason and returns 1.

ensure_valkey() {
  HOLDFAST_TEST_VALKEY=$(_conda_server valkey-server 9.1.0 "${HOLDFAST_TEST_VALKEY:-}") &&
    export HOLDFAST_TEST_VALKEY
}

ensure_redis8() {
  HOLDFAST_TEST_REDIS8=$(_conda_server redis-server 8.8.0 "${HOLDFAST_TEST_REDIS8:-}") &&
    export HOLDFAST_TEST_REDIS8
}

ensure_redis626() {
  HOLDFAST_TEST_REDIS626=$(_conda_server redis-server 6.2.6 "${HOLDFAST_TEST_REDIS626:-}") &&
    export HOLDFAST_TEST_REDIS626
}

ensure_mysql() {
  HOLDFAST_TEST_MYSQL=$(_conda_server mysql-server 8.4.2 "${HOLDFAST_TEST_MYSQL:-}" mysqld) &&
    HOLDFAST_TEST_MYSQL_CLIENT=$(
      _conda_server mysql-client 8.4.2 "${HOLDFAST_TEST_MYSQL_CLIENT:-}" mysql
    ) && export HOLDFAST_TEST_MYSQL HOLDFAST_TEST_MYSQL_CLIENT
}

# PostgreSQL refuses to run as root, and the user that tests choose instead cannot read root's home.
ensure_postgres() {
  _cache=
  [ "$(id -u)" -ne 0 ] || _cache=/var/cache
  HOLDFAST_TEST_POSTGRES=$(
    _conda_server postgresql 18.6 "${HOLDFAST_TEST_POSTGRES:-}" postgres "$_cache"
  ) && export HOLDFAST_TEST_POSTGRES
}

# conda-forge has only etcd 3.4. The version can't be pinned, because Debian keeps only the latest.
ensure_newest_etcd() {
  if [ -z "${HOLDFAST_TEST_ETCD:-}" ]; then
    _prefix=${XDG_CACHE_HOME:-$HOME/.cache}/holdfast/test-servers/etcd-unstable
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
  HOLDFAST_TEST_ACTIONLINT=$(_conda_server actionlint 1.7.12 "${HOLDFAST_TEST_ACTIONLINT:-}") &&
    export HOLDFAST_TEST_ACTIONLINT
}

ensure_mkdocs() {
  HOLDFAST_TEST_MKDOCS=$(_conda_server mkdocs-material 9.7.6 "${HOLDFAST_TEST_MKDOCS:-}" mkdocs) &&
    export HOLDFAST_TEST_MKDOCS
}

ensure_site_checks() {
  HOLDFAST_TEST_RUFF=$(_conda_server ruff 0.16.9 "${HOLDFAST_TEST_RUFF:-}") &&
    HOLDFAST_TEST_MYPY=$(_conda_server mypy 2.3.0 "${HOLDFAST_TEST_MYPY:-}") &&
    HOLDFAST_TEST_DENO=$(_conda_server deno 2.8.0 "${HOLDFAST_TEST_DENO:-}") &&
    export HOLDFAST_TEST_RUFF HOLDFAST_TEST_MYPY HOLDFAST_TEST_DENO
}

ensure_jdk25() {
  for _home in "${JAVA_HOME:-}" /usr/lib/jvm/*; do
    if [ -z "${HOLDFAST_TEST_JDK25:-}" ] && _is_jdk25 "$_home"; then
      HOLDFAST_TEST_JDK25=$_home
    fi
  done
  if [ -z "${HOLDFAST_TEST_JDK25:-}" ]; then
    _java=$(_conda_server openjdk 25.0.2 '' java) || return 1
    HOLDFAST_TEST_JDK25=${_java%/bin/java}
  fi
  if ! _is_jdk25 "$HOLDFAST_TEST_JDK25"; then
    say "$HOLDFAST_TEST_JDK25 is not the home of a JDK 25."
    return 1
  fi
  export HOLDFAST_TEST_JDK25
}

_is_jdk25() {
  [ -x "$1/bin/java" ] && grep -qs '^JAVA_VERSION="25[."]' "$1/release"
}

# Prints the absolute path of a server program.
# $1: the package; $2: its version; $3: a path to use instead; $4: the program's name, if not $1;
# $5: the cache folder, if not the user's.
_conda_server() {
  _prefix=${5:-${XDG_CACHE_HOME:-$HOME/.cache}}/holdfast/test-servers/$1-$2
  _program=${3:-$_prefix/bin/${4:-$1}}
  if [ -z "$3" ] && ! "$_program" --version >/dev/null 2>&1; then
    if ! command -v micromamba >/dev/null 2>&1; then
      say "installing $1 $2 needs micromamba, which is not in PATH."
      return 1
    fi
    say "installing $1 $2 from conda-forge into $_prefix"
    # An interrupted installation leaves a folder that micromamba rejects.
    rm -rf "$_prefix"
    if ! micromamba create -q -y -p "$_prefix" --override-channels -c conda-forge "$1=$2" >&2; then
      say "could not install $1 $2; the lines above say why."
      return 1
    fi
  fi
  if ! [ -f "$_program" ] || ! [ -x "$_program" ]; then
    say "$_program is not the path of an executable file."
    return 1
  fi
  readlink -f "$_program"
}

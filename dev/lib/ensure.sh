# shellcheck shell=sh
# What our commands need on a machine: a JDK, Maven, servers. To be sourced, by sh or bash.
#
#   ensure_jdk      exports JAVA_HOME of a JDK 25 or newer, and puts its bin first in PATH
#   ensure_maven    makes sure that the `mvn` in PATH is 3.10 or newer
#   ensure_redis    makes sure that `redis-server` is there, 6.2 or newer
#   ensure_databases  makes sure that PostgreSQL's and MariaDB's servers are there
#   ensure_pgbouncer  makes sure that `pgbouncer` is there
#   ensure_pgpool   makes sure that `pgpool` is there
#   ensure_twemproxy  makes sure that `nutcracker`, which is twemproxy, is there
#   ensure_faketime makes sure that there is libfaketime, by which tests step clocks of servers
#   ensure_etcd     makes sure that `etcd` and `etcdctl` are there, 3.4 or newer
#   ensure_promtool  makes sure that Prometheus' `promtool` is there
#   ensure_shellcheck  makes sure that `shellcheck` is there
#   ensure_luacheck  makes sure that `luacheck` is there
#   ensure_npm      makes sure that `node`, 26 or newer, and `npm` are in PATH
#   ensure_publishing_tools  makes sure that `gpg` and `curl` are there
#   ensure_all      several of the above with one installation: ensure_all jdk maven redis
#   use_utf8        makes this process and its children speak UTF-8
#   say, fail       a line on standard error; fail also exits, with status 1
#
# Whatever is there already is used. What is missing is installed with apt-get, and only then is
# root needed: sudo is used when there is one. What apt lacks goes into a cache folder: the JDK and
# Node.js from conda-forge, with micromamba, and Maven from Maven's own repository. All output goes
# to standard error.

_conda_jdk=25.0.2
_conda_node=26.10.0
_maven=3.10.3
_maven_sha256=b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1

say() {
  printf 'holdfast: %s\n' "$*" >&2
}

fail() {
  say "$@"
  exit 1
}

use_utf8() {
  export LC_ALL=C.UTF-8 LANG=C.UTF-8
}

_user_cache() {
  printf '%s\n' "${XDG_CACHE_HOME:-$HOME/.cache}"
}

# For programs that tests also run as another user, who cannot read root's home.
_shared_cache() {
  if [ "$(id -u)" -eq 0 ]; then echo /var/cache; else _user_cache; fi
}

_put_first_in_path() {
  case ":$PATH:" in
    ":$1:"*) ;;
    *) export PATH="$1:$PATH" ;;
  esac
}

# Prints the folder above the bin that holds the program $1, following links.
_home_of() {
  _path=$(command -v "$1") && _path=$(readlink -f "$_path") && printf '%s\n' "${_path%/bin/*}"
}

_is_usable_jdk() {
  [ -x "$1/bin/javac" ] && [ -x "$1/bin/java" ] &&
    grep -qsE '^JAVA_VERSION="(2[5-9]|[3-9][0-9])' "$1/release"
}

# Prints the home of the JDK to use: JAVA_HOME, then the one in PATH, then one in the usual folder,
# then the one from conda-forge.
_find_jdk() {
  _cached=$(_conda_prefix openjdk "$_conda_jdk" "$(_shared_cache)")
  _conda_has "$_cached" openjdk || _cached=
  for _home in "${JAVA_HOME:-}" "$(_home_of javac)" /usr/lib/jvm/* "${_cached:+$_cached/lib/jvm}"; do
    if [ -n "$_home" ] && _is_usable_jdk "$_home"; then
      printf '%s\n' "$_home"
      return 0
    fi
  done
  return 1
}

ensure_jdk() {
  if ! _jdk=$(_find_jdk); then
    if _apt_can_install openjdk-25-jdk-headless; then
      _install "a JDK" "a JDK 25 or newer" openjdk-25-jdk-headless
    elif _java=$(_conda_program openjdk "$_conda_jdk" '' java "$(_shared_cache)"); then
      # Trust what Debian's own Java trusts, such as a company's mirror. Java ignores a dead link.
      ln -s -f /etc/ssl/certs/java/cacerts "${_java%/bin/java}/lib/security/jssecacerts"
    fi
    _jdk=$(_find_jdk) || fail "no JDK 25 or newer was found, and none could be installed." \
      "Install one and set JAVA_HOME to it, or put micromamba in PATH."
  fi
  export JAVA_HOME="$_jdk"
  _put_first_in_path "$JAVA_HOME/bin"
}

# The name of a jar tells the version; `mvn --version` would start a JVM.
_is_usable_maven() {
  for _jar in "$1"/lib/maven-core-3.[1-9][0-9].*.jar "$1"/lib/maven-core-[4-9].*.jar; do
    [ ! -e "$_jar" ] || return 0
  done
  return 1
}

ensure_maven() {
  ! _is_usable_maven "$(_home_of mvn)" || return 0
  _maven_home=$(_user_cache)/holdfast/apache-maven-$_maven
  if ! _is_usable_maven "$_maven_home"; then
    command -v mvn >/dev/null 2>&1 || _install Maven "Maven 3.10 or newer" maven
    _fetch_maven "$_maven_home" >&2 ||
      fail "could not install Maven $_maven; the lines above say why." \
        "Put Maven 3.10 or newer first in PATH."
  fi
  _put_first_in_path "$_maven_home/bin"
}

# Neither Debian nor conda-forge has this version, so an older mvn fetches it, with the user's
# mirrors and proxies. The folder $1 appears only when it is complete.
_fetch_maven() (
  say "installing Maven $_maven into $1"
  mkdir -p "${1%/*}" && _work=$(mktemp -d "$1.XXXXXX") || exit 1
  trap 'rm -rf "$_work"' EXIT
  trap 'exit 130' HUP INT TERM
  cd "$_work" || exit 1
  # MAVEN_BASEDIR keeps the .mvn of a folder above from being read.
  MAVEN_BASEDIR=$PWD mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
    "-Dartifact=org.apache.maven:apache-maven:$_maven:tar.gz:bin" -DoutputDirectory=. \
    </dev/null >log 2>&1 || { cat log && exit 1; }
  _archive=apache-maven-$_maven-bin.tar.gz
  [ "$(sha256sum <"$_archive")" = "$_maven_sha256  -" ] ||
    fail "$_archive has the wrong SHA-256." \
      "Delete org/apache/maven/apache-maven in the local Maven repository, and try again."
  TAR_OPTIONS='' tar -x -z --no-same-owner -f "$_archive" || exit 1
  # Another run may have been faster.
  _is_usable_maven "$1" || { rm -rf "$1" && mv -T "apache-maven-$_maven" "$1"; }
)

# Is the redis-server in PATH 6.2 or newer?
_is_usable_redis() {
  _version=$(redis-server --version 2>/dev/null | sed -n 's/.* v=\([0-9]*\.[0-9]*\).*/\1/p')
  _major=${_version%.*}
  _minor=${_version#*.}
  [ -n "$_version" ] &&
    { [ "$_major" -gt 6 ] || { [ "$_major" -eq 6 ] && [ "$_minor" -ge 2 ]; }; }
}

ensure_redis() {
  if ! command -v redis-server >/dev/null 2>&1; then
    _install "a Redis server" "redis-server 6.2 or newer" redis-server
  fi
  _is_usable_redis || fail "redis-server 6.2 or newer is needed, this is: $(redis-server --version)"
}

# The programs only: tests start servers of their own. Debian keeps PostgreSQL's out of the path.
ensure_databases() {
  if ! command -v postgres >/dev/null 2>&1 &&
    ! ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1; then
    _install "a PostgreSQL server" "a PostgreSQL server" postgresql
  fi
  if ! command -v mariadbd >/dev/null 2>&1 && ! [ -x /usr/sbin/mariadbd ]; then
    _install "a MariaDB server" "a MariaDB server" mariadb-server-core mariadb-server
  fi
  # mariadb-install-db runs this program, which Debian packages with the client.
  command -v my_print_defaults >/dev/null 2>&1 ||
    _install "MariaDB's tools" "MariaDB's my_print_defaults" mariadb-client-core mariadb-client
  command -v mariadb-dump >/dev/null 2>&1 ||
    _install "MariaDB's dump tool" "mariadb-dump" mariadb-client
}

ensure_pgbouncer() {
  command -v pgbouncer >/dev/null 2>&1 || [ -x /usr/sbin/pgbouncer ] ||
    _install PgBouncer PgBouncer pgbouncer
}

ensure_pgpool() {
  command -v pgpool >/dev/null 2>&1 || [ -x /usr/sbin/pgpool ] ||
    _install Pgpool-II Pgpool-II pgpool2
}

ensure_twemproxy() {
  command -v nutcracker >/dev/null 2>&1 || [ -x /usr/sbin/nutcracker ] ||
    _install twemproxy twemproxy nutcracker
}

# Where it can't be installed, the tests that need it say so and are skipped.
ensure_faketime() {
  ls /usr/lib/*/faketime/libfaketimeMT.so.1 >/dev/null 2>&1 ||
    ! command -v apt-get >/dev/null 2>&1 ||
    _install libfaketime libfaketime libfaketime
}

ensure_etcd() {
  command -v etcd >/dev/null 2>&1 || _install "an etcd" "etcd 3.4 or newer" etcd-server etcd
  command -v etcdctl >/dev/null 2>&1 || _install etcdctl "etcdctl 3.4 or newer" etcd-client etcd
  command -v etcd >/dev/null 2>&1 || fail "an etcd was installed but is not in PATH."
}

ensure_promtool() {
  command -v promtool >/dev/null 2>&1 || _install promtool "promtool of Prometheus" prometheus
}

ensure_shellcheck() {
  command -v shellcheck >/dev/null 2>&1 || _install shellcheck shellcheck shellcheck
}

ensure_luacheck() {
  command -v luacheck >/dev/null 2>&1 || _install luacheck luacheck lua-check
}

ensure_npm() {
  if command -v npm >/dev/null 2>&1 &&
    node --version 2>/dev/null | grep -qE '^v(2[6-9]|[3-9][0-9])'; then
    return 0
  fi
  _node=$(_conda_program nodejs "$_conda_node" '' node) ||
    fail "Node.js 26 or newer is needed, with npm. Put it or micromamba in PATH."
  # Its own bin would also hide the system's openssl.
  _links=${_node%/bin/node}/node-only
  [ -e "$_links/npm" ] || { mkdir -p "$_links" && ln -s -f ../bin/node ../bin/npm "$_links"; }
  _put_first_in_path "$_links"
}

ensure_publishing_tools() {
  command -v gpg >/dev/null 2>&1 || _install GnuPG GnuPG gnupg
  command -v curl >/dev/null 2>&1 || _install curl curl curl
}

ensure_all() {
  # First, or apt would install an older Java for Maven.
  case " $* " in *" jdk "*) ensure_jdk ;; esac
  # A dry run in a subshell lists what apt must install.
  _missing=$(
    _install() { _request "$@"; }
    _fetch_maven() { :; }
    ensure_npm() { :; }
    fail() { :; }
    for _each; do ("ensure_$_each") 2>/dev/null || :; done
  )
  [ -z "$_missing" ] || _install_requests "$_missing"
  for _each; do "ensure_$_each"; done
}

_can_be_root() {
  # Without a terminal nobody can type a password: fail instead of waiting for one.
  [ "$(id -u)" -eq 0 ] || sudo -n true 2>/dev/null ||
    { [ -t 0 ] && command -v sudo >/dev/null 2>&1 && sudo -v; }
}

# Ends with a message when there is no way to become root to install $1.
_need_root() {
  ! _can_be_root || return 0
  command -v sudo >/dev/null 2>&1 ||
    fail "installing $1 needs root, and there is no sudo." \
      "Install $1 yourself, or run this once as root."
  fail "installing $1 needs root, and sudo did not give it." \
    "Install $1 yourself, or run this once as root."
}

_as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

# Installs the first of the packages that this system knows.
# $1: what it is, $2: the same with the version, for messages; the rest: package names.
_install() {
  _install_requests "$(_request "$@")"
}

# Prints the arguments of _install as one line: name|wanted|packages.
_request() {
  printf '%s|%s|' "$1" "$2"
  shift 2
  printf '%s\n' "$*"
}

# $1: lines of _request.
_install_requests() {
  _name=$(printf '%s\n' "$1" | cut -d '|' -f 1 | paste -s -d , - | sed 's/,/, /g')
  _wanted=$(printf '%s\n' "$1" | cut -d '|' -f 2 | paste -s -d , - | sed 's/,/, /g')
  command -v apt-get >/dev/null 2>&1 ||
    fail "install what is missing: $_wanted. On Debian and Ubuntu this is done for you."
  if [ "$(id -u)" -eq 0 ]; then
    say "installing what is missing: $_name."
  else
    say "installing what is missing, which needs root (sudo): $_name."
  fi
  _need_root "$_name"
  _update_apt
  _packages=
  while IFS='|' read -r _name _wanted _choices; do
    for _package in $_choices; do
      if _is_served "$_package"; then
        _packages="$_packages $_package"
        continue 2
      fi
    done
    fail "this system offers none of these packages: $_choices. Install $_wanted by hand."
  done <<END
$1
END
  _install_packages $_packages
}

_update_apt() {
  [ -z "${_apt_updated:-}" ] || return 0
  _as_root apt-get -qq -o DPkg::Lock::Timeout=300 update >&2 ||
    say "apt-get update failed; going on with the package lists that are there."
  _apt_updated=yes
}

# A fresh machine has no package lists, so only an update tells whether $1 is served.
_apt_can_install() {
  command -v apt-get >/dev/null 2>&1 || return 1
  say "looking for the package $1, which needs root."
  _can_be_root && _update_apt && _is_served "$1"
}

# With -q, grep would close the pipe early, which fails apt-cache in a script with pipefail.
_is_served() {
  apt-cache policy "$1" 2>/dev/null | grep 'Candidate: [0-9]' >/dev/null
}

# A server package starts its service when it is installed, and again at every boot. We want the
# program only: for the time of the installation services may not start (exit code 101 of
# policy-rc.d), and a service that came with the package is switched off.
_install_packages() {
  # The script is read by root's shell, not by this one.
  # shellcheck disable=SC2016
  _as_root sh -c '
    set -eu
    policy=/usr/sbin/policy-rc.d
    log=$(mktemp)
    if [ -e "$policy" ]; then
      trap "rm -f \"$log\"" EXIT
    else
      trap "rm -f \"$log\" \"$policy\"" EXIT
      trap "exit 1" HUP INT TERM
      printf "#!/bin/sh\nexit 101\n" >"$policy"
      chmod 755 "$policy"
    fi
    export DEBIAN_FRONTEND=noninteractive
    if ! apt-get install -qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 \
        "$@" >"$log" 2>&1 </dev/null; then
      cat "$log"
      exit 1
    fi
    for service in "$@" $(for package; do echo "${package%-server}"; done); do
      if [ -e "/lib/systemd/system/$service.service" ] && command -v systemctl >/dev/null; then
        systemctl disable --now "$service.service" >/dev/null 2>&1 || :
      fi
      if [ -e "/etc/init.d/$service" ] && command -v update-rc.d >/dev/null; then
        update-rc.d "$service" disable >/dev/null 2>&1 || :
      fi
    done
  ' install "$@" >&2 || fail "could not install $*; the lines above say why."
}

# $1: the package; $2: its version; $3: the cache folder, if not the user's.
_conda_prefix() {
  printf '%s\n' "${3:-$(_user_cache)}/holdfast/test-servers/$1-$2"
}

# Is the package $2 complete in the prefix $1? micromamba writes this record after its files.
_conda_has() {
  ls "$1/conda-meta/$2"-[0-9]*.json >/dev/null 2>&1
}

# Prints the absolute path of a program from conda-forge, and installs it once.
# $1: the package; $2: its version; $3: a path to use instead; $4: the program's name, if not $1;
# $5: the cache folder, if not the user's.
_conda_program() {
  _prefix=$(_conda_prefix "$1" "$2" "${5:-}")
  _program=${3:-$_prefix/bin/${4:-$1}}
  if [ -z "$3" ] && ! { _conda_has "$_prefix" "$1" && "$_program" --version; } >/dev/null 2>&1; then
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

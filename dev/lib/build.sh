# shellcheck shell=sh
# Builds without static checks or tests, for ./holdfast, dev/install and dev/dist. Source it after
# ensure.sh, in the repository's root.

# Prints the modules that the BOM lists, one per line.
published_modules() {
  sed -n 's|.*<artifactId>\(holdfast-.*\)</artifactId>.*|\1|p' holdfast-bom/pom.xml
}

# Prints the same modules as a list for Maven's -pl.
published_selection() {
  published_modules | sed 's/^/:/' | paste -s -d , -
}

project_version() {
  sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml
}

# Whether the module in the folder $1 has sources, instead of only selecting versions.
has_code() {
  [ -d "$1/src/main/java" ] || [ -d "$1/src/main/kotlin" ]
}

# Writes the checksum files that a Maven repository has beside each of the given files.
write_checksums() {
  for _file; do
    for _algorithm in md5 sha1 sha256; do
      "${_algorithm}sum" <"$_file" | cut -d ' ' -f 1 >"$_file.$_algorithm"
    done
  done
}

# build_copy FOLDER MAVEN_ARGUMENT...
#
# Copies the sources into the empty FOLDER and runs Maven there, with progress on standard error.
# A copy has no stale files, can't collide with another build, and leaves no unchecked classes
# that dev/test would consider up to date. FOLDER/java names the java of the build. If
# `build_without` is set, the copy lacks the files with that name.
build_copy() (
  # Options meant for an application, such as an agent or another collector, would break Maven.
  # System properties are kept: they may name a proxy or a trust store.
  set -f
  for _option in ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}; do
    case $_option in
      -D*) export MAVEN_OPTS="$_option ${MAVEN_OPTS:-}" ;;
    esac
  done
  set +f
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS CLASSPATH MAVEN_BASEDIR TAR_OPTIONS
  ensure_jdk
  ensure_maven

  # Archives must not depend on the builder's locale, time zone or umask.
  use_utf8
  export TZ=UTC
  umask 022
  tar -c -f - --exclude=target --exclude=src/test \
    ${build_without:+"--exclude=$build_without"} .mvn pom.xml LICENSE CHANGELOG.md \
    holdfast-*/ stores integrations cli examples testing/holdfast-testing testing/*/pom.xml \
    testing/spring/*/pom.xml |
    tar -x -f - -C "$1"
  cd "$1" || exit 1
  shift
  chmod -R u=rwX,go=rX .
  printf '%s\n' "$JAVA_HOME/bin/java" >java

  { mvn -B -T 1C -Dholdfast.unchecked "$@" </dev/null 2>&1 && : >succeeded; } |
    tee build.log | _show_progress || :
  if [ ! -e succeeded ]; then
    grep -m 30 '^\[ERROR\]' build.log >&2 || tail -n 30 build.log >&2
    fail "the build failed."
  fi
)

_show_progress() {
  _downloads=0
  while IFS= read -r _line; do
    case $_line in
      '[INFO] Building Holdfast'*) say "building ${_line#*Building }" ;;
      '[INFO] Downloaded from '*)
        _downloads=$((_downloads + 1))
        [ $((_downloads % 50)) -ne 0 ] || say "downloaded $_downloads files"
        ;;
    esac
  done
}

# Sets `work` to a temporary folder that is removed when this shell exits.
make_work_folder() {
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  trap 'exit 130' HUP INT TERM
}

# shellcheck shell=bash
# Assertions for dev/test-launcher and dev/test-dist. Set `work` to a scratch folder first.

: "${work:?}"
passed=0

# expect NAME EXPECTED ACTUAL
expect() {
  if [ "$2" != "$3" ]; then
    printf '%s: FAILED: %s\n  expected: %s\n  seen:     %s\n' "${0##*/}" "$1" "$2" "$3" >&2
    [ ! -s "$work/err" ] || { echo 'The latest standard error:' && tail -n 60 "$work/err"; } >&2
    exit 1
  fi
  passed=$((passed + 1))
}

# Prints the output and the exit code of a command. Its standard error goes to $work/err.
outcome() {
  local code=0 out
  out=$("$@" 2>"$work/err") || code=$?
  printf '%s (%s)' "$out" "$code"
}

# until_true COMMAND...: at least 60 s.
until_true() {
  local tries
  for ((tries = 0; tries < 1200; tries++)); do
    ! "$@" || return 0
    sleep 0.05
  done
  printf '%s: FAILED: timed out waiting for: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

# Whether the embedded Redis has ended, and writes nothing more into the state folder.
server_gone() {
  [ -z "$(find "$HOLDFAST_STATE_DIR" -maxdepth 1 -name 'run*')" ]
}

# Prints the java of JAVA_HOME and of each installed Java 25 or newer.
installed_javas() {
  local home
  for home in ${JAVA_HOME:+"$JAVA_HOME"} /usr/lib/jvm/*; do
    if grep -qsE '^JAVA_VERSION="(2[5-9]|[3-9][0-9])' "$home/release"; then
      readlink -f "$home/bin/java"
    fi
  done | sort -u
}

#!/bin/sh
# Kills a command's processes if the CLI dies. Watchdog.java starts it with the marker as $1 and $2.
#
# Each input line is a snapshot of the process tree. The kernel closes the pipe when the CLI dies;
# a CLI that exits normally kills this script first.
trap '' HUP INT QUIT TERM USR1 USR2 ALRM ABRT

# Keep the embedded Redis running: a new one would grant the lock at once. Opening the pipe for
# reading first keeps the second open from blocking if the server's supervisor is gone.
if [ -p "$PRESENCE" ]; then
  # shellcheck disable=SC2094
  exec 4<>"$PRESENCE" 3>"$PRESENCE" 4<&-
fi
echo
exec >/dev/null

started=no
while read -r line; do
  started=yes
  snapshot=$line
done
[ "$started" = yes ] || exit 0

# The numbers in the /proc of another pid namespace would name the wrong processes.
read -r own_pid _ </proc/self/stat
[ "$own_pid" = $$ ] || exit 0

# Kill what is easy to find while the JVM starts, or in case it cannot.
grep -lsz "^HOLDFAST_RUN_$1=" /proc/[0-9]*/environ | while IFS=/ read -r _ _ pid _; do
  kill -s KILL "$pid"
done &

# shellcheck disable=SC2086 # The snapshot is a list of numbers.
"$JAVA" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx64m "$REAPER" "$@" $snapshot
wait

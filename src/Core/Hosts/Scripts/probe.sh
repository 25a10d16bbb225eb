# shellcheck shell=sh
# The functions of a ProbeCall run in /bin/sh as the call's user.
#
# list_FUNCTION changes nothing. If it fails, the call has no list and runs as typed. It prints these lines, with tabs between the fields:
#   entry KEY BYTES DETAIL NAME   A match. KEY is printable ASCII without single quotes. It starts with "whole-" and the type for an operand
#                                 that is changed whole, and is "inside" for its content, which comes last and is left out if $approved is "check".
#   more COUNT BYTES              The matches beyond the limit.
#   note TEXT                     Information for approvers.
#   state TEXT                    Like a note, but compared along with the entries.
#   fact TEXT                     Input for a list that the worker makes.
#   estimate REASON               The list cannot be enforced.
#   unavailable REASON            There is no list.
#   refuse REASON                 The command must not run. Everyone sees this reason.
#
# limit_FUNCTION runs in place of a limited call. $approved has the approved keys, one on each line.

unset CDPATH
mode=''

# with_mode MODE FUNCTION ARGUMENT...
with_mode() {
  mode=$1
  shift
  "$@"
}

say() {
  printf %s "$1"
  shift
  [ $# = 0 ] || printf '\t%s' "$@"
  echo
}

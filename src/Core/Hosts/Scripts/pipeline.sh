# shellcheck shell=sh
# Makes a pipeline fail when a command that feeds it fails. `a | b` becomes:
#   { cavra_pipe && :; ( cavra_feed ACCEPTED && :; a ) | b; cavra_piped; }
# pipefail cannot do this. dash lacks it, it applies to sourced files too, and it knows no harmless exit codes.
# The lines are joined, so that errors keep their line numbers. Each function leaves $? as it was.

# A failed feeder signals the shell that waits for the pipeline. Other processes ignore SIGURG.
# With an argument, it also signals the shell whose command contains this substitution.
# shellcheck disable=SC2016,SC3028
cavra_pipe() {
  set -- "$?" "${1-}";
  trap 'cavra_failed=1' URG;
  cavra_owners="${BASHPID:-$(exec /bin/sh -c 'echo $PPID')} ${2:+${cavra_owners-}}";
  return "$1";
} 2>/dev/null;

cavra_piped() {
  set -- "$?" "${cavra_failed:-0}";
  cavra_failed=0;
  return $(($1 ? $1 : $2));
} 2>/dev/null;

# shellcheck disable=SC2064
cavra_feed() {
  set -- "$?" "$1";
  trap "cavra_fed \$? $2 ${cavra_owners-}" EXIT;
  return "$1";
} 2>/dev/null;

cavra_fed() {
  { set +x; } 2>/dev/null;
  case ,0,141,$2, in *,"$1",*) return 0 ;; esac;
  if cavra_is_cut_short "$2" 2>/dev/null; then return 0; fi;
  cavra_code=$1;
  shift 2;
  command kill -s URG "$@" 2>/dev/null || :;
  echo "a command that feeds a pipeline failed with exit code $cavra_code" >&2 || :;
};

# A program that ignores SIGPIPE, such as curl, fails with its own code when the reader has left.
# Such a pipe polls as readable. A shell that cannot poll has to write a line.
# shellcheck disable=SC3045
cavra_is_cut_short() {
  [ -p /dev/fd/1 ] || return 1;
  if read -r -t 0 cavra_code </dev/null; then
    case ,$1, in *,poll,*) read -r -t 0 cavra_code <&1; return "$?" ;; esac;
  else
    case ,$1, in *,write,*) trap '' PIPE; ! echo; return "$?" ;; esac;
  fi;
  return 1;
};

cavra_accept() {
  set -- "$?" "$1";
  case ,$2, in *,"$1",*) return 0 ;; esac;
  return "$1";
} 2>/dev/null;

# shellcheck shell=sh
# Runs a call of `git pull`, and fails if it leaves unmerged files. Git reports success when only its autostash conflicts.
# The first argument is the user that the call's sudo switches to, or a dash.

account=$1
shift
"$@" || exit
# Asking first keeps a refused command out of the host's security log.
[ "$account" = - ] || sudo -n -l -u "$account" git ls-files --unmerged >/dev/null 2>&1 </dev/null || exit 0
has_verb=''
for word do
  shift
  [ "$word" != pull ] || has_verb=yes
  [ -n "$has_verb" ] || set -- "$@" "$word"
done
[ -n "$("$@" ls-files --unmerged -- :/ 2>/dev/null </dev/null)" ] || exit 0
echo 'cavra: the pull left conflict markers in some files, so it counts as failed. See git status.' >&2
exit 1

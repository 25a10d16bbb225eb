# shellcheck shell=sh
# Fetches the password for sudo. A second request from one sudo means that it was wrong, and ends all answers, so that the account is not locked.

[ "${1-}" != --test ] || exit 0
cd "${0%/*}" || exit
[ ! -e "asked.$PPID" ] || : >wrong
[ ! -e wrong ] && : >"asked.$PPID" && mkfifo -m 600 $$ || exit
echo $$ >requests
cat $$
rm -f $$

# shellcheck shell=dash
# Says what will work on a host, with the functions of inspection.sh. It only asks sudo, and runs nothing as root.

# Sets `obstacle` to the reason why root cannot save a change.
describe_sudo() {
  obstacle=''
  if [ "$me" = 0 ]; then
    say note 'sudo: not needed'
  elif [ "$method" = doas ]; then
    say note 'doas: not checked'
  elif is_allowed root exact /bin/sh; then
    say note "sudo: yes${has_password:+, with the stored password}"
  elif [ -z "$sudo_problem" ]; then
    say note 'sudo: only some commands'
    obstacle='sudo allows no shell'
  else
    case $sudo_problem in *password*) sudo_problem="$sudo_problem. Set the host's --become-credential" ;; esac
    say note "sudo: no (${sudo_problem#sudo: })"
    obstacle='sudo does not work'
  fi
}

main() {
  describe_sudo
  if [ -n "$obstacle" ]; then
    say note "undo: only for changes as $login"
  elif (me=0; has_capacity /var/lib 262144); then
    say note 'undo: yes'
  else
    obstacle='/var/lib is full'
    say note "undo: only for services ($obstacle)"
  fi
  has_systemd || obstacle='no systemd'
  if [ -n "$obstacle" ]; then say note "lockout guard: no ($obstacle)"; else say note 'lockout guard: yes'; fi
}

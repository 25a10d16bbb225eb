# shellcheck shell=sh disable=SC2016
# Lists what apt or apt-mark would do, and runs it only if it does exactly that. Each function gets the program and its arguments.
#
# A key is "ACTION NAME OLD NEW", where a dash stands for no version. ACTION is install, remove, purge, or a verb of apt-mark.
# As in apt's own output, a name includes its architecture only if that is foreign.
# The awk programs append "" to versions, because 1.1 and 1.10 are equal as numbers.

apt_name_function='function short(name, arch) { return arch == native || arch == "all" || arch == "-" || arch == "" ? name : name ":" arch }'

# Reads the approved keys, and then version 3 of apt's hook protocol: settings, an empty line, and one line for each action.
apt_hook_program='
  FILENAME == keys {
    if ($1 == "install") approved[$0] = 1
    if ($1 == "remove" || $1 == "purge") approved["remove " $2] = 1
    if ($1 == "remove") keeps_settings = 1
    next
  }
  FNR == 1 { is_known = $0 == "VERSION 3" }
  !is_action {
    # The actions do not tell a purge from a removal.
    if (keeps_settings && tolower($0) ~ /^apt::get::purge=(1|true|yes|on|with|enable)$/) planned["purge"] = 1
    is_action = $0 == ""
    next
  }
  $9 == "**REMOVE**" { planned["remove " short($1, $3)] = 1; next }
  { planned["install " short($1, $7) " " $2 " " $6] = 1 }
  END {
    for (key in planned) if (!(key in approved)) { print "cavra: not approved: " key; differs = 1 }
    for (key in approved) if (!(key in planned)) { print "cavra: no longer planned: " key; differs = 1 }
    exit differs || !is_known
  }'

# The locale applies only to output that is parsed, because package scripts depend on it.
apt_simulate() {
  apt_program=$1
  shift
  # apt would run these hooks of the host even in a simulation.
  printf '#clear %s;\n' APT::Install::Pre-Invoke AptCli::Hooks |
    LC_ALL=C "$apt_program" -s -c /dev/stdin -o Dir::Log::Planner= "$@" -y --allow-downgrades \
      -o quiet=1 -o APT::Output-Version=0 -o APT::Color=0 -o APT::Cmd::Disable-Script-Warning=1 2>&1
}

# Converts a simulation to keys, with "dependency" after those that the command does not name. Removals come first.
apt_read_plan() {
  awk '
    /^ / { if (is_extra) for (i = 1; i <= NF; i++) extra[$i] = " dependency"; next }
    { is_extra = /^The following (additional|extra) packages/ }
    /^(Inst|Remv|Purg) / { old = $3 ~ /^\[[0-9].*\]$/ ? substr($3, 2, length($3) - 2) : "-" }
    /^Calculating upgrade/ { is_upgrade = 1 }
    /^Inst / && is_upgrade && old == "-" { extra[$2] = " dependency" }
    /^Remv / { print "remove", $2, old, "-" }
    /^Purg / { print "purge", $2, old, "-" }
    /^Inst / { rest[++count] = "install " $2 " " old " " substr(old == "-" ? $3 : $4, 2) extra[$2] }
    /^[^ ]+ set to manually installed\.$/ { rest[++count] = "manual " $1 " - -" }
    END { for (i = 1; i <= count; i++) print rest[i] }'
}

# Prints "NAME STATUS VERSION MARK HOLD" for each package that dpkg knows. The last two are verbs of apt-mark.
apt_read_state() {
  apt_automatic=$(apt-mark showauto) || return
  apt_packages=$(dpkg-query -W -f '${Package},${Architecture},${db:Status-Status},${Version},${db:Status-Want}\n' '*') || return
  printf '%s\n' "$apt_automatic" "$apt_packages" | awk -F, -v native="$(dpkg --print-architecture)" "$apt_name_function"'
    NF < 5 { automatic[$0] = 1; next }
    $3 != "not-installed" || $5 == "hold" {
      name = short($1, $2)
      version = $3 == "not-installed" || $3 == "config-files" ? "-" : $4
      print name, $3, version, (version == "-" ? "-" : name in automatic ? "auto" : "manual"), ($5 == "hold" ? "hold" : "unhold")
    }'
}

# Prints the NAME=VERSION of each replaced or removed package that no repository has, on one line. Takes the keys.
apt_find_unavailable() {
  apt_replaced=$(printf '%s\n' "$1" | awk 'NF && $3 != "-" && $3 "" != $4 "" { print $2, $3 }')
  [ -n "$apt_replaced" ] || return 0
  {
    printf '%s\n' "$apt_replaced" | cut -d' ' -f1 | LC_ALL=C xargs apt-cache madison 2>/dev/null
    printf '%s\n' "$apt_replaced"
  } | awk '
    $2 == "|" && $NF == "Packages" { available[$1 " " $3] = 1 }
    NF == 2 && !($0 in available) { printf "%s%s=%s", (count++ ? " " : ""), $1, $2 }'
}

# Prints the reasons why the earlier versions would not bring back the earlier state. Takes the keys.
apt_list_warnings() {
  echo 'Package scripts may restart services and change data or accounts. Reinstalling the earlier versions does not undo that.'
  printf '%s\n' "$1" | awk '
    $1 == "purge" { purges = 1 }
    $1 != "install" || $3 "" == $4 "" { next }
    $2 ~ /^(linux-image-|grub|shim-signed|systemd-boot|libc6(:|$))/ { vital = vital " " $2 }
    $3 != "-" && $2 ~ /^(postgresql-[0-9.]+$|(mariadb|mysql|mysql-community|mongodb-org|redis)-server)/ { vital = vital " " $2 }
    END {
      if (purges) print "A purge permanently deletes configuration files, and can delete data."
      if (vital) print "Going back may leave the host or its database unable to start:" vital
    }'
}

apt_print_entries() {
  while read -r action name old new reason; do
    verb=$action
    case $action/$old in
      /) continue ;;
      install/-) text=$new ;;
      install/"$new") verb=reinstall text=$new ;;
      install/*)
        text="$old -> $new"
        if dpkg --compare-versions "$new" lt "$old"; then verb=downgrade; else verb=upgrade; fi
        ;;
      purge/-) text='(configuration files)' ;;
      remove/* | purge/*) text=$old ;;
      *) verb=mark text="as $action" ;;
    esac
    say entry "$action $name $old $new" 0 "$verb" "$name $text${reason:+ ($reason)}"
  done
}

# Removing openssh-client also removes the server. A command that names such a package may be replacing it.
apt_check_access() {
  for name in $(printf '%s\n' "$plan" | awk '$1 ~ /^(remove|purge)$/ && $3 != "-" { print $2 }'); do
    case $name in openssh-server | dropbear | sudo | sudo-ldap | sudo-rs | doas | opendoas) ;; *) continue ;; esac
    case " $* " in
      *" $name "* | *" $name- "*) say note "Removing $name can lock Cavra out of this host." ;;
      *) say refuse "apt would also remove $name, which can lock Cavra out. If you intend that, name it in the command (for install: $name-)" ;;
    esac
  done
}

# Any other user can miss a pin that it cannot read, and gets a wrong plan.
apt_can_list() {
  if ! command -v "$1" >/dev/null; then
    say unavailable "the host has no $1"
  elif [ "$(id -u)" != 0 ]; then
    say unavailable "$1 does not run as root"
  else
    return 0
  fi
  return 1
}

list_apt() {
  apt_can_list "$1" || return 0
  if ! simulation=$(apt_simulate "$@"); then
    say unavailable "apt cannot plan the command. $(printf '%s\n' "$simulation" | sed -n 's/^E: //p' | head -n 1)"
    return
  fi
  plan=$(printf '%s\n' "$simulation" | apt_read_plan) || return
  if dpkg-query -W -f '${db:Status-Status}\n' | grep -qvxE 'installed|not-installed|config-files'; then
    say estimate 'dpkg has unfinished work, which dpkg --audit lists'
  fi
  [ -n "$plan" ] || return 0
  apt_check_access "$@"
  printf '%s\n' "$plan" | apt_print_entries
  apt_list_warnings "$plan" | while read -r warning; do say note "$warning"; done
  unavailable=$(apt_find_unavailable "$plan")
  [ -z "$unavailable" ] || say note "No repository has these versions, so they cannot be reinstalled: $unavailable"
}

list_apt_mark() {
  apt_can_list "$1" || return 0
  mark=$2
  shift 2
  for name; do echo "$mark $name - -"; done | apt_print_entries
}

list_apt_unsupported() {
  say unavailable "$1"
}

# If the step is stopped, the hook disappears with this folder, so that an apt that is still downloading changes nothing.
apt_prepare() {
  work=$(mktemp -d /run/cavra-apt.XXXXXXXXXX) || return
  trap 'rm -rf "$work"' EXIT
  trap 'exit 143' HUP INT PIPE TERM
  printf '%s\n' "$approved" | sed '/^$/d' | LC_ALL=C sort >"$work/keys" && apt_read_state >"$work/before"
}

# apt skips the hook if only marks change.
apt_compare_plan() {
  if ! simulation=$(apt_simulate "$@"); then
    printf '%s\n' "$simulation"
    return 1
  fi
  printf '%s\n' "$simulation" | apt_read_plan | cut -d' ' -f1-4 | LC_ALL=C sort >"$work/planned" || return
  LC_ALL=C comm -13 "$work/keys" "$work/planned" | sed 's/^/cavra: not approved: /'
  LC_ALL=C comm -23 "$work/keys" "$work/planned" | sed 's/^/cavra: no longer planned: /'
  cmp -s "$work/keys" "$work/planned"
}

# apt reads APT_CONFIG first. Its empty entry places the hook ahead of debconf's, which already runs scripts of the new packages.
apt_write_hook() {
  printf '%s\n' "$apt_name_function" "$apt_hook_program" >"$work/hook.awk" &&
    echo "awk -v native=$(dpkg --print-architecture) -v keys=$work/keys -f $work/hook.awk $work/keys - >&2 || { : >$work/stopped; exit 1; }" \
      >"$work/hook" &&
    echo 'DPkg::Pre-Install-Pkgs::cavra "";' >"$work/apt.conf"
}

# An interrupted dpkg leaves broken packages, so apt gets its own session, unit and output files. Unlike a service, a scope keeps the environment.
apt_run_detached() {
  if systemd-run --scope --quiet true >/dev/null 2>&1; then set -- systemd-run --scope --quiet -- "$@"; fi
  touch "$work/output" "$work/errors" || return
  APT_CONFIG=${APT_CONFIG:-$work/apt.conf} DEBIAN_FRONTEND=noninteractive setsid -w "$@" >>"$work/output" 2>>"$work/errors" &
  apt_job=$!
  tail -c +1 -f -s 0.1 --pid "$apt_job" "$work/output" 2>/dev/null &
  tail -c +1 -f -s 0.1 --pid "$apt_job" "$work/errors" >&2 2>/dev/null &
  wait "$apt_job"
  apt_status=$?
  wait
  return "$apt_status"
}

# Prints "NAME", then "STATUS VERSION MARK HOLD" before and after, and then the approved "ACTION VERSION", for each changed or approved package.
apt_join_states() {
  awk '
    FILENAME ~ /keys$/ { names[$2] = 1; if (approved[$2] !~ /^install/) approved[$2] = $1 " " $4; next }
    { names[$1] = 1; state = $2 " " $3 " " $4 " " $5 }
    FILENAME ~ /before$/ { before[$1] = state; next }
    { after[$1] = state }
    END {
      absent = "not-installed - - unhold"
      for (name in names) {
        old = name in before ? before[name] : absent
        new = name in after ? after[name] : absent
        if (old != new || name in approved) print name, old, new, (name in approved ? approved[name] : "- -")
      }
    }' "$work/keys" "$work/before" "$work/after" | LC_ALL=C sort
}

# Fails if an approved change is missing. Other changes are only reported, because another apt may have made them while this one waited.
apt_print_changes() {
  awk '
    function describe(status, version, mark, hold) {
      if (version == "-") return status (hold == "hold" ? " (held)" : "")
      return version " (" mark (hold == "hold" ? ", held" : "") (status == "installed" ? "" : ", " status) ")"
    }
    { remark = $10 == "-" ? ", which was not in the approved list" : "" }
    $10 == "install" && ($6 != "installed" || $7 "" != $11 "") || $10 == "remove" && $7 != "-" || $10 == "purge" && $6 != "not-installed" {
      remark = ", so the approved change is incomplete"
      is_incomplete = 1
    }
    { print "cavra: " $1 ": " describe($2, $3, $4, $5) " -> " describe($6, $7, $8, $9) remark }
    END { exit is_incomplete }' "$work/changes"
}

# Uses exact names, because purge can delete older data and autoremove can select unrelated packages.
apt_format_reversal() {
  awk '
    function add(command, names) { if (names) printf "%ssudo %s%s", (count++ ? " && " : ""), command, names }
    { differs = $3 "" != $7 "" }
    differs && $10 == "-" { next }
    differs && $3 == "-" { added = added " " $1; dropped = dropped " " $1 "-" }
    differs && $3 != "-" { earlier = earlier " " $1 "=" $3 }
    differs && $9 == "hold" { held = " --allow-change-held-packages" }
    # Installing a package by name can clear its automatic mark and its hold.
    $4 == "auto" && (differs || $8 != "auto") || $4 == "manual" && $8 == "auto" { marks[$4] = marks[$4] " " $1 }
    $5 != $9 || differs && $5 == "hold" { marks[$5] = marks[$5] " " $1 }
    END {
      if (earlier) add("apt-get install -y --allow-downgrades --no-install-recommends" held, earlier dropped)
      else add("apt-get remove -y" held, added)
      split("auto manual hold unhold", verbs)
      for (i = 1; i <= 4; i++) add("apt-mark " verbs[i], marks[verbs[i]])
    }' "$work/changes"
}

apt_report() {
  apt_read_state >"$work/after" && apt_join_states >"$work/changes" || return
  apt_print_changes
  apt_verdict=$?
  replaced=$(awk '$10 != "-" && ($2 != $6 || $3 "" != $7 "") { print $10, $1, $3, $7 }' "$work/changes")
  unavailable=$(apt_find_unavailable "$replaced")
  reversal=$(apt_format_reversal)
  [ -z "$reversal" ] || printf 'cavra: To return to the earlier versions and marks:\n  %s\n' "$reversal"
  [ -z "$unavailable" ] || echo "cavra: That command fails until a repository has $unavailable."
  [ -z "$replaced" ] || apt_list_warnings "$replaced" | sed 's/^/cavra: /'
  return "$apt_verdict"
}

apt_report_stop() {
  echo 'cavra: apt changed no package, because its plan is not the approved one. Run the command again to approve the new plan.' >&2
  return 100
}

limit_apt() {
  apt_prepare && apt_write_hook || return
  apt_compare_plan "$@" >&2 || apt_report_stop || return
  set -- "$@" -y --allow-downgrades -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold
  echo "cavra: Running DEBIAN_FRONTEND=noninteractive $*" >&2
  # The run must have these even if the connection is lost.
  awk '$3 != "-" { list = list " " $2 "=" $3 } END { if (list) print "cavra: Earlier versions:" list }' "$work/keys" >&2
  # apt selects the protocol by a hook's first word, which other hooks must not share.
  apt_run_detached "$@" -o APT::Cmd::Disable-Script-Warning=1 \
    -o "DPkg::Pre-Install-Pkgs::cavra=/bin/./sh $work/hook" -o DPkg::Tools::Options::/bin/./sh::Version=3
  status=$?
  [ ! -e "$work/stopped" ] || apt_report_stop || return
  apt_report >&2 || [ "$status" != 0 ] || status=100
  return "$status"
}

limit_apt_mark() {
  apt_prepare || return
  "$@"
  status=$?
  apt_report >&2
  return "$status"
}

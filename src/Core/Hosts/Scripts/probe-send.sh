# shellcheck shell=sh
# Runs in the step's own shell, whose input is the value of ProbeScript.ApprovedVariable.

{ read -r cavra_limited; cavra_approved=$(cat); } 2>/dev/null
exec </dev/null

# cavra_is_limited POSITION
cavra_is_limited() {
  case " $cavra_limited " in *" $1 "*) return 0 ;; esac
  return 1
}

# cavra_send POSITION COMMAND: prints the script for one call. A login certificate does not cover the keys, so they must not end their quotes.
cavra_send() {
  printf "%s\napproved='" "$cavra_library"
  if [ -n "$cavra_approved" ]; then printf '%s\n' "$cavra_approved" | LC_ALL=C sed -n "/'/d; s/^$1 //p"; fi
  printf "'\n%s </dev/null\n" "$2"
}

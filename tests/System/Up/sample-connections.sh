#!/bin/bash
# Usage: unshare --net sample-connections.sh CLI
# Tries to run sample data on a development instance in the current folder, and prints each address that got an SSH connection.
set -euo pipefail

if [ "$(ip -o link | grep -c ',UP')" != 0 ]; then
  echo "this script needs a new network namespace" >&2
  exit 1
fi
ip link set lo up
ip route add local 192.0.2.0/24 dev lo

cli=$1
export CAVRA_DATA=$PWD/data XDG_CONFIG_HOME=$PWD/config CAVRA_API_PORT=0 CAVRA_AGENT_PORT=0
cavra() { timeout 120 dotnet "$cli" "$@" </dev/null; }

# wait_until COMMAND...
wait_until() {
  local end=$((SECONDS + 120))
  until "$@"; do
    ((SECONDS < end)) || { echo "timed out: $*" >&2; exit 1; }
    sleep 0.2
  done
}

# api ROLE PATH [BODY [METHOD]]
api() {
  curl -sS --noproxy '*' -H "Authorization: Bearer $(jq -r ".tokens.$1" "$CAVRA_DATA/dev.json")" -H 'Content-Type: application/json' \
    ${3:+--data "$3"} ${4:+-X "$4"} "$(jq -r '.api | rtrimstr("/")' "$CAVRA_DATA/dev.json")/api/v1/$2"
}

list_runs() { api approver "executions?state=$1" | jq -r '.items[].session_id'; }
was_refused() { api approver "executions/$1" | jq -e '.detail // "" | test("sample")' >/dev/null; }

python3 -uc '
import socket
server = socket.create_server(("", 22))
while True:
    with server.accept()[0] as connection:
        print(connection.getsockname()[0])
' >connections &
listener=$!
dotnet "$cli" up >up.log 2>&1 </dev/null &
up=$!
trap 'kill "$listener" "$up"; wait' EXIT
wait_until grep -q 'is running\.' up.log
cavra demo history --runs 10 >&2

waiting=$(list_runs waiting_for_approval | head -n 1)
paused=$(list_runs paused | head -n 1)
cavra approve "$waiting" --as approver >&2
cavra approve "$waiting" --as approver2 >&2 || true
api operator "executions/$paused/directive" '{"directive":"retry","reason":"a test"}' >&2
wait_until was_refused "$waiting"
wait_until was_refused "$paused"
{ cavra "do" dev-web-1 uptime 2>&1 || true; } | tee /dev/stderr | grep -c 'is a sample host' >/dev/null

# The control: an ordinary host in the same range does get a connection.
ssh-keygen -q -t ed25519 -N '' -f key
timeout 120 dotnet "$cli" credential put cred-control --scope dev --as admin <key >&2
control=$(jq -n --rawfile key key.pub '{address: "192.0.2.200", user: "nobody", environment: "dev", key_credential: "cred-control",
  host_keys: [$key | split(" ")[:2] | join(" ")]}')
api admin hosts/control "$control" PUT >&2
cavra "do" control uptime >&2 || true
sort -u connections

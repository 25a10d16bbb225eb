using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Table;

/// <summary>The jobs that only read what Cavra has recorded, and the CLI's own start.</summary>
internal static class RecordFeatures
{
    private const double MaxPageMilliseconds = 1_000;

    // All names lead to the one test host. The rows of one size share the run.
    private const string RunOnHosts = """
        find_run() { cavra run list --ticket "FLEET-$N" --state completed -o json | jq -e '.items[0].session_id' >run; }
        find_run && exit
        seq "$N" | jq -s --arg size "$N" 'map({name: "fleet\($size)-\(.)", address: env.HOST_ADDRESS, host_keys: [env.HOST_KEY], labels: {fleet: $size}})' >hosts.json
        as_admin cavra host import hosts.json --source "fleet-$N" --env prod --user deploy --key cred-ssh
        as_colleague cavra do --ticket "FLEET-$N" --hosts "fleet=$N" -- uname
        find_run
        """;

    internal static Feature[] All =>
    [
        new("version", LabTarget.None, "call", 1)
        {
            Interfaces = [Via.Cli("cavra --version")],
            Check = @"grep -E '[0-9]+\.[0-9]+\.[0-9]+' out",
            MaxMilliseconds = 15,
        },
        new("run-show", LabTarget.Host, "hosts", 100, 1_000)
        {
            Setup = RunOnHosts,
            Interfaces =
            [
                Via.Cli("""cavra run show "$(<run)" """), Via.Api("/api/v1/executions/{run}"), Via.ConsolePage("/executions/{run}"),
                Via.Mcp("get_run", workspace => new() { ["run"] = long.Parse(workspace.Read("run"), CultureInfo.InvariantCulture) }),
            ],
            Check = """grep -qi completed out; grep -q "fleet$N-" out""",
            MaxMilliseconds = MaxPageMilliseconds,
        },
        new("run-evidence", LabTarget.Host, "hosts", 100, 1_000)
        {
            Setup = RunOnHosts,
            Reset = "rm -f evidence.zip",
            Interfaces = [Via.Cli("""cavra evidence get "$(<run)" --file evidence.zip""")],
            Check = "cavra evidence key >key.pem; cavra evidence verify evidence.zip --key key.pem",
        },
        new("run-list", LabTarget.History, "runs", 10_000, 100_000)
        {
            Interfaces = [Via.Cli("cavra run list"), Via.Api("/api/v1/executions"), Via.Mcp("list_runs", _ => []), Via.ConsolePage("/executions")],
            Check = """grep -qw "INC-$N" out""",
            MaxMilliseconds = MaxPageMilliseconds,
        },
        new("home", LabTarget.History, "runs", 10_000, 100_000)
        {
            Interfaces = [Via.ConsolePage("/")],
            Check = """grep -qw "INC-$N" out""",
            MaxMilliseconds = MaxPageMilliseconds,
        },
    ];
}

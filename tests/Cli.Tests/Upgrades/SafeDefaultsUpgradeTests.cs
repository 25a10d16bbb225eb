using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Tests.Upgrades;

/// <summary>Runs <c>cavra upgrade check</c> against the responses of release 1.3.0.</summary>
public sealed class SafeDefaultsUpgradeTests
{
    private const string Empty = """{"items":[]}""";
    private const string Ordinary = "preset: team\nsettings: {root_logins: ordinary}";
    private const string Privileged = "preset: team\nsettings: {root_logins: privileged}";

    [Theory]
    [InlineData("preset: team", Ordinary, "host root-1, schedule on-root-1")]
    [InlineData(Ordinary, Ordinary, "")]
    [InlineData(Privileged, Privileged, "")]
    [InlineData("preset: strict", "preset: strict", "")]
    public async Task Check_RootLogins_ListsHostsAndSchedulesThatWillAsk(string policy, string meaning, string expected)
    {
        await using var api = await StartAsync(policy, meaning, 12);
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);

        cli.Out.Contains("root_logins: ordinary", StringComparison.Ordinal).ShouldBe(expected.Length > 0);
    }

    [Theory]
    [InlineData("""{"name":"ai_agents","status":"warning"}""", 12, "oauth_client *, oauth_client cursor")]
    [InlineData("""{"name":"ai_agents","status":"warning"}""", FormatLevel.Newest, "")]
    [InlineData("""{"name":"server","status":"skipped"}""", 12, "oauth_client *")]
    [InlineData("""{"name":"database","status":"ok"}""", 12, "")]
    public async Task Check_UnlistedClientsCountAsPeople_ListsThem(string check, int format, string expected)
    {
        await using var api = await StartAsync(Privileged, Privileged, format);
        api.AddResponse("GET /api/v1/diagnostics", $$"""{"checks":[{{check}}]}""")
            .AddResponse("GET /auth/cli", """{"client_id":"cli"}""")
            .AddResponse("GET /api/v1/account-requests", """
                {"items":[{"account":"cursor","person":"ann"},{"account":"cursor","person":"bob"},{"account":"cli","person":"ann"},{"account":"ci"}]}
                """);
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);
    }

    private static async Task<string> CheckAsync(CliTestHarness cli)
    {
        (await cli.RunAsync("upgrade", "check", "-o", "json")).ShouldBe(0, cli.Error);
        return string.Join(", ", JsonElement.Parse(cli.Out).GetProperty("findings").EnumerateArray()
            .Select(finding => $"{finding.GetProperty("kind")} {finding.GetProperty("subject")}"));
    }

    /// <param name="meaning">A policy with the settings that the server reports as effective.</param>
    private static async Task<StandInApi> StartAsync(string data, string meaning, int format)
    {
        var effective = EffectivePolicyFormatter.Format(PolicyData.LoadStored(meaning, out _)!);
        string[] hosts = [FormatHost("root-1", "root", "prod"), FormatHost("root-dev", "root", "dev"), FormatHost("web-1", "ops", "prod")];
        return (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/policy", JsonSerializer.Serialize(new { kept = "accepted", data, effective }))
            .AddResponse("GET /api/v1/cluster", $$"""{"format":{{format}},"newest":{{format}} }""")
            .AddResponse("GET /api/v1/me", """{"subject":"admin","roles":["admin"],"source":"person"}""")
            .AddResponse("GET /api/v1/hosts", $$"""{"items":[{{string.Join(',', hosts)}}]}""")
            .AddResponse("GET /api/v1/databases", Empty)
            .AddResponse("GET /api/v1/clouds", Empty)
            .AddResponse("GET /api/v1/kube-clusters", Empty)
            .AddResponse("GET /api/v1/schedules", $$"""{"items":[{{FormatSchedule("root-1")}},{{FormatSchedule("web-1")}}]}""")
            .AddResponse("GET /api/v1/executions", Empty)
            .AddResponse("GET /api/v1/policy/proposals", Empty)
            .AddResponse("GET /api/v1/runbooks", Empty)
            .AddResponse("GET /api/v1/runbooks/rb-root-1", FormatRunbook("root-1"))
            .AddResponse("GET /api/v1/runbooks/rb-web-1", FormatRunbook("web-1"));
    }

    private static string FormatRunbook(string host)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-{host}\ntitle: A\nsteps: [{{name: Disk, hosts: {host}, command: [df]}}]");
        return $$"""{"runbook":{{CanonicalRunbookSerializer.ToJson(loaded.Runbook!)}} }""";
    }

    private static string FormatSchedule(string host) =>
        $$"""{"name":"on-{{host}}","runbook_id":"rb-{{host}}","environment_profile":"prod-standard"}""";

    private static string FormatHost(string name, string user, string environment) => $$"""
        {"name":"{{name}}","address":"192.0.2.1","user":"{{user}}","certificate":true,"environment":"{{environment}}",
         "host_keys":["ssh-ed25519 AAAA"],"labels":{} }
        """;
}

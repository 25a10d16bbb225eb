using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runbooks;

/// <summary>Tests <c>cavra runbook list --stale</c>. See docs/guides/archiving-runbooks.md.</summary>
public sealed class StaleRunbookTests
{
    [Fact]
    public async Task Stale_NamesWhatIsGone_AndLeavesOutWhatWorks()
    {
        var recent = $$"""{"items":[{"session_id":1,"created_at":"{{DateTimeOffset.UtcNow:O}}","environment":"prod","requested_by":"ann"}],"next_cursor":null}""";
        await using var api = (await StandInApi.StartAsync())
            .On("GET /api/v1/credentials", """{"items":[{"credential_id":"cred-a"}],"next_cursor":null}""")
            .On("GET /api/v1/runbooks", """{"items":[{"runbook_id":"rb-good"},{"runbook_id":"rb-old"}],"next_cursor":null}""")
            .On("GET /api/v1/executions", recent)
            .On("GET /api/v1/runbooks/rb-good", """{"runbook":{"environments":["prod"],"steps":[{"hosts":["role=web"],"credentials":[{"id":"cred-a"}]}]}}""")
            .On("GET /api/v1/runbooks/rb-old", """
                {"uses":[{"runbook_id":"rb-gone","newest_version":null}],
                 "runbook":{"environments":["prod"],"steps":[{"hosts":["web-9"],"credentials":[{"id":"cred-b"}]},{"hosts":["{{inputs.server}}"]}]}}
                """)
            .On("GET /api/v1/host-selection", """{"hosts":["web-1"],"problem":null}""")
            .On("GET /api/v1/host-selection", """{"hosts":[],"problem":"Host web-9 is not in the inventory."}""");
        using var cli = new CliRun(api);

        (await cli.RunAsync("runbook", "list", "--stale", "-o", "json")).ShouldBe(0, cli.Error);

        var found = JsonDocument.Parse(cli.Out).RootElement.GetProperty("items").EnumerateArray().ShouldHaveSingleItem();
        found.GetProperty("runbook_id").GetString().ShouldBe("rb-old");
        found.GetProperty("gone").EnumerateArray().Select(g => g.GetString()).ShouldBe(["rb-gone", "cred-b", "hosts web-9"]);
    }
}

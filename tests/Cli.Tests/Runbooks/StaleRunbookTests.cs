using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runbooks;

/// <summary>Tests <c>cavra runbook list --stale</c>. See docs/guides/writing-runbooks.md.</summary>
public sealed class StaleRunbookTests
{
    [Fact]
    public async Task RunbookListStale_ListsOnlyRunbooksWithMissingDependencies()
    {
        var recent = $$"""{"items":[{"session_id":1,"created_at":"{{DateTimeOffset.UtcNow:O}}","environment":"prod","requested_by":"ann"}],"next_cursor":null}""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/credentials", """{"items":[{"credential_id":"cred-a"}],"next_cursor":null}""")
            .AddResponse("GET /api/v1/runbooks", """{"items":[{"runbook_id":"rb-good"},{"runbook_id":"rb-old"}],"next_cursor":null}""")
            .AddResponse("GET /api/v1/executions", recent)
            .AddResponse("GET /api/v1/runbooks/rb-good", """{"runbook":{"environments":["prod"],"steps":[{"hosts":["role=web"],"credentials":[{"id":"cred-a"}]}]}}""")
            .AddResponse("GET /api/v1/runbooks/rb-old", """
                {"uses":[{"runbook_id":"rb-gone","newest_version":null}],
                 "runbook":{"environments":["prod"],"steps":[{"hosts":["web-9"],"credentials":[{"id":"cred-b"}]},{"hosts":["{{inputs.server}}"]}]}}
                """)
            .AddResponse("GET /api/v1/host-selection", """{"hosts":["web-1"],"problem":null}""")
            .AddResponse("GET /api/v1/host-selection", """{"hosts":[],"problem":"Host web-9 is not in the inventory."}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("runbook", "list", "--stale", "-o", "json")).ShouldBe(0, cli.Error);

        var stale = JsonDocument.Parse(cli.Out).RootElement.GetProperty("items").EnumerateArray().ShouldHaveSingleItem();
        stale.GetProperty("runbook_id").GetString().ShouldBe("rb-old");
        stale.GetProperty("gone").EnumerateArray().Select(g => g.GetString()).ShouldBe(["rb-gone", "cred-b", "hosts web-9"]);
    }
}

using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>Tests two runs that need the same host while the first run is paused.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class BlockedRunTests(ConsoleFixture fixture)
{
    private const string Yaml = """
        runbook_id: rb-one-host
        title: Act on one host
        owner: sre
        environments: [dev]
        steps:
          - {name: Act, command: [/bin/echo, acted], confidence_score: 0.99, targets: ["host:blocked-1"]}
          - {name: Ask, command: [/bin/echo, asked], critical: true, targets: ["host:blocked-1"]}
        """;

    [Fact]
    public async Task BlockedRun_NamesItsHolder_AndLeadsToIt()
    {
        using var admin = fixture.Installation.Client("admin");
        await Samples.Put(admin, "rb-one-host", Yaml);
        using var operators = fixture.Installation.Client("operator");
        await using var person = await fixture.SignIn("operator2");
        var holder = await Samples.Start(operators, "rb-one-host", "INC-8301");
        await person.Page.GotoAsync($"/executions/{holder}");
        await person.SeesState("Waiting for approval");
        using var paused = await operators.PostAsJsonAsync($"/api/v1/executions/{holder}/pause", new { reason = "the host is slow" });
        paused.IsSuccessStatusCode.ShouldBeTrue(await paused.Content.ReadAsStringAsync());

        var blocked = await Samples.Start(operators, "rb-one-host", "INC-8302");
        await person.Page.GotoAsync($"/executions/{blocked}");

        await person.SeesState("(blocked)");
        await person.Page.Locator(".outcome", new() { HasText = "Waiting for INC-8301, which holds the lock on blocked-1 and has been paused for" })
            .WaitForAsync();
        await person.Page.Locator(".outcome", new() { HasText = "the host is slow" }).WaitForAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Open INC-8301" }).ClickAsync();
        await person.SeesState("Paused");
        foreach (var run in new[] { blocked, holder })
        {
            using var ended = await operators.PostAsJsonAsync($"/api/v1/executions/{run}/cancel", new { reason = "the test is over" });
            ended.IsSuccessStatusCode.ShouldBeTrue(await ended.Content.ReadAsStringAsync());
        }
    }
}

using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>Tests two runs that need the same host while the first run is paused.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class BlockedSessionTests(ConsoleFixture fixture)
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
    public async Task SessionPage_BlockedByLock_LinksToLockHolder()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-one-host", Yaml);
        using var operators = fixture.Installation.CreateClient("operator");
        await using var person = await fixture.SignInAsync("operator2");
        var holder = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-one-host", "INC-8301");
        await person.Page.GotoAsync($"/executions/{holder}");
        await person.WaitForStateAsync("Waiting for approval");
        using var paused = await operators.PostAsJsonAsync($"/api/v1/executions/{holder}/pause", new { reason = "the host is slow" });
        paused.IsSuccessStatusCode.ShouldBeTrue(await paused.Content.ReadAsStringAsync());

        var blocked = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-one-host", "INC-8302");
        await person.Page.GotoAsync($"/executions/{blocked}");

        await person.WaitForStateAsync("(blocked)");
        await person.Page.Locator(".outcome", new() { HasText = "Waiting for INC-8301, which holds the lock on blocked-1 and has been paused for" })
            .WaitForAsync();
        await person.Page.Locator(".outcome", new() { HasText = "the host is slow" }).WaitForAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Open INC-8301" }).ClickAsync();
        await person.WaitForStateAsync("Paused");
        foreach (var run in new[] { blocked, holder })
        {
            using var cancelled = await operators.PostAsJsonAsync($"/api/v1/executions/{run}/cancel", new { reason = "the test is over" });
            cancelled.IsSuccessStatusCode.ShouldBeTrue(await cancelled.Content.ReadAsStringAsync());
        }
    }
}

using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>Tests the console's main workflow with two users in separate browsers.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class WatchAndApproveTests(ConsoleFixture fixture, ITestOutputHelper output)
{
    [Fact]
    public async Task StartedAndWatched_ApprovedBySomebodyElse_Completes()
    {
        var (first, second) = (fixture.SignIn("operator"), fixture.SignIn("approver"));
        await using var operators = await first;
        await using var approver = await second;
        var session = await operators.Start("rb-gated", "INC-1042");
        await operators.SeesState("Waiting for approval");
        await operators.Page.GetByText("You need the approver role to approve or reject.").WaitForAsync();
        await operators.Output.GetByText("largest: debug.dump, 41 GiB", new() { Exact = true }).WaitForAsync();

        await approver.Page.GotoAsync("/approvals");
        await approver.Page.GetByRole(AriaRole.Link, new() { Name = "INC-1042" }).ClickAsync();
        var banner = approver.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });
        (await banner.Locator(".command").First.InnerTextAsync()).ShouldBe("/bin/echo emptied /srv/db/debug.dump");
        (await banner.InnerTextAsync()).ShouldContain("host:db-1");
        await banner.GetByLabel("Comment").FillAsync("The dump was copied to cold storage.");
        // Check on every animation frame in the operator's page, which shares the server's clock. This measures the WebSocket latency
        // without the test's own overhead.
        var seen = operators.Page.EvaluateAsync<long>("""
            () => new Promise(done => {
              const look = () => document.querySelector('.step[data-step="2"]:not([data-state=awaiting_approval])') ? done(Date.now()) : requestAnimationFrame(look)
              look()
            })
            """);
        await banner.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        var after = DateTimeOffset.FromUnixTimeMilliseconds(await seen) - await DecidedAt(session);
        output.WriteLine($"the approval was seen at the other browser {after.TotalMilliseconds:0} ms after it was given (the contract allows 2000)");

        await operators.SeesState("Completed");
        await approver.SeesState("Completed");
        await operators.SeesOutput([
            "volume /srv/db is 93% full",
            "largest: debug.dump, 41 GiB",
            "emptied /srv/db/debug.dump",
            "volume /srv/db is 41% full",
        ]);
        operators.Page.Url.ShouldEndWith($"/executions/{session}");
    }

    private async Task<DateTimeOffset> DecidedAt(long session)
    {
        using var api = fixture.Installation.Client("viewer");
        var view = await api.GetFromJsonAsync<JsonElement>(new Uri($"/api/v1/executions/{session}", UriKind.Relative));
        return view.GetProperty("approvals").EnumerateArray().Last().GetProperty("votes")[0].GetProperty("at").GetDateTimeOffset();
    }
}

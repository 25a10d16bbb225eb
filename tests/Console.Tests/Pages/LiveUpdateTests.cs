using System.Collections.Concurrent;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that pages receive pushed changes promptly and do not poll.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class LiveUpdateTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task LiveUpdates_TwoTabs_ShareOneEventStream()
    {
        await using var person = await fixture.SignInAsync("approver");
        using var operators = fixture.Installation.CreateClient("operator");
        var streamCount = 0;
        person.Page.Context.Request += (_, request) => streamCount += request.Url.EndsWith("/api/v1/events", StringComparison.Ordinal) ? 1 : 0;
        await person.Page.GotoAsync("/approvals");
        await person.WaitUntilLoadedAsync();
        var second = await person.Page.Context.NewPageAsync();
        await second.GotoAsync("/approvals");
        await second.Locator("#page[aria-busy=false]").WaitForAsync();

        var run = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-7991");

        foreach (var page in new[] { person.Page, second }) await page.GetByText("INC-7991").First.WaitForAsync();
        using var approvers = fixture.Installation.CreateClient("approver");
        using var response = await approvers.PostAsJsonAsync($"/api/v1/executions/{run}/approve", new { step_number = 2, approved = true });
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        foreach (var page in new[] { person.Page, second })
            await page.Locator(".approval-row", new() { HasText = "INC-7991" }).GetByText("Closed").WaitForAsync();
        streamCount.ShouldBe(1);
    }

    // Advances the page's clock by 30 seconds, which would trigger any polling timer.
    [Theory]
    [InlineData("/")]
    [NightlyData("/executions?show=all")]
    [NightlyData("/workers")]
    [NightlyData("/schedules")]
    public async Task LiveUpdates_IdleTab_SendsNoRequests(string path)
    {
        // Retry, because another test's run may finish meanwhile and cause a request, whereas polling would appear on every attempt. Each
        // attempt uses a new page, because another 30 seconds of silence would make the page drop its stream.
        var requests = await RecordIdleRequestsAsync(path);
        for (var tries = 2; tries <= 3 && requests.Count > 1; tries++) requests = await RecordIdleRequestsAsync(path);

        requests.ShouldBe(["/healthz"]);
    }

    private async Task<List<string>> RecordIdleRequestsAsync(string path)
    {
        await using var person = await fixture.SignInAsync("viewer");
        await person.Page.Clock.InstallAsync();
        await person.Page.RunAndWaitForResponseAsync(
            () => person.Page.GotoAsync(path), r => r.Url.EndsWith("/api/v1/events", StringComparison.Ordinal));
        await person.WaitUntilLoadedAsync();
        // The page may refetch data that changed just before it opened.
        await person.Page.Clock.RunForAsync(5000);
        await person.WaitUntilLoadedAsync();
        var requests = new ConcurrentQueue<string>();
        person.Page.Request += (_, request) => requests.Enqueue(new Uri(request.Url).AbsolutePath);
        await person.Page.Clock.RunForAsync(30_000);
        await person.Page.EvaluateAsync("() => fetch('/healthz')");
        return [.. requests];
    }
}

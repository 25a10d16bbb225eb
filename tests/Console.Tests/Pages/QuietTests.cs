using System.Collections.Concurrent;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that pages receive pushed changes promptly and do not poll.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class QuietTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Decision_ShowsInASecondTab_OverOneConnection()
    {
        await using var person = await fixture.SignIn("approver");
        using var operators = fixture.Installation.Client("operator");
        var streams = 0;
        person.Page.Context.Request += (_, request) => streams += request.Url.EndsWith("/api/v1/events", StringComparison.Ordinal) ? 1 : 0;
        await person.Page.GotoAsync("/approvals");
        await person.Loaded();
        var second = await person.Page.Context.NewPageAsync();
        await second.GotoAsync("/approvals");
        await second.Locator("#page[aria-busy=false]").WaitForAsync();

        var run = await Samples.Start(operators, "rb-gated", "INC-7991");

        foreach (var page in new[] { person.Page, second }) await page.GetByText("INC-7991").First.WaitForAsync();
        using var approvers = fixture.Installation.Client("approver");
        using var answer = await approvers.PostAsJsonAsync($"/api/v1/executions/{run}/approve", new { step_number = 2, approved = true });
        answer.IsSuccessStatusCode.ShouldBeTrue(await answer.Content.ReadAsStringAsync());
        foreach (var page in new[] { person.Page, second })
            await Assertions.Expect(page.GetByText("INC-7991")).ToHaveCountAsync(0, new() { Timeout = (float)Person.Patience.TotalMilliseconds });
        streams.ShouldBe(1);
    }

    // Advances the page's clock by 30 seconds, which would trigger any polling timer.
    [Theory]
    [InlineData("/")]
    [InlineData("/executions")]
    [InlineData("/workers")]
    [InlineData("/schedules")]
    public async Task IdleTab_AsksForNothing(string path)
    {
        // Retry, because another test's run may finish meanwhile and cause a request, whereas polling would appear on every attempt. Each
        // attempt uses a new page, because another 30 seconds of silence would make the page drop its stream.
        var asked = await AskedInHalfAMinute(path);
        for (var tries = 2; tries <= 3 && asked.Count > 1; tries++) asked = await AskedInHalfAMinute(path);

        asked.ShouldBe(["/healthz"]);
    }

    private async Task<List<string>> AskedInHalfAMinute(string path)
    {
        await using var person = await fixture.SignIn("viewer");
        await person.Page.Clock.InstallAsync();
        await person.Page.RunAndWaitForResponseAsync(
            () => person.Page.GotoAsync(path), r => r.Url.EndsWith("/api/v1/events", StringComparison.Ordinal));
        await person.Loaded();
        // The page may refetch data that changed just before it opened.
        await person.Page.Clock.RunForAsync(5000);
        await person.Loaded();
        var asked = new ConcurrentQueue<string>();
        person.Page.Request += (_, request) => asked.Enqueue(new Uri(request.Url).AbsolutePath);
        await person.Page.Clock.RunForAsync(30_000);
        await person.Page.EvaluateAsync("() => fetch('/healthz')");
        return [.. asked];
    }
}

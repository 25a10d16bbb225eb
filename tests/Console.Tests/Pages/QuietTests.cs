using System.Collections.Concurrent;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Pages are told what changed: they show it soon, and ask for nothing else.</summary>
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

    // The page's own clock goes on by half a minute, and with it all that would ask by itself.
    [Theory]
    [InlineData("/")]
    [InlineData("/executions")]
    [InlineData("/workers")]
    [InlineData("/schedules")]
    public async Task IdleTab_AsksForNothing(string path)
    {
        // A run of another test may end meanwhile, and the page asks for it; what asks by the clock does so each time. Each try has a page of its
        // own: a second half minute without a word would make it give up its stream.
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
        // What changed just before the page opened may be asked for once more.
        await person.Page.Clock.RunForAsync(5000);
        await person.Loaded();
        var asked = new ConcurrentQueue<string>();
        person.Page.Request += (_, request) => asked.Enqueue(new Uri(request.Url).AbsolutePath);
        await person.Page.Clock.RunForAsync(30_000);
        await person.Page.EvaluateAsync("() => fetch('/healthz')");
        return [.. asked];
    }
}

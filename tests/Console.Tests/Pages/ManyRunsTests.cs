using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests the console on a busy instance: 200 runs, long names and many connected browsers.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ManyRunsTests(ConsoleFixture fixture)
{
    private const int Tabs = 200;
    private const string Long = "CHG-2026-replacement-of-the-payment-database-";
    private static readonly Uri History = new("/api/v1/demo/history", UriKind.Relative);

    [Fact]
    public async Task TwoHundredRuns_FitEachScreen_AndAScreenHoldsManyOfThem()
    {
        using var admin = fixture.Installation.Client("admin");
        using var operators = fixture.Installation.Client("operator");
        using (var made = await admin.PostAsJsonAsync(History, new { runs = 200, days = 14 })) made.IsSuccessStatusCode.ShouldBeTrue();
        var waiting = new List<long>();
        try
        {
            foreach (var n in Enumerable.Range(1, 22)) waiting.Add(await Samples.Start(operators, "rb-gated", $"{Long}{n}"));
            await using var person = await fixture.SignIn("all_roles", 1440, 900);
            foreach (var (path, rows, least) in new[] { ("/", ".line", 20), ("/executions", "[data-session]", 10) })
            {
                await person.Page.GotoAsync(path);
                await person.Page.Locator(rows).Nth(least).WaitForAsync();
                await person.Loaded();
                (await InSight(person.Page, rows)).ShouldBeGreaterThanOrEqualTo(least, path);
                // A team's ticket IDs differ only at the end.
                await person.Page.GetByRole(AriaRole.Link, new() { Name = Long + "7", Exact = true }).First.WaitForAsync();
                (await PageCheck.Problems(person, path == "/" ? "console-home-full" : "console-runs-full")).ShouldBeEmpty();
            }
        }
        finally
        {
            using var removed = await admin.DeleteAsync(History);
            foreach (var run in waiting)
            {
                using var cancelled = await operators.PostAsJsonAsync(new Uri($"/api/v1/executions/{run}/cancel", UriKind.Relative), new { reason = "seen" });
            }
        }
    }

    [Fact]
    public async Task TwoHundredOpenTabs_HearOfARun_AndThePageShowsIt()
    {
        using var operators = fixture.Installation.Client("operator");
        await using var person = await fixture.SignIn("viewer");
        await person.Page.GotoAsync("/executions");
        await person.Loaded();
        // A browser shares one event stream among its tabs, so each connection represents a separate browser.
        var tabs = await Task.WhenAll(Enumerable.Range(0, Tabs).Select(n => Open(fixture.TokenOf($"viewer-{n % 20}", "viewer"))));
        try
        {
            var run = await Samples.Start(operators, "rb-gated", "INC-7200");

            await person.Page.GetByText("INC-7200").First.WaitForAsync();
            await Task.WhenAll(tabs.Select(t => Hears(t, $"\"{run}\""))).WaitAsync(Person.Patience);
        }
        finally
        {
            foreach (var tab in tabs) tab.Dispose();
        }
    }

    private async Task<Tab> Open(string token)
    {
        var client = new HttpClient { BaseAddress = fixture.Address };
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return new(client, new(await client.GetStreamAsync(new Uri("/api/v1/events", UriKind.Relative))));
    }

    private static async Task Hears(Tab tab, string change)
    {
        while (await tab.Lines.ReadLineAsync() is { } line)
        {
            if (line.StartsWith("data: ", StringComparison.Ordinal) && line.Contains(change, StringComparison.Ordinal)) return;
        }

        throw new ShouldAssertException("the stream ended before " + change);
    }

    private sealed record Tab(HttpClient Client, StreamReader Lines) : IDisposable
    {
        public void Dispose()
        {
            Lines.Dispose();
            Client.Dispose();
        }
    }

    private static Task<int> InSight(IPage page, string rows) => page.EvaluateAsync<int>(
        """
        rows => [...document.querySelectorAll(rows)].filter(e => { const r = e.getBoundingClientRect(); return r.top >= 0 && r.bottom <= innerHeight }).length
        """,
        rows);
}

using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests the console on a busy instance: many runs, long names and many connected browsers.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class BusyInstanceTests(ConsoleFixture fixture)
{
    private const int TabCount = 200;
    private const string LongTicketPrefix = "CHG-2026-replacement-of-the-payment-database-";
    private const string LongUserName = "maximiliane.wohlgemuth@example.com";
    private static readonly Uri DemoHistoryUri = new("/api/v1/demo/history", UriKind.Relative);

    [Fact]
    public async Task SessionLists_ManySessions_ShowManyRowsWithoutLayoutProblems()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        using var operators = fixture.Installation.CreateClient("operator");
        using var colleague = fixture.Installation.CreateClient();
        colleague.DefaultRequestHeaders.Authorization = new("Bearer", fixture.CreateToken(LongUserName, "operator"));
        var runs = NightlyRun.IsActive ? 200 : 60;
        using (var seeded = await admin.PostAsJsonAsync(DemoHistoryUri, new { runs, days = 14 })) seeded.IsSuccessStatusCode.ShouldBeTrue();
        var waiting = new List<long>();
        try
        {
            // The filters offer the requesters of recent runs.
            waiting.Add(await ConsoleTestRunbooks.StartSessionAsync(colleague, "rb-gated", "INC-7199"));
            foreach (var n in Enumerable.Range(1, 22)) waiting.Add(await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", $"{LongTicketPrefix}{n}"));
            await using var person = await fixture.SignInAsync("all_roles", 1440, 900);
            foreach (var (path, rowSelector, minRows) in new[] { ("/", ".line", 20), ("/executions?show=all", "[data-session]", 10) })
            {
                await person.Page.GotoAsync(path);
                await person.Page.Locator(rowSelector).Nth(minRows).WaitForAsync();
                await person.WaitUntilLoadedAsync();
                (await CountVisibleRowsAsync(person.Page, rowSelector)).ShouldBeGreaterThanOrEqualTo(minRows, path);
                // A team's ticket IDs differ only at the end.
                await person.Page.GetByRole(AriaRole.Link, new() { Name = LongTicketPrefix + "7", Exact = true }).First.WaitForAsync();
                (await PageQualityChecker.FindProblemsAsync(person, path == "/" ? "console-home-full" : "console-runs-full")).ShouldBeEmpty();
            }
        }
        finally
        {
            using var removed = await admin.DeleteAsync(DemoHistoryUri);
            foreach (var run in waiting)
            {
                var requester = run == waiting[0] ? colleague : operators;
                using var cancelled = await requester.PostAsJsonAsync($"/api/v1/executions/{run}/cancel", new { reason = "seen" });
            }
        }
    }

    [Fact]
    public async Task EventStream_200OpenTabs_AllReceiveNewSession()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        await using var person = await fixture.SignInAsync("viewer");
        await person.Page.GotoAsync("/executions?show=all");
        await person.WaitUntilLoadedAsync();
        // A browser shares one event stream among its tabs, so each connection represents a separate browser.
        var tabs = await Task.WhenAll(Enumerable.Range(0, TabCount).Select(n => OpenEventStreamAsync(fixture.CreateToken($"viewer-{n % 20}", "viewer"))));
        try
        {
            var run = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-7200");

            await person.Page.GetByText("INC-7200").First.WaitForAsync();
            await Task.WhenAll(tabs.Select(t => WaitForChangeAsync(t, $"\"{run}\""))).WaitAsync(BrowserUser.WaitTimeout);
        }
        finally
        {
            foreach (var tab in tabs) tab.Dispose();
        }
    }

    private async Task<EventStreamTab> OpenEventStreamAsync(string token)
    {
        var client = new HttpClient { BaseAddress = fixture.Address };
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return new(client, new(await client.GetStreamAsync(new Uri("/api/v1/events", UriKind.Relative))));
    }

    private static async Task WaitForChangeAsync(EventStreamTab tab, string change)
    {
        while (await tab.Lines.ReadLineAsync() is { } line)
        {
            if (line.StartsWith("data: ", StringComparison.Ordinal) && line.Contains(change, StringComparison.Ordinal)) return;
        }

        throw new ShouldAssertException("the stream ended before " + change);
    }

    private sealed record EventStreamTab(HttpClient Client, StreamReader Lines) : IDisposable
    {
        public void Dispose()
        {
            Lines.Dispose();
            Client.Dispose();
        }
    }

    private static Task<int> CountVisibleRowsAsync(IPage page, string rowSelector) => page.EvaluateAsync<int>(
        """
        async rows => {
          await document.fonts.ready
          return [...document.querySelectorAll(rows)].map(e => e.getBoundingClientRect()).filter(r => r.top >= 0 && r.bottom <= innerHeight).length
        }
        """,
        rowSelector);
}

using System.Net.Http.Headers;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Checks the accessibility and layout of every page, with data, on three screen sizes and in both themes.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class EveryPageTests(ConsoleFixture fixture)
{
    private const string Agent = """
        {"kind":"agent","owner":"olga","team":"Site reliability","description":"Looks at full disks and asks for the clean-up",
         "runbooks":["rb-disk-*","rb-host-health"],"environments":["dev","staging"],"starts_per_day":20,"starts_per_host_per_day":3}
        """;

    private static readonly (string Address, string Name)[] Pages =
    [
        ("/", "home"), ("/executions", "runs"), ("/investigations", "investigations"), ("/approvals", "approvals"), ("/workers", "workers"), ("/runbooks", "runbooks"),
        ("/runbooks/rb-gated", "runbook"), ("/runbooks/rb-gated?tab=runs", "runbook-runs"), ("/runbooks/rb-gated?tab=source", "runbook-source"),
        ("/schedules", "schedules"), ("/assurance", "assurance"), ("/assurance?part=handoff", "handoff"),
    ];

    // Other roles see these pages without the controls.
    private static readonly (string Address, string Name)[] AdminPages =
    [
        ("/runbooks/rb-gated?edit=1", "editor"), ("/hosts", "hosts"), ("/accounts", "accounts"),
        ("/accounts?name=disk-triage-of-the-payments-team", "account"), ("/accounts?name=ci", "account-disabled"), ("/break-glass", "break-glass"),
        ("/settings", "settings"), ("/people", "people"), ("/agents", "agents"), ("/policy", "policy"), ("/sources", "sources"),
    ];

    private static readonly (string Address, string Name)[] AuditorPages = [("/audit", "audit"), ("/audit?tab=report", "report")];

    [Fact]
    public async Task EveryPage_FitsEachScreen_AndHasNothingThatAxeFinds()
    {
        await Fill();
        using var operators = fixture.Installation.Client("operator");
        var session = await Samples.Start(operators, "rb-gated", "INC-1188");
        var other = await Samples.Start(operators, "rb-undo", "INC-1189");
        await Samples.Start(operators, "rb-gated", "CHG-2026-production-database-failover-0042");
        (string, string)[] ofRuns = [($"/executions/compare?a={other}&b={session}", "compare"), ($"/executions/{session}?step=2", "run")];

        // Run three users in parallel, so that one page is checked while another loads.
        var found = await Task.WhenAll(
            Look("operator_approver", [.. Pages, .. ofRuns], LookAtTabs), Look("admin", AdminPages), Look("auditor", AuditorPages));

        found.SelectMany(f => f).ShouldBeEmpty();
    }

    private static async Task<IEnumerable<string>> LookAtTabs(Person person)
    {
        var found = new List<string>();
        foreach (var tab in new[] { "Timeline", "Plan", "Events", "Evidence" })
        {
            await person.Page.GetByRole(AriaRole.Tab, new() { Name = tab }).ClickAsync();
            await person.Page.Locator($"#tab-panel[aria-labelledby=tab-{tab.ToLowerInvariant()}]").WaitForAsync();
            await person.Loaded();
            found.AddRange(await PageCheck.Violations(person.Page, "'#tab-panel'", tab));
            if (tab == "Timeline") found.AddRange(await Layout.Problems(person.Page));
        }

        return found;
    }

    private async Task<List<string>> Look(string subject, (string, string)[] pages, Func<Person, Task<IEnumerable<string>>>? last = null)
    {
        await using var person = await fixture.SignIn(subject, 1440, 900);
        // An instance may not have release assurance. Its pages then show a notice, and the browser logs the 404.
        person.Expected = complaint =>
            complaint.Contains("/runtime/", StringComparison.Ordinal) || complaint.Contains("/saas/", StringComparison.Ordinal);
        var found = new List<string>();
        foreach (var (address, name) in pages)
        {
            await person.Page.GotoAsync(address);
            await person.Loaded();
            found.AddRange(await PageCheck.Problems(person, "console-" + name));
        }

        if (last is not null) found.AddRange(await last(person));
        return found;
    }

    /// <summary>Creates service accounts with many details to display.</summary>
    private async Task Fill()
    {
        using var admin = fixture.Installation.Client("admin");
        await Send(admin, HttpMethod.Put, "accounts/disk-triage-of-the-payments-team", Agent);
        await Send(admin, HttpMethod.Post, "accounts/disk-triage-of-the-payments-team/tokens", "{}");
        await Send(admin, HttpMethod.Put, "accounts/ci", """{"kind":"account"}""");
        await Send(admin, HttpMethod.Post, "accounts/ci/disable", """{"reason":"its token was seen in a public log"}""");
    }

    private static async Task Send(HttpClient client, HttpMethod method, string path, string body)
    {
        using var content = new StringContent(body, new MediaTypeHeaderValue("application/json"));
        using var request = new HttpRequestMessage(method, new Uri($"/api/v1/{path}", UriKind.Relative)) { Content = content };
        using var answer = await client.SendAsync(request);
        answer.IsSuccessStatusCode.ShouldBeTrue(await answer.Content.ReadAsStringAsync());
    }
}

using System.IO.Compression;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that auditors can filter the audit log and download the evidence for a period.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class AuditPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task AuditLog_Filtered_CsvContainsSameEntries()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-6201");
        await using var auditor = await fixture.SignInAsync("auditor");
        var page = auditor.Page;
        await page.GotoAsync("/audit");

        await page.GetByLabel("Object", new() { Exact = true }).FillAsync($"Run {session}");
        await page.GetByLabel("Action", new() { Exact = true }).FillAsync("session.create");
        await page.GetByText("1 entry", new() { Exact = true }).WaitForAsync();

        var download = await page.RunAndWaitForDownloadAsync(() => page.GetByRole(AriaRole.Button, new() { Name = "Download as CSV" }).ClickAsync());
        var lines = await File.ReadAllLinesAsync(await download.PathAsync());
        lines.Length.ShouldBe(2);
        lines[1].ShouldContain($",operator,session.create,session:{session},ok,");
    }

    [Fact]
    public async Task AuditLog_FinishedRun_IsOneLineWithItsTitle()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-6203");
        using var cancelled = await operators.PostAsJsonAsync($"/api/v1/executions/{session}/cancel", new { reason = "done" });
        await using var auditor = await fixture.SignInAsync("auditor");

        await auditor.Page.GotoAsync($"/audit?object=session:{session}");

        var lines = auditor.Page.Locator(".audit-table tbody tr");
        await lines.Filter(new() { HasText = "Run: create" }).GetByText($"Run {session}: ").WaitForAsync();
        var actions = await lines.Locator("td:nth-child(3)").AllInnerTextsAsync();
        // A worker's report that loses the race with the cancellation is a denial, which has a line of its own.
        actions.Where(action => action.StartsWith("Run:", StringComparison.Ordinal)).ShouldBe(["Run: cancel", "Run: create"]);
    }

    [Fact]
    public async Task AuditReport_LastWeeksProdChanges_AreExportedInFourActions()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var change = await StartAsync(new { command = "touch flag", rollback = "rm flag", environment = "prod", ticket_id = "INC-6204" });
        var read = await StartAsync(new { command = "uptime", environment = "prod", ticket_id = "INC-6204" });
        await using var auditor = await fixture.SignInAsync("auditor");
        var page = auditor.Page;
        await page.GotoAsync("/audit");

        await page.GetByRole(AriaRole.Tab, new() { Name = "Evidence report" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Last 7 days" }).ClickAsync();
        await page.GetByLabel("Environment").SelectOptionAsync("prod");
        await page.Locator(".report[aria-busy=false]").WaitForAsync();
        var download = await page.RunAndWaitForDownloadAsync(
            () => page.GetByRole(AriaRole.Button, new() { Name = "Download signed evidence" }).ClickAsync());

        await using var zip = await ZipFile.OpenReadAsync(await download.PathAsync());
        zip.Entries.ShouldContain(e => e.FullName == $"evidence-{change}.zip");
        zip.Entries.ShouldNotContain(e => e.FullName == $"evidence-{read}.zip");

        async Task<long> StartAsync(object request)
        {
            using var response = await operators.PostAsJsonAsync("/api/v1/commands", request);
            response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
            var run = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("session_id").GetInt64();
            using var cancelled = await operators.PostAsJsonAsync($"/api/v1/executions/{run}/cancel", new { reason = "done" });
            return run;
        }
    }

    [Fact]
    public async Task AuditReport_ShowsRequesterAndDownloadsEvidence()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-6202");
        await using var auditor = await fixture.SignInAsync("auditor");
        var page = auditor.Page;

        await page.GotoAsync("/audit?tab=report&environment=dev&show=all");

        var run = page.GetByRole(AriaRole.Region, new() { Name = $"Run {session}", Exact = true });
        await run.GetByText("by operator").WaitForAsync();
        await run.GetByText("intact").WaitForAsync();
        await page.Locator(".report[aria-busy=false]").WaitForAsync();
        var download = await page.RunAndWaitForDownloadAsync(
            () => page.GetByRole(AriaRole.Button, new() { Name = "Download signed evidence" }).ClickAsync());
        await using var zip = await ZipFile.OpenReadAsync(await download.PathAsync());
        zip.Entries.ShouldContain(e => e.FullName == $"evidence-{session}.zip");
    }
}

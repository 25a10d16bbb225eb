using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Hosts;

/// <summary>Verifies that approvers see the previewed change for each host when they review a step.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ApprovalPreviewTests(ConsoleFixture fixture)
{
    private const string Runbook = """
        runbook_id: rb-preview-group
        title: Another greeting
        steps:
          - name: Each host
            hosts: host-1, host-2, host-3
            steps:
              - {name: Prepare, command: [touch, /tmp/greeting], irreversible: true}
              - name: Write the greeting
                critical: true
                preview: {shell: true, command: "echo welcome | diff -u /dev/null - || [ $? -eq 1 ]"}
                shell: true
                command: "echo welcome >/tmp/greeting"
                rollback: {command: [rm, /tmp/greeting]}
              - name: Write the name
                preview: {shell: true, command: "echo {{host.name}} | diff -u /dev/null - || [ $? -eq 1 ]"}
                shell: true
                command: "echo {{host.name}} >/tmp/name"
        """;

    [SshHostsFact]
    public async Task Approval_Wildcard_ShowsASampleAndDownloadsTheFullList()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-matches", """
            runbook_id: rb-matches
            hosts: host-1
            steps:
              - {name: Prepare, confidence_score: 1.0, command: "for n in $(seq 25); do echo old >/tmp/'<b>'$n.old; done"}
              - {name: Clean up, critical: true, preview: auto, command: "rm /tmp/*.old"}
            """);
        using var operators = fixture.Installation.CreateClient("operator");
        using var started = await operators.PostAsJsonAsync(
            "/api/v1/executions", new { ticket_id = "CHG-7401", runbook_id = "rb-matches", environment_profile = "dev-flex" });
        started.IsSuccessStatusCode.ShouldBeTrue(await started.Content.ReadAsStringAsync());
        await using var person = await fixture.SignInAsync("approver");
        await person.Page.GotoAsync($"/executions/{(await started.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("session_id")}");
        var panel = person.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });

        await panel.GetByText("delete 25 entries, 100 bytes").WaitForAsync();
        await panel.GetByText("/tmp/<b>1.old").WaitForAsync();
        var download = await person.Page.RunAndWaitForDownloadAsync(() => panel.GetByText("Download the full list").ClickAsync());

        (await File.ReadAllLinesAsync(await download.PathAsync())).Count(line => line.EndsWith(".old", StringComparison.Ordinal)).ShouldBe(25);
        await panel.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        await person.WaitForStateAsync("Completed");
    }

    [SshHostsFact]
    public async Task Approval_StepGroupWithPreviews_ShowsChangesAndEachCommandOnce()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-preview-group", Runbook);
        using var operators = fixture.Installation.CreateClient("operator");
        using var started = await operators.PostAsJsonAsync("/api/v1/executions", new
        {
            ticket_id = "CHG-7400",
            runbook_id = "rb-preview-group",
            environment_profile = "dev-flex",
        });
        started.IsSuccessStatusCode.ShouldBeTrue(await started.Content.ReadAsStringAsync());
        var run = (await started.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("session_id").GetInt64();
        await using var person = await fixture.SignInAsync("approver");
        // Simulate a page that requests the approval list just before the approval appears in it.
        var isEarly = true;
        await person.Page.RouteAsync("**/api/v1/approvals?*state=all*", async route =>
        {
            if (!isEarly) await route.ContinueAsync();
            else await route.FulfillAsync(new() { ContentType = "application/json", Body = """{"items":[]}""" });
            isEarly = false;
        });
        await person.Page.GotoAsync($"/executions/{run}");

        var approvalPanel = person.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });
        var plannedChanges = approvalPanel.GetByRole(AriaRole.Group, new() { Name = "Planned changes" });
        // The page shows everything that the approval covers: one diff shared by all hosts, and one per host.
        await plannedChanges.GetByText("+welcome").First.WaitForAsync();
        foreach (var host in new[] { "+host-1", "+host-2", "+host-3" }) (await plannedChanges.GetByText(host).CountAsync()).ShouldBe(1, host);
        (await approvalPanel.GetByText("echo welcome >/tmp/greeting").CountAsync()).ShouldBe(1);
        await approvalPanel.GetByText("No automatic undo, other steps can be").WaitForAsync();

        await approvalPanel.GetByText("Details", new() { Exact = true }).ClickAsync();
        (await approvalPanel.GetByText("3 hosts over SSH (no sandbox)").First.InnerTextAsync()).ShouldContain("host-1 (");

        // The preview is generated again just before the step runs, at a later time, and must still match.
        await approvalPanel.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        await person.WaitForStateAsync("Completed");
        await Assertions.Expect(person.Page.Locator(".host-grid tbody tr")).ToHaveCountAsync(3);
        await Assertions.Expect(person.Page.Locator(".host-grid thead th"))
            .ToHaveTextAsync(["Hosts: 3 succeeded", "Prepare", "Write the greeting", "Write the name"]);
        await Assertions.Expect(person.Page.Locator(".step-name")).ToHaveTextAsync(["Prepare", "Write the greeting", "Write the name"]);
        var summary = person.Page.GetByRole(AriaRole.Region, new() { Name = "Summary" });
        await summary.GetByText("+welcome").WaitForAsync();
        await summary.GetByText("approver approved it").WaitForAsync();
        await summary.GetByRole(AriaRole.Link, new() { Name = "host-2" }).WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(person, "console-finished-change")).ShouldBeEmpty();
        await AssertPreviewsArePartOfTheirStepsAsync(person.Page, run);

        await using var auditor = await fixture.SignInAsync("auditor");
        await auditor.Page.GotoAsync("/audit?tab=report");
        var report = auditor.Page.GetByRole(AriaRole.Region, new() { Name = $"Run {run}", Exact = true });
        await report.GetByText("Preview: Succeeded").First.ScrollIntoViewIfNeededAsync();
        await PageQualityChecker.SaveScreenshotAsync(auditor.Page, "console-report-preview");
        await Assertions.Expect(report.Locator("tbody tr")).ToHaveCountAsync(9);
        await Assertions.Expect(report.Locator(".report-preview")).ToHaveCountAsync(4);
    }

    [SshHostsFact]
    public async Task StartForm_PreviewNeedsApproval_ShowsItInsideItsStep()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-unproven-preview", """
            runbook_id: rb-unproven-preview
            hosts: host-1
            steps:
              - {name: Stop the service, critical: true, command: [touch, /tmp/stop], preview: {command: [rm, -rf, /tmp/plan]}}
            """);
        await using var person = await fixture.SignInAsync("operator");

        await person.Page.GotoAsync("/executions/new?runbook=rb-unproven-preview&profile=dev-flex");
        await person.Page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("CHG-7402");

        await person.Page.Locator("[data-startable]").WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(person.Page, "console-start-preview");
        await Assertions.Expect(person.Page.Locator("[data-startable] > header")).ToContainTextAsync("1 step, 1 requires approval");
        await Assertions.Expect(person.Page.Locator("[data-step='2'] [data-step='1'] > details > summary")).ToContainTextAsync("Requires approval");
    }

    private static async Task AssertPreviewsArePartOfTheirStepsAsync(IPage page, long run)
    {
        await page.GetByRole(AriaRole.Tab, new() { Name = "Plan" }).ClickAsync();
        // The rule that makes the first step wait names the critical one, and not its hidden number.
        await Assertions.Expect(page.Locator(".plan article").First).ToContainTextAsync("“Write the greeting (host-1)” is critical");
        var step = page.Locator(".plan article", new() { Has = page.Locator("h2", new() { HasText = "Write the greeting" }) }).First;
        await step.GetByText("Preview details").ClickAsync();
        await step.Locator(".plan-preview").GetByText("echo welcome | diff").First.ScrollIntoViewIfNeededAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "console-plan-preview");
        await Assertions.Expect(page.Locator(".plan article")).ToHaveCountAsync(9);

        await page.GotoAsync("/executions?text=CHG-7400");
        await page.GetByTitle("9 of 9 steps done").WaitForAsync();

        await page.GotoAsync("/hosts/host-2");
        var activity = page.GetByRole(AriaRole.Region, new() { Name = "Activity" }).Locator($"a[href^='/executions/{run}?']");
        await activity.First.WaitForAsync();
        await Assertions.Expect(activity).ToHaveCountAsync(3);
    }
}

using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>Tests a ticket's page, and what Home and the lists say about its runs.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class TicketPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task TicketLink_OnlyARunbookRun_OpensThePageWithUndoTimelineAndEvidence()
    {
        await VolumeRunbook.SaveAsync(fixture);
        var run = await VolumeRunbook.RunToCompletionAsync(fixture, "acme/shop#77", "/srv/ticket");
        await using var person = await fixture.SignInAsync("operator");
        var page = person.Page;
        await page.GotoAsync($"/executions/{run}");

        await page.Locator(".ticket-link").ClickAsync();

        await page.GetByRole(AriaRole.Region, new() { Name = "Activity" }).Locator($"a[href='/executions/{run}']").WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Undo changes" }).WaitForAsync();
        var timeline = await page.RunAndWaitForDownloadAsync(() => ClickAsync(page, "Export timeline"));
        timeline.SuggestedFilename.ShouldBe("timeline-acme-shop-77.md");
        (await File.ReadAllTextAsync(await timeline.PathAsync())).ShouldContain($"## Run {run}");
        await page.ReloadAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Download evidence" }).WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(person, "console-ticket")).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task PartlyAppliedCommand_IsToldTruly_StaysOnHomeAfterARead_AndIsFoundByItsTitle()
    {
        await fixture.Hosts!.RunCommandAsync("host-1", """printf '#!/bin/sh\ntouch /home/deploy/migrated\n' >migrate; chmod +x migrate""");
        await using var person = await fixture.SignInAsync("operator2");
        await using var approver = await fixture.SignInAsync("approver");
        using var api = fixture.Installation.CreateClient("operator2");
        var page = person.Page;
        await page.GotoAsync("/");
        await page.GetByLabel("Target").FillAsync("host-1");
        await page.GetByLabel("Command or query").FillAsync("/home/deploy/migrate");
        await page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("PART-1");
        await ClickAsync(page, "Add to queue");
        await page.GetByLabel("Command or query").FillAsync("mkdir /home/deploy/migrate");
        await page.GetByLabel("Rollback command").FillAsync("auto");
        await ClickAsync(page, "Add to queue");
        await page.GetByText("2 commands queued").WaitForAsync();
        await ClickAsync(page, "Submit queue");
        var address = (await page.Locator(".block-output a").GetAttributeAsync("href"))!;
        await approver.Page.GotoAsync(address);
        await ClickAsync(approver.Page, "Approve");

        await page.Locator(".block-output").GetByText("Partly applied").WaitForAsync();
        (await page.InnerTextAsync(".block-output")).ShouldNotContain("Nothing was changed");
        await PageQualityChecker.SaveScreenshotAsync(page, "console-partly-applied");

        using var read = await api.PostAsJsonAsync("/api/v1/commands", new { command = "uname", hosts = "host-1".Split(), ticket_id = "PART-1" });
        await page.GotoAsync($"/executions/{(await read.Content.ReadFromJsonAsync<JsonNode>())!["session_id"]}");
        await person.WaitForStateAsync("Completed");
        await page.Locator(".ticket-link").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Close investigation" }).WaitForAsync();
        await page.GotoAsync("/");
        var title = $"{(await api.GetFromJsonAsync<JsonNode>($"/api/v1{address}"))!["recap"]!["headline"]}";
        await page.GetByRole(AriaRole.Region, new() { Name = "Failed" }).GetByText(title).WaitForAsync();
        await page.GotoAsync($"/executions?text={Uri.EscapeDataString(title)}");
        await page.Locator(".run-title", new() { HasText = title }).WaitForAsync();
        await page.GotoAsync("/hosts/host-1");
        await page.GetByRole(AriaRole.Region, new() { Name = "Access" }).GetByText("operator2").First.ScrollIntoViewIfNeededAsync();
        (await PageQualityChecker.FindProblemsAsync(person, "console-host-access")).ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task Rerun_OnFailedHosts_NamesOnlyThose()
    {
        await fixture.Hosts!.RunCommandAsync("host-1", "touch ready");
        await fixture.Hosts.RunCommandAsync("host-2", "touch ready");
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-ready", """
            title: Check readiness
            inputs: [{name: servers, type: hosts}]
            steps: [{name: Look, hosts: "{{inputs.servers}}", command: [ls, /home/deploy/ready], on_failure: fail, confidence_score: 0.99}]
            """);
        using var api = fixture.Installation.CreateClient("operator");
        var inputs = new { servers = "host-1, host-2, host-3" };
        using var started = await api.PostAsJsonAsync(
            "/api/v1/executions", new { ticket_id = "READY-1", runbook_id = "rb-ready", environment_profile = "dev-flex", inputs });
        started.IsSuccessStatusCode.ShouldBeTrue(await started.Content.ReadAsStringAsync());
        await using var person = await fixture.SignInAsync("operator");
        await person.Page.GotoAsync($"/executions/{(await started.Content.ReadFromJsonAsync<JsonNode>())!["session_id"]}");

        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Rerun on failed hosts" }).ClickAsync();

        await person.Page.Locator(".start > :not(form)").GetByText("host-3").First.WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(person.Page, "console-rerun");
        (await person.Page.InnerTextAsync(".start")).ShouldNotContain("host-1");
    }

    [Fact]
    public async Task RejectedRun_IsRequestedAgain_TheApproverSeesTheExplanation()
    {
        await using var person = await fixture.SignInAsync("operator2");
        await using var approver = await fixture.SignInAsync("approver2");
        var run = await person.StartSessionAsync("rb-undo", "INC-2002");
        await approver.Page.GotoAsync($"/executions/{run}");
        var request = approver.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });
        await request.GetByLabel("Comment").FillAsync("The replica is behind.");
        await ClickAsync(approver.Page, "Reject");

        await ClickAsync(person.Page, "Request approval again");
        await person.Page.GetByRole(AriaRole.Dialog).GetByLabel("Reason").FillAsync("It has caught up.");
        await person.Page.Keyboard.PressAsync("Control+Enter");

        await request.GetByText("It has caught up.").WaitForAsync();
        await ClickAsync(approver.Page, "Approve");
        await person.WaitForStateAsync("Completed");
    }

    [Fact]
    public async Task Controls_OpenedFromTheReport_KeepAndNameItsPeriod()
    {
        await using var auditor = await fixture.SignInAsync("auditor");
        await auditor.Page.GotoAsync("/audit?tab=report&from=2020-12-01&to=2020-12-31");

        await auditor.Page.GetByRole(AriaRole.Tab, new() { Name = "Controls" }).ClickAsync();
        await ClickAsync(auditor.Page, "Check controls");

        await auditor.Page.GetByText("Checked the runs requested from 2020-12-01 00:00:00 to 2021-01-01 00:00:00").WaitForAsync();
    }

    private static Task ClickAsync(IPage page, string button) => page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();
}

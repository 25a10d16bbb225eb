using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Schedules;

[Collection(ConsoleCollection.Name)]
public sealed class StandingApprovalPageTests(ConsoleFixture fixture)
{
    private const string Runbook = """
        runbook_id: rb-clean
        title: Reset the cache
        environments: [staging, prod]
        inputs: [{name: cache, type: string, default: pages}]
        steps: [{name: Reset, command: [touch, "reset-{{inputs.cache}}"], rollback: {command: [touch, kept]}}]
        """;

    private const string Rules = """
        [{"name":"full","when":[],"ticket":"INC-1","runbook":"rb-clean","environment_profile":"prod-standard","inputs":{"cache":"{{/labels/cache}}"}}]
        """;

    private readonly List<string> _problems = [];

    [Fact]
    public async Task RoutineWork_IsRequestedApprovedListedAndRevoked()
    {
        await using var installation = await StartServerAsync();
        await AddScheduleAsync(installation);
        await using var requester = await SignInAsync(installation, "operator");
        await using var approver = await SignInAsync(installation, "approver");

        await AddWebhookAsync(installation);
        await RequestForWebhookAsync(requester);
        await ApproveAsync(approver, requester, "Approve for 30 days", "console-standing-review");
        await requester.Page.GotoAsync("/schedules?name=nightly");
        await ClickAsync(requester, "Request standing approval", "console-schedule-offer");
        await ClickAsync(requester, "Request");
        await ApproveAsync(approver, requester, "Approve for 30 days");
        await requester.Page.GotoAsync("/schedules?name=nightly");
        await requester.Page.GetByText("Runs start in prod under grant-").WaitForAsync();
        await ClickAsync(requester, "Run now");
        await requester.Page.Locator("dialog").GetByRole(AriaRole.Button, new() { Name = "Run now" }).ClickAsync();
        await requester.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" }).GetByText("grant-").WaitForAsync();
        await CheckAsync(requester, "console-not-covered");
        await ApproveAsync(approver, requester, "Approve");

        await ScheduleRunAsync(requester);
        await ApproveAsync(approver, requester, "Approve", "console-window-review");
        await requester.Page.GetByText("Scheduled", new() { Exact = true }).First.WaitForAsync();
        await CheckAsync(requester, "console-scheduled-run");

        await RevokeAsync(approver);
        await RequestForGroupAsync(requester);
        _problems.ShouldBeEmpty();
    }

    private async Task AddWebhookAsync(RunningInstallation installation)
    {
        await using var admin = await SignInAsync(installation, "admin");
        var page = admin.Page;
        await page.GotoAsync("/hooks");
        await ClickAsync(admin, "Add webhook");
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("alerts");
        await page.GetByLabel("Rules").SetEditorTextAsync(Rules);
        await ClickAsync(admin, "Add");
        await ClickAsync(admin, "Done");
        await page.GetByText("Each run of this rule waits").WaitForAsync();
        await CheckAsync(admin, "console-hook-offer");
    }

    private async Task RequestForWebhookAsync(BrowserUser requester)
    {
        var page = requester.Page;
        await page.GotoAsync("/hooks?name=alerts");
        await ClickAsync(requester, "Request standing approval");
        await page.GetByLabel("Allowed values of cache").FillAsync("pages\nimages");
        await page.GetByLabel("Reason").FillAsync("It fills up at night");
        _problems.AddRange(await PageQualityChecker.FindAccessibilityViolationsAsync(page, "'dialog'", "the request form"));
        await ClickAsync(requester, "Request");
    }

    private async Task RequestForGroupAsync(BrowserUser requester)
    {
        await requester.Page.GotoAsync("/approvals");
        await ClickAsync(requester, "Request standing approval", "console-operator-approvals");
        var form = requester.Page.Locator("dialog");
        await form.GetByText("Reset the cache").ClickAsync();
        await form.GetByLabel("Environment").SelectOptionAsync("prod");
        await form.GetByLabel("Name", new() { Exact = true }).FillAsync("sre");
        await form.GetByLabel("Allowed values of cache").FillAsync("pages");
        await form.GetByLabel("Max runs").FillAsync("5");
        await ClickAsync(requester, "Request");
        await requester.Page.GetByText("5 runs in 1 hour").WaitForAsync();
    }

    private async Task ScheduleRunAsync(BrowserUser requester)
    {
        var page = requester.Page;
        await page.GotoAsync("/executions/new?runbook=rb-clean&profile=prod-standard");
        await page.GetByLabel("When", new() { Exact = true }).SelectOptionAsync("later");
        await page.GetByLabel("Start time").FillAsync(DateTime.UtcNow.AddDays(2).ToString("yyyy-MM-dd'T'02:00", CultureInfo.InvariantCulture));
        await ClickAsync(requester, "Schedule", "console-start-later");
    }

    private async Task RevokeAsync(BrowserUser approver)
    {
        await approver.Page.GotoAsync("/approvals");
        var grants = approver.Page.GetByRole(AriaRole.Region, new() { Name = "Grants" });
        await grants.GetByText("0 of 3 in the last hour").First.WaitForAsync();
        await grants.GetByText("Scope and recent runs").Last.ClickAsync();
        await CheckAsync(approver, "console-standing-grants");
        await grants.GetByRole(AriaRole.Button, new() { Name = "Revoke" }).First.ClickAsync();
        await approver.Page.Locator("dialog").GetByRole(AriaRole.Button, new() { Name = "Revoke" }).ClickAsync();
        await ClickAsync(approver, "Reviewed");
        await grants.GetByText("Revoked by approver").WaitForAsync();
    }

    private async Task ApproveAsync(BrowserUser approver, BrowserUser requester, string button, string? picture = null)
    {
        var request = requester.Page.Locator(".run-approval");
        await request.WaitForAsync();
        await approver.Page.GotoAsync(requester.Page.Url);
        await ClickAsync(approver, button, picture);
        await request.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    private async Task ClickAsync(BrowserUser user, string name, string? picture = null)
    {
        var button = user.Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true, Disabled = false });
        await button.WaitForAsync();
        if (picture is not null) await CheckAsync(user, picture);
        await button.ClickAsync();
    }

    private async Task CheckAsync(BrowserUser user, string picture) => _problems.AddRange(await PageQualityChecker.FindProblemsAsync(user, picture));

    private async Task<BrowserUser> SignInAsync(RunningInstallation installation, string subject)
    {
        var user = await fixture.OpenOtherInstanceAsync(new Uri(installation.Dev.Console));
        await user.Page.GotoAsync("/approvals");
        await user.Page.Locator($"[data-subject={subject}]").ClickAsync();
        await user.Page.GetByRole(AriaRole.Button, new() { Name = "Reviewed" }).WaitForAsync();
        return user;
    }

    private static async Task<RunningInstallation> StartServerAsync()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-").FullName;
        var policy = Path.Combine(folder, "policy.yaml");
        await File.WriteAllTextAsync(policy, "preset: team\nsettings: {runbook_failures: restricted}\n");
        var settings = new Dictionary<string, string> { ["CAVRA_POLICY__DATA"] = policy, ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        return await RunningInstallation.StartAsync(folder, 1, 1, settings);
    }

    private static async Task AddScheduleAsync(RunningInstallation installation)
    {
        using var admin = installation.CreateClient("admin");
        using var source = new StringContent(Runbook, Encoding.UTF8, "application/yaml");
        using var saved = await admin.PutAsync(new Uri("/api/v1/runbooks/rb-clean", UriKind.Relative), source);
        saved.IsSuccessStatusCode.ShouldBeTrue(await saved.Content.ReadAsStringAsync());
        var schedule = new { runbook_id = "rb-clean", environment_profile = "prod-standard", every = "1d" };
        using var owner = installation.CreateClient();
        (await owner.PutAsJsonAsync("/api/v1/schedules/nightly", schedule)).EnsureSuccessStatusCode();
    }
}

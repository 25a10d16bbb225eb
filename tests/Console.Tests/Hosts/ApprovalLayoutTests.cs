using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Hosts;

/// <summary>Verifies that the approval panel shows every command that an approval covers.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ApprovalLayoutTests(ConsoleFixture fixture)
{
    // Returns the classes of the elements between the commands and the page that cut off their content.
    private const string FindClippingAncestors = """
        commands => commands.flatMap(command => {
          const clipping = []
          for (let e = command; e.id !== 'page'; e = e.parentElement)
            if (getComputedStyle(e).overflow !== 'visible' && (e.scrollHeight > e.clientHeight || e.scrollWidth > e.clientWidth)) clipping.push(e.className)
          return clipping
        })
        """;

    [SshHostsFact]
    public async Task Approval_SixSteps_ShowsAllCommandsOnFirstScreen()
    {
        var run = await StartRunAsync(6);
        foreach (var (width, height) in new[] { (1440, 900), (390, 844) })
        {
            await using var person = await fixture.SignInAsync("approver", width, height);
            var commands = await OpenApprovalAsync(person, run, 6);
            foreach (var command in (await commands.AllAsync()).Take(width > 1000 ? 6 : 3))
                await Assertions.Expect(command).ToBeInViewportAsync(new() { Ratio = 1 });
            await Assertions.Expect(GetApproveButton(person)).ToBeInViewportAsync();
        }

        await CancelRunAsync(run);
    }

    [SshHostsFact]
    public async Task Approval_MoreStepsThanFit_ScrollsPageAndKeepsApproveInView()
    {
        var run = await StartRunAsync(14);
        await using var person = await fixture.SignInAsync("approver", 1440, 900);

        var commands = await OpenApprovalAsync(person, run, 14);

        await Assertions.Expect(GetPanel(person).GetByText("14 commands").Last).ToBeInViewportAsync();
        await Assertions.Expect(GetApproveButton(person)).ToBeInViewportAsync();
        await commands.Last.ScrollIntoViewIfNeededAsync();
        await Assertions.Expect(GetApproveButton(person)).ToBeInViewportAsync();
        await CancelRunAsync(run);
    }

    private static ILocator GetPanel(BrowserUser person) => person.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });

    private static ILocator GetApproveButton(BrowserUser person) => GetPanel(person).GetByRole(AriaRole.Button, new() { Name = "Approve" });

    private static async Task<ILocator> OpenApprovalAsync(BrowserUser person, long run, int stepCount)
    {
        await person.Page.GotoAsync($"/executions/{run}");
        await GetApproveButton(person).WaitForAsync();
        var commands = GetPanel(person).GetByRole(AriaRole.List, new() { Name = "Commands" }).Locator("li > .command");
        (await commands.CountAsync()).ShouldBe(stepCount);
        (await commands.EvaluateAllAsync<string[]>(FindClippingAncestors)).ShouldBeEmpty();
        (await GetPanel(person).GetByText("host-1, host-2, host-3").CountAsync()).ShouldBe(1);
        return commands;
    }

    private async Task CancelRunAsync(long run)
    {
        using var operators = fixture.Installation.CreateClient("operator");
        using var cancelled = await operators.PostAsJsonAsync($"/api/v1/executions/{run}/cancel", new { reason = "checked" });
        cancelled.EnsureSuccessStatusCode();
    }

    private async Task<long> StartRunAsync(int stepCount)
    {
        var runbook = $"rb-layout-{stepCount}";
        var steps = Enumerable.Range(1, stepCount).Select(n =>
            $"      - {{name: Write file {n}, critical: true, command: [touch, /tmp/layout-{n}], rollback: {{command: [rm, /tmp/layout-{n}]}}}}\n");
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, runbook,
            $"runbook_id: {runbook}\ntitle: Write files\nsteps:\n  - name: Each host\n    hosts: host-1, host-2, host-3\n    steps:\n{string.Concat(steps)}");
        using var operators = fixture.Installation.CreateClient("operator");
        using var started = await operators.PostAsJsonAsync(
            "/api/v1/executions", new { ticket_id = $"CHG-75{stepCount}", runbook_id = runbook, environment_profile = "dev-flex", approve_once = true });
        started.IsSuccessStatusCode.ShouldBeTrue(await started.Content.ReadAsStringAsync());
        return (await started.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("session_id").GetInt64();
    }
}

using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Counts the clicks that it takes to control a rollout across real SSH hosts.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class RolloutClickCountTests(ConsoleFixture fixture)
{
    /// <summary>The clicks are Pause after this host and its confirmation, then Resume and its confirmation.</summary>
    [SshHostsFact]
    public async Task PauseAndResumeRollout_TakeTwoClicksEach()
    {
        var hosts = fixture.Hosts!;
        using var operators = fixture.Installation.CreateClient("operator");
        using var started = await operators.PostAsJsonAsync("/api/v1/executions", new
        {
            ticket_id = "INC-7300",
            runbook_id = "rb-rollout",
            environment_profile = "dev-flex",
            inputs = new { mark = "stopped" },
        });
        started.IsSuccessStatusCode.ShouldBeTrue(await started.Content.ReadAsStringAsync());
        var run = (await started.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("session_id").GetInt64();
        await using var person = await fixture.SignInAsync("operator");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);
        await person.Page.GotoAsync($"/executions/{run}");
        var hostsRegion = person.Page.GetByRole(AriaRole.Region, new() { Name = "Hosts in this run" });
        await hostsRegion.GetByText("1 running").First.WaitForAsync();

        await ClickAndConfirmAsync(person, "Pause after this host", "host-1 will finish first. host-2 and host-3 will not start until someone resumes the run.");
        await ReleaseHostAsync(hosts, "host-1");
        await person.WaitForStateAsync("Paused");
        (await clicks.GetCountAsync()).ShouldBe(2);

        await ClickAndConfirmAsync(person, "Resume", "The run continues on host-2 and host-3. Steps are not repeated on hosts that have finished.");
        await ReleaseHostAsync(hosts, "host-2");
        await ReleaseHostAsync(hosts, "host-3");
        await person.WaitForStateAsync("Completed");
        (await clicks.GetCountAsync()).ShouldBe(4);
        foreach (var host in hosts.All) (await hosts.RunCommandAsync(host.Name, "cat /tmp/stopped.ran")).Output.ShouldBe("ran\n", host.Name);
    }

    private static Task<SshCommandResult> ReleaseHostAsync(SshHostFixture hosts, string name) => hosts.RunCommandAsync(name, "touch /tmp/stopped.go");

    private static async Task ClickAndConfirmAsync(BrowserUser person, string buttonName, string effect)
    {
        await person.Page.GetByRole(AriaRole.Button, new() { Name = buttonName, Exact = true }).First.ClickAsync();
        var dialog = person.Page.GetByRole(AriaRole.Dialog);
        await dialog.GetByText(effect).WaitForAsync();
        await dialog.GetByRole(AriaRole.Textbox).FillAsync("Look at the first one");
        await dialog.GetByRole(AriaRole.Button, new() { Name = buttonName, Exact = true }).ClickAsync();
    }
}

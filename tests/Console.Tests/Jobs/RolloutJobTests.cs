using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Counts the clicks that it takes to control a rollout across real SSH hosts.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class RolloutJobTests(ConsoleFixture fixture)
{
    /// <summary>The clicks are Pause after this host and its confirmation, then Resume and its confirmation.</summary>
    [SshHostsFact]
    public async Task StopAfterThisHost_AndContinue_TakeTwoClicksEach_AndNoHostRunsTwice()
    {
        var hosts = fixture.Hosts!;
        using var operators = fixture.Installation.Client("operator");
        using var started = await operators.PostAsJsonAsync("/api/v1/executions", new
        {
            ticket_id = "INC-7300",
            runbook_id = "rb-rollout",
            environment_profile = "dev-flex",
            inputs = new { mark = "stopped" },
        });
        started.IsSuccessStatusCode.ShouldBeTrue(await started.Content.ReadAsStringAsync());
        var run = (await started.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("session_id").GetInt64();
        await using var person = await fixture.SignIn("operator");
        var clicks = await Clicks.Begin(person);
        await person.Page.GotoAsync($"/executions/{run}");
        var strip = person.Page.GetByRole(AriaRole.Region, new() { Name = "Hosts in this run" });
        await strip.GetByText("1 running").First.WaitForAsync();

        await Say(person, "Pause after this host", "host-1 will finish first. host-2 and host-3 will not start until someone resumes the run.");
        await Let(hosts, "host-1");
        await person.SeesState("Paused");
        (await clicks.Count()).ShouldBe(2);

        await Say(person, "Resume", "The run continues on host-2 and host-3. Steps are not repeated on hosts that have finished.");
        await Let(hosts, "host-2");
        await Let(hosts, "host-3");
        await person.SeesState("Completed");
        (await clicks.Count()).ShouldBe(4);
        foreach (var host in hosts.All) (await hosts.Run(host.Name, "cat /tmp/stopped.ran")).Output.ShouldBe("ran\n", host.Name);
    }

    private static Task<SshAnswer> Let(SshHosts hosts, string name) => hosts.Run(name, "touch /tmp/stopped.go");

    private static async Task Say(Person person, string word, string effect)
    {
        await person.Page.GetByRole(AriaRole.Button, new() { Name = word, Exact = true }).First.ClickAsync();
        var dialog = person.Page.GetByRole(AriaRole.Dialog);
        await dialog.GetByText(effect).WaitForAsync();
        await dialog.GetByRole(AriaRole.Textbox).FillAsync("Look at the first one");
        await dialog.GetByRole(AriaRole.Button, new() { Name = word, Exact = true }).ClickAsync();
    }
}

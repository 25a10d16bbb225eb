using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostApprovalSystemTests
{
    [Fact]
    public async Task Incident_IsDraftedAndProposed_ThenApprovedInAdvance()
    {
        await Site.RunOnWebAsync("echo limit=1 >/etc/later.conf");
        await Site.RunCliAsync("do", "--hosts", "web-1", "--ticket", "INC-77", "cat /etc/later.conf");
        await Site.RunCliAsync("runbook", "draft", "INC-77", "--out", "later.md");
        await File.AppendAllTextAsync(Path.Combine(Site.Installation.Data.Root, "later.md"), """

            ## Raise the limit

            ```sh
            # hosts: <server>
            # preview: auto
            sudo sed -i s/1/2/ /etc/later.conf
            ```
            """);
        var proposal = JsonNode.Parse(await Site.RunCliAsync("runbook", "propose", "later.md", "--reason", "INC-77", "-o", "json"))!;
        await Site.RunCliAsync("runbook", "proposal", "accept", $"{proposal["proposal_id"]}");
        var runbook = $"{proposal["runbook_id"]}";

        var tomorrow = await ScheduleAsync(runbook, "+24h");
        (await Site.RunCliAsync("run", "list")).ShouldContain("scheduled");
        (await Site.RunCliAsync("grant", "list")).ShouldContain($"grant-{tomorrow}-");
        (await Site.RunOnWebAsync("cat /etc/later.conf")).ShouldBe("limit=1");

        // The first run must not hold the lock that this one needs.
        var soon = await ScheduleAsync(runbook, "+10s");
        var unapproved = await StartWithCliAsync($"run start {runbook} -i server=web-1 --at +10s --window 1s");
        await Site.WaitForAsync(soon, "completed");
        (await Site.RunOnWebAsync("cat /etc/later.conf")).ShouldBe("limit=2");
        await Site.RunCliAsync("evidence", "get", $"{soon}", "-o", "later.zip");
        (await Site.RunCliAsync("evidence", "control", "pre-approved", "later.zip", "--proof")).ShouldContain("started between");

        await Site.RunCliAsync("run", "cancel", $"{tomorrow}", "--reason", "done");
        (await Site.RunCliAsync("grant", "list")).ShouldNotContain($"grant-{tomorrow}-");
        await RunUnderGrantAsync(runbook);
        await Site.Client.WaitForEndAsync(unapproved);
        (await Site.Client.GetSessionAsync(unapproved))["reason"]!.ToString().ShouldBe("window_missed");
    }

    private async Task RunUnderGrantAsync(string runbook)
    {
        var request = await StartWithCliAsync($"grant request --group operator --runbook {runbook} --allow server=web-1 --for 1d");
        await Site.RunCliAsync("approve", $"{request}");
        var run = await StartWithCliAsync($"run start {runbook} -i server=web-1");
        await Site.WaitForAsync(run, "completed");

        await Site.RunCliAsync("evidence", "get", $"{run}", "-o", "routine.zip");
        foreach (var control in new[] { "pre-approved", "two-people", "no-self-approval" })
            (await Site.RunCliAsync("evidence", "control", control, "routine.zip", "--proof")).ShouldContain($"grant-{request}-1");
        var shown = await Site.RunCliAsync("grant", "show", $"grant-{request}-1");
        foreach (var line in new[] { "server=web-1", "uses ... 1/3", $"recent runs ... {run}" }) shown.ShouldMention(line);
        shown.ShouldMention($"grant request --group operator --runbook {runbook} --env prod --allow ... server=web-1 ... --limit 3/1h --for 1d");
    }

    private async Task<long> StartWithCliAsync(string command)
    {
        var started = await Site.RunCliAsync([.. command.Split(' '), "--env", "prod", "-o", "json"]);
        var warnings = started[..started.IndexOf('{', StringComparison.Ordinal)];
        TestContext.Current.TestOutputHelper!.WriteLine(warnings);
        return JsonNode.Parse(started[warnings.Length..])!["session_id"]!.GetValue<long>();
    }

    private async Task<long> ScheduleAsync(string runbook, string time)
    {
        var run = await StartWithCliAsync($"run start {runbook} -i server=web-1 --at {time}");
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("approve", $"{run}")).ShouldNotContain("queued");
        return run;
    }
}

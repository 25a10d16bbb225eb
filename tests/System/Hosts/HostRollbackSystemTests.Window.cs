using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task Incident_IsDraftedAndProposed_ThenApprovedNowAndRunLater()
    {
        await _site.RunOnWebAsync("echo limit=1 >/etc/later.conf");
        await _site.RunCliAsync("do", "--hosts", "web-1", "--ticket", "INC-77", "cat /etc/later.conf");
        await _site.RunCliAsync("runbook", "draft", "INC-77", "--out", "later.md");
        await File.AppendAllTextAsync(
            Path.Combine(_site.Installation.Data.Root, "later.md"), "\n## Raise the limit\n\n```sh\nsudo sed -i s/1/2/ /etc/later.conf\n```\n");
        var proposal = JsonNode.Parse(await _site.RunCliAsync("runbook", "propose", "later.md", "--reason", "INC-77", "-o", "json"))!;
        await _site.RunCliAsync("runbook", "proposal", "accept", $"{proposal["proposal_id"]}");

        var tomorrow = await ScheduleAsync($"{proposal["runbook_id"]}", "+24h");
        (await _site.RunCliAsync("run", "list")).ShouldContain("scheduled");
        (await _site.RunCliAsync("grant", "list")).ShouldContain($"grant-{tomorrow}-");
        (await _site.RunOnWebAsync("cat /etc/later.conf")).ShouldBe("limit=1");

        // The first run must not hold the lock that this one needs.
        var soon = await ScheduleAsync($"{proposal["runbook_id"]}", "+10s");
        await _site.WaitForAsync(soon, "completed");
        (await _site.RunOnWebAsync("cat /etc/later.conf")).ShouldBe("limit=2");
        await _site.RunCliAsync("evidence", "get", $"{soon}", "-o", "later.zip");
        (await _site.RunCliAsync("evidence", "control", "pre-approved", "later.zip", "--proof")).ShouldContain("started between");

        await _site.RunCliAsync("run", "cancel", $"{tomorrow}", "--reason", "done");
        (await _site.RunCliAsync("grant", "list")).ShouldNotContain($"grant-{tomorrow}-");
    }

    private async Task<long> ScheduleAsync(string runbook, string time)
    {
        var started = await _site.RunCliAsync("run", "start", runbook, "--env", "prod", "-i", "server=web-1", "--at", time, "-o", "json");
        var run = JsonNode.Parse(started)!["session_id"]!.GetValue<long>();
        await _site.WaitForAsync(run, "waiting_for_approval");
        await _site.RunCliAsync("approve", $"{run}");
        return run;
    }
}

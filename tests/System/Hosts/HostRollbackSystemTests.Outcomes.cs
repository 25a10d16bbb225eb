using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task RejectedCommand_RequestedAgain_IsApprovedAndUndoneByItsTicket()
    {
        string[] request = ["do", "--ticket", "AGAIN-1", "--hosts", "web-1", "--detach", "touch /home/deploy/again"];
        await Site.RunCliAsync("investigate", "AGAIN-1", "--env", "prod", "--reason", "a second try");
        await RequestAsync();
        await Site.RunCliAsync("reject", "AGAIN-1", "--comment", "not now");
        var run = await RequestAsync();

        await Site.RunCliAsync("approve", "AGAIN-1");
        await Site.WaitForAsync(run, "completed");
        await Site.RunCliAsync("run", "undo", "AGAIN-1", "-o", "json");
        var undo = await FindPendingAsync();
        await Site.ApproveAsync(undo, "completed");

        var timeline = await Site.RunCliAsync("investigate", "AGAIN-1");
        await Site.RunCliAsync("run", "cancel", "AGAIN-1", "--reason", "replaced");
        await Site.RunCliAsync("investigate", "AGAIN-1", "--close", "done");
        timeline.ShouldMention("again ... rejected");
        timeline.ShouldMention($"undone by run {undo} ... run {run}");

        async Task<long> RequestAsync()
        {
            await Site.RunCliAsync(request);
            return await FindPendingAsync();
        }

        async Task<long> FindPendingAsync()
        {
            JsonArray pending = [];
            await JobPoller.UntilAsync(async () =>
            {
                var output = await Site.RunCliAsync("approvals", "AGAIN-1", "-o", "json");
                pending = JsonNode.Parse(output[output.IndexOf('{', StringComparison.Ordinal)..])!["items"]!.AsArray();
                return pending.Count > 0;
            });
            return pending[0]!["session_id"]!.GetValue<long>();
        }
    }

    [Theory]
    [NightlyData("old-healthy", "recovered")]
    [InlineData("old-down", "still_failing")]
    public async Task Rollback_RepeatsTheCheck_WhoseResultIsTheOutcome(string content, string outcome)
    {
        await Site.RunOnWebAsync($"echo {content} >/etc/{outcome}.conf");
        var run = await Site.StartAsync($$"""
            hosts: web-1
            steps:
              - {command: sed -i s/old/new/ /etc/{{outcome}}.conf, become: root, rollback: auto}
              - {command: grep -q old-healthy /etc/{{outcome}}.conf, on_failure: rollback}
            """);

        var session = await Site.ApproveAsync(run, "failed");

        $"{session["recap"]!["outcome"]}".ShouldBe(outcome);
        (await Site.RunCliAsync("run", "list", "--search", $"{outcome}.conf", "-o", "json")).ShouldContain($"\"{outcome}\"");
    }
}

using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task RejectedCommand_RequestedAgain_IsApprovedAndUndoneByItsTicket()
    {
        string[] request = ["do", "--ticket", "AGAIN-1", "--hosts", "web-1", "--detach", "touch /home/deploy/again"];
        await _site.RunCliAsync("investigate", "AGAIN-1", "--env", "prod", "--reason", "a second try");
        await RequestAsync();
        await _site.RunCliAsync("reject", "AGAIN-1", "--comment", "not now");
        var run = await RequestAsync();

        await _site.RunCliAsync("approve", "AGAIN-1");
        await _site.WaitForAsync(run, "completed");
        await _site.RunCliAsync("run", "undo", "AGAIN-1", "-o", "json");
        var undo = await FindPendingAsync();
        await _site.ApproveAsync(undo, "completed");

        var timeline = await _site.RunCliAsync("investigate", "AGAIN-1");
        await _site.RunCliAsync("run", "cancel", "AGAIN-1", "--reason", "replaced");
        await _site.RunCliAsync("investigate", "AGAIN-1", "--close", "done");
        timeline.ShouldMention("again ... rejected");
        timeline.ShouldMention($"undone by run {undo} ... run {run}");

        async Task<long> RequestAsync()
        {
            await _site.RunCliAsync(request);
            return await FindPendingAsync();
        }

        async Task<long> FindPendingAsync()
        {
            JsonArray pending = [];
            await EditPoller.UntilAsync(async () =>
            {
                var output = await _site.RunCliAsync("approvals", "AGAIN-1", "-o", "json");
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
        await _site.RunOnWebAsync($"echo {content} >/etc/{outcome}.conf");
        var run = await _site.StartAsync($$"""
            hosts: web-1
            steps:
              - {command: sed -i s/old/new/ /etc/{{outcome}}.conf, become: root, rollback: auto}
              - {command: grep -q old-healthy /etc/{{outcome}}.conf, on_failure: rollback}
            """);

        var session = await _site.ApproveAsync(run, "failed");

        $"{session["recap"]!["outcome"]}".ShouldBe(outcome);
        (await _site.RunCliAsync("run", "list", "--search", $"{outcome}.conf", "-o", "json")).ShouldContain($"\"{outcome}\"");
    }
}

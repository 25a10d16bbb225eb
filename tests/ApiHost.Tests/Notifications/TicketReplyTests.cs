using Cavra.Actors.ApiHost.Tests.Hooks;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>Tests that an issue's webhook starts a session and that the issue receives comments on its progress.</summary>
[Trait("Tier", "Slow")]
public sealed class TicketReplyTests
{
    private const string IssueId = "10002";

    [Fact]
    public async Task Replies_SessionStartedByIssue_CommentOnApprovalRequestAndEnd()
    {
        await using var systems = await TicketSystemStandIn.StartAsync(IssueId);
        var token = Path.GetTempFileName();
        await File.WriteAllTextAsync(token, TicketSystemStandIn.Token + "\n");
        await using var host = await TestApiServer.StartAsync(new Dictionary<string, string?>
        {
            ["Connectors:ALLOW_PRIVATE"] = systems.Target,
            ["Connectors:issues:type"] = "jira",
            ["Connectors:issues:replies"] = "true",
            ["Connectors:issues:url"] = systems.Address + "/rest/api/2/issue",
            ["Connectors:issues:token_file"] = token,
        });
        File.Delete(token);
        var tenant = new TestTenant(host, "replies");
        await tenant.Approver.GetAsync("/api/v1/executions");
        await using var worker = await tenant.ConnectWorkerAsync();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveGatedRunbookAsync(), "jira", "{{/labels/key}}");
        var body = JsonSerializer.Serialize(
            new
            {
                webhookEvent = "jira:issue_created",
                issue = new
                {
                    id = IssueId,
                    key = "OPS-7",
                    fields = new { summary = "slow" },
                },
            }
        );

        var delivered = await hook.DeliverWithHeadersAsync(body, ("X-Hub-Signature", "sha256=" + hook.ComputeHmac(body)));

        delivered.Status.ShouldBe(202, delivered.Text);
        var session = delivered["alerts"][0].GetProperty("session_id").GetInt64();
        await worker.AcceptNextAssignmentAsync();
        (await systems.WaitForNotesAsync(IssueId, 1))[0].ShouldMention("webhook jira ... rb-gated in dev ... slow");
        (await tenant.Operator.PostAsync($"/api/v1/executions/{session}/cancel", new { reason = "seen" })).Status.ShouldBe(200);
        var comments = await systems.WaitForNotesAsync(IssueId, 2);
        comments[1].ShouldContain($"Cancelled: run {session}");
        comments[1].ShouldContain($"/executions/{session}");
    }
}

using Cavra.Actors.ApiHost.Tests.Hooks;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>Tests that an issue's webhook starts a session and that the issue receives comments on its progress.</summary>
[Trait("Tier", "Slow")]
public sealed class ReplyTests
{
    private const string Issue = "10002";

    [Fact]
    public async Task IssueThatStartedARun_GetsACommentWhenPeopleAreAsked_AndOneWhenItEnded()
    {
        await using var systems = await TicketSystems.Start(Issue);
        var token = Path.GetTempFileName();
        await File.WriteAllTextAsync(token, TicketSystems.Token + "\n");
        await using var host = await TestHost.Start(new Dictionary<string, string?>
        {
            ["Connectors:ALLOW_PRIVATE"] = systems.Target,
            ["Connectors:issues:type"] = "jira",
            ["Connectors:issues:replies"] = "true",
            ["Connectors:issues:url"] = systems.Address + "/rest/api/2/issue",
            ["Connectors:issues:token_file"] = token,
        });
        File.Delete(token);
        var tenant = new Tenant(host, "replies");
        await tenant.Approver.Get("/api/v1/executions");
        await using var worker = await tenant.Worker();
        var hook = await HookSource.Add(tenant, await tenant.GatedRunbook(), "jira", "{{/labels/key}}");
        var body = JsonSerializer.Serialize(
            new
            {
                webhookEvent = "jira:issue_created",
                issue = new
                {
                    id = Issue,
                    key = "OPS-7",
                    fields = new { summary = "slow" },
                },
            }
        );

        var delivered = await hook.Send(body, ("X-Hub-Signature", "sha256=" + hook.Hmac(body)));

        delivered.Status.ShouldBe(202, delivered.Text);
        var session = delivered["alerts"][0].GetProperty("session_id").GetInt64();
        await worker.TakeAssignment();
        (await systems.Written(Issue, 1))[0].ShouldContain($"Approval requested: run {session} for OPS-7 in dev, step 1");
        (await tenant.Operator.Post($"/api/v1/executions/{session}/cancel", new { reason = "seen" })).Status.ShouldBe(200);
        var comments = await systems.Written(Issue, 2);
        comments[1].ShouldContain($"Cancelled: run {session}");
        comments[1].ShouldContain($"/executions/{session}");
    }
}

using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Npm;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

[Trait("Tier", "Slow")]
public sealed class SlackAppTests(SlackServerFixture fixture) : IClassFixture<SlackServerFixture>
{
    private const string Policy = TwoTeams.Entries + "settings: {slack_approvals: allow, standing_approvals: offer}\n";
    private const string Post = "chat.postMessage";
    private const string Update = "chat.update";
    private const string Tell = "chat.postEphemeral";

    private readonly TestTenant _tenant = fixture.CreateTenant();

    private SlackStandIn Slack => fixture.Slack;

    private string Channel => _tenant.Name;

    [Fact]
    public async Task Request_ApprovedByAClick_HasOneMessageThatEndsWithTheOutcome()
    {
        await using var scenario = await CreateAsync();
        await _tenant.CreateClient("mia@example.org", "approver", "payments").GetAsync("/api/v1/me");
        var run = await scenario.StartAsync();
        var message = await WaitAsync(Post, "Approval requested");
        message.ToJsonString().ShouldMention("paula ... pay-1 ... systemctl restart app ... UANNA ... UMAIL");
        message.ToJsonString().ShouldNotContain("wanda");

        await Slack.RequestReconnectWithOverlapAsync(Channel);
        await Slack.ClickAsync(message, "UANNA");
        var vote = (await scenario.Site.CompleteAsync(run)).GetProperty("approvals")[0].GetProperty("votes")[0];

        $"{vote.GetProperty("by")} {vote.GetProperty("slack_user")}".ShouldBe("anna T1/UANNA");
        var last = await WaitAsync(Update, "Applied");
        last.ToJsonString().ShouldContain("anna in Slack");
        SlackStandIn.FindButtonValue(last).ShouldBeNull();
        await Slack.ClickAsync(message, "UANNA", "reject");
        await WaitAsync(Tell, "already approved");
        Slack.ListCalls(Channel, Post).Count.ShouldBe(1);
        await CheckTypesAsync(Slack.Calls.Select(call => call["blocks"]).OfType<JsonNode>());
    }

    [Fact]
    public async Task AppToken_RejectedBySlack_IsReportedAndLeavesNoButtons()
    {
        await using var scenario = await StandingScenario.CreateAsync(_tenant, StandingScenario.Restart, Policy);
        var request = JsonSerializer.SerializeToNode(Slack.CreateChannelRequest(Channel, hasDetails: true, "payments"))!;
        request["app_token"] = "xapp-revoked";
        await AddChannelAsync("slack", request);

        await scenario.StartAsync();
        await TwoTeams.Expect(_tenant.Admin.PostAsync("/api/v1/notification-channels/slack/test", new { }));

        SlackStandIn.FindButtonValue(await WaitAsync(Post, "Approval requested")).ShouldBeNull();
        (await _tenant.Admin.GetAsync("/api/v1/diagnostics")).Text.ShouldMention("slack ... failed ... invalid_auth");
        await TwoTeams.Wait.UntilAsync(
            async () => (await _tenant.Admin.GetAsync("/api/v1/notifications")).Text.Contains("invalid_auth", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Click_WithoutAuthority_ChangesNothingAndIsExplained()
    {
        await using var scenario = await CreateAsync();
        await LinkAsync(scenario.Teams.Lead, "UPETRA");
        await LinkAsync(scenario.Teams.Outsider, "UWIM");
        var run = await scenario.StartAsync(client: scenario.Teams.Lead);
        var message = await WaitAsync(Post, "Approval requested");

        await RefuseAsync("UMAIL", "not linked");
        await RefuseAsync("UPETRA", "that you started");
        await RefuseAsync("UWIM", "payments");
        await RefuseAsync("UANNA", "have changed", SlackStandIn.FindButtonValue(message) + "0");
        await RefuseAsync("UANNA", "does not belong", "1 2");
        await fixture.Host.ExecuteSqlAsync($"UPDATE directory_subjects SET roles = '{{viewer}}' WHERE tenant_id = '{Channel}' AND subject = 'anna'");
        await RefuseAsync("UANNA", "approver role");
        await fixture.Host.ExecuteSqlAsync($"UPDATE slack_links SET linked_at = now() - interval '8 days' WHERE tenant_id = '{Channel}'");
        await RefuseAsync("UANNA", "expired");

        (await scenario.Teams.Lead.GetAsync($"/api/v1/executions/{run}"))["approvals"][0].GetProperty("votes").GetArrayLength().ShouldBe(0);

        async Task RefuseAsync(string user, string reason, string? value = null)
        {
            var count = Slack.ListCalls(Channel, Tell).Count;
            await Slack.ClickAsync(message, user, value: value);
            await TwoTeams.Wait.UntilAsync(() => Slack.ListCalls(Channel, Tell).Count > count);
            var reply = Slack.ListCalls(Channel, Tell)[^1];
            $"{reply["user"]} {reply["text"]}".ShouldMention($"{user} ... {reason}");
        }
    }

    [Theory]
    [InlineData("default policy", "Sign in")]
    [InlineData("no details", "does not show its details")]
    [InlineData("two people", "needs two people")]
    [InlineData("long command", "whole effect")]
    [InlineData("standing approval", "later runs")]
    public async Task Request_NotForSlack_HasNoButtonAndRefusesAForgedClick(string kind, string note)
    {
        var step = kind switch
        {
            "two people" => "{hosts: pay-1, command: [touch, /srv/a], irreversible: true, blast_radius: high}",
            "long command" => $"{{hosts: pay-1, command: [touch{string.Concat(Enumerable.Repeat(", /srv/a-file-with-a-long-name-in-a-long-list", 80))}], irreversible: true}}",
            _ => StandingScenario.Restart,
        };
        await using var scenario = await CreateAsync(step, kind == "default policy" ? TwoTeams.Entries : Policy, kind != "no details");
        var run = await (kind == "standing approval" ? scenario.OpenRequestAsync(StandingScenario.ForGroup()) : scenario.StartAsync());

        var message = await WaitAsync(Post, "Approval requested");

        message.ToJsonString().ShouldContain(note);
        SlackStandIn.FindButtonValue(message).ShouldBeNull();
        if (kind == "no details") message.ToJsonString().ShouldNotContain("systemctl");
        var approval = (await scenario.Teams.Lead.GetAsync($"/api/v1/executions/{run}"))["approvals"][0];
        await Slack.ClickAsync(message, "UANNA", value: $"{run} {approval.GetProperty("approval_id")} {approval.GetProperty("digest")}");
        await WaitAsync(Tell, "in the console");
    }

    [Fact]
    public async Task Click_FromAnAdminsOwnServer_DoesNotUseTheLinksOfSlack()
    {
        await using var scenario = await CreateAsync();
        await AddChannelAsync("own", fixture.Imitation.CreateChannelRequest(Channel, true, "payments"));
        await scenario.StartAsync();

        await fixture.Imitation.ClickAsync(await fixture.Imitation.WaitForCallAsync(Channel, Post, "Approval requested"), "UANNA");

        await fixture.Imitation.WaitForCallAsync(Channel, Tell, "not linked");
    }

    [Fact]
    public async Task Rejection_Reply_SaysWhoAndWhy()
    {
        await using var scenario = await CreateAsync();
        var run = await scenario.StartAsync();
        await WaitAsync(Post, "Approval requested");

        var rejection = new { step_number = 1, approved = false, notes = "not during the sale" };
        await TwoTeams.Expect(scenario.Site.Approver.PostAsync($"/api/v1/executions/{run}/approve", rejection));

        var reply = (await WaitAsync(Post, "thread_ts")).ToJsonString();
        reply.ShouldMatch("Rejected by anna.*not during the sale");
        reply.ShouldNotContain("Failed");
    }

    [Fact]
    public async Task Rejection_DuringARateLimit_ReachesItsMessageAndTheNextRequest()
    {
        await using var scenario = await CreateAsync();
        var run = await scenario.StartAsync();
        await WaitAsync(Post, "Approval requested");
        var refused = Slack.RefusedCalls;
        Slack.Outage = 429;
        try
        {
            var rejection = new { step_number = 1, approved = false, notes = "not now <!channel>" };
            await TwoTeams.Expect(scenario.Site.Approver.PostAsync($"/api/v1/executions/{run}/approve", rejection));
            await TwoTeams.Wait.UntilAsync(() => Slack.RefusedCalls > refused + 1);
        }
        finally
        {
            Slack.Outage = null;
        }

        await TwoTeams.Expect(scenario.Teams.Member.PostAsync($"/api/v1/executions/{run}/directive", new { directive = "retry", reason = "again" }));

        (await WaitAsync(Update, "Rejected by anna")).ToJsonString().ShouldNotContain("mrkdwn");
        (await WaitAsync(Post, "Earlier, anna rejected")).ToJsonString().ShouldContain("not now");
    }

    [Fact]
    public async Task StandIn_SlacksOwnClients_PostAcknowledgeUpdateAndReconnect()
    {
        var app = SetupProgramRunner.RunAsync(
            await InstallClientsAsync(), "node", "app.mjs", Slack.ApiUrl, SlackStandIn.BotToken, $"{SlackStandIn.AppToken}-{Channel}", Channel);
        var message = await WaitAsync(Post, "Approval requested");

        await Slack.ClickAsync(message, "U1", value: "digest");
        await WaitAsync(Update, "Approved by U1");
        await Slack.RequestReconnectAsync(Channel);
        await Slack.ClickAsync(message, "U2", value: "digest");

        await app;
        Slack.ListCalls(Channel, Update).Count.ShouldBe(2);
    }

    private static Task<string> InstallClientsAsync() => NpmPackageInstaller.InstallAsync("tests/Testing/Receivers/SlackClients", "test-slack-clients");

    private static async Task CheckTypesAsync(IEnumerable<JsonNode> layouts)
    {
        var folder = await InstallClientsAsync();
        var source = $"import type {{ KnownBlock }} from '@slack/types'\nexport const layouts: KnownBlock[][] = {JsonSerializer.Serialize(layouts)}\n";
        await File.WriteAllTextAsync(Path.Combine(folder, "layouts.ts"), source);
        await SetupProgramRunner.RunAsync(
            folder, "node", "node_modules/typescript/bin/tsc", "--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "layouts.ts");
    }

    private Task<JsonObject> WaitAsync(string method, string text) => Slack.WaitForCallAsync(Channel, method, text);

    private Task<TestApiResponse> AddChannelAsync(string name, object request) =>
        TwoTeams.Expect(_tenant.CreateClient("pia", "admin", "payments").PutAsync($"/api/v1/notification-channels/{name}", request));

    private async Task<StandingScenario> CreateAsync(string step = StandingScenario.Restart, string policy = Policy, bool hasDetails = true)
    {
        var scenario = await StandingScenario.CreateAsync(_tenant, step, policy);
        (await AddChannelAsync("slack", Slack.CreateChannelRequest(Channel, hasDetails, "payments"))).Text.ShouldNotContain("made-up");
        await LinkAsync(scenario.Site.Approver, "UANNA");
        return scenario;
    }

    private async Task LinkAsync(TestApiClient person, string user)
    {
        var command = (await TwoTeams.Expect(person.PostAsync("/api/v1/slack-link", new { })))["command"].ToString();
        await Slack.SendCommandAsync(Channel, user, command);
        await TwoTeams.Wait.UntilAsync(async () => (await person.GetAsync("/api/v1/slack-link"))["slack_user"].ToString() == $"T1/{user}");
        await Slack.SendCommandAsync(Channel, "UTHIEF", command);
        (await person.GetAsync("/api/v1/slack-link"))["slack_user"].ToString().ShouldBe($"T1/{user}");
    }
}

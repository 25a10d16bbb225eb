using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Notifications;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>Tests the channels that admins add. They share the server and receivers of the delivery tests.</summary>
public sealed partial class NotificationDeliveryTests
{
    private const string ChannelsPath = "/api/v1/notification-channels";
    private const string FailingStep = "  - name: Check\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n";

    [Fact]
    public async Task Channel_Added_ReceivesOnlyItsTenantsFailures()
    {
        var (tenant, other) = (CreateTenant(), CreateTenant());
        await AddChannelAsync(tenant, "ops", new() { ["secret"] = "signing-key" });
        await AddChannelAsync(other, "ops", []);

        var id = await RunFailingSessionAsync(tenant, waitForDelivery: true);

        await WaitForNotificationAsync(tenant, "delivered", "ops");
        var received = GetReceived(tenant, "ops").ShouldHaveSingleItem();
        (received.Json.GetProperty("event").GetString(), received.Json.GetProperty("session_id").GetInt64()).ShouldBe(("session.failed", id));
        received.Headers["X-Cavra-Signature"].ShouldBe(NotificationClient.ComputeSignature(
            "signing-key", long.Parse(received.Headers["X-Cavra-Timestamp"]), Encoding.UTF8.GetBytes(received.Body)));
        (await other.Admin.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
        (await CreateTenant().Admin.GetAsync(ChannelsPath + "/ops")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task Channel_Filters_SelectByEnvironmentRunbookAndOwner()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-owned", FailingStep, "owner: sre\n");
        await AddChannelAsync(tenant, "all-match", new() { ["environments"] = List("dev"), ["runbooks"] = List("owned"), ["owners"] = List("sre") });
        await AddChannelAsync(tenant, "prod", new() { ["environments"] = List("prod") });
        await AddChannelAsync(tenant, "other-runbook", new() { ["runbooks"] = List("rb-other") });
        var saved = await AddChannelAsync(tenant, "dba", new() { ["owners"] = List("dba") });
        saved["warnings"][0].GetString().ShouldMention("owner dba");

        await FailSessionAsync(tenant, () => tenant.StartSessionAsync("rb-owned"));

        await WaitForNotificationAsync(tenant, "delivered", "all-match");
        await WaitForNotificationAsync(tenant, "delivered", "flaky");
        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(50)).UntilAsync(
            async () => !(await ListQueuedEventsAsync(tenant, "dba")).Contains("session.failed"));
        GetReceived(tenant, "dba").ShouldBeEmpty();
        foreach (var channel in List("prod", "other-runbook", "prod-file")) (await ListQueuedEventsAsync(tenant, channel)).ShouldBeEmpty(channel);
    }

    [Fact]
    public async Task Channel_Filters_FollowIncludedSteps()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-inner", "  - {command: [/bin/true], critical: true}\n", "owner: dba\n");
        await tenant.SaveRunbookAsync("rb-outer", "  - use: rb-inner\n");
        await AddChannelAsync(tenant, "owner", new() { ["owners"] = List("dba"), ["events"] = List("approval.requested") });
        await AddChannelAsync(tenant, "runbook", new() { ["runbooks"] = List("inner"), ["events"] = List("session.cancelled") });
        await using var worker = await tenant.ConnectWorkerAsync();

        var id = await tenant.StartSessionAsync("rb-outer", profile: "staging-standard");
        await worker.AcceptNextAssignmentAsync();
        await WaitForNotificationAsync(tenant, "delivered", "owner");
        await tenant.Operator.PostAsync($"/api/v1/executions/{id}/cancel", new { reason = "r" });
        await WaitForNotificationAsync(tenant, "delivered", "runbook");

        GetReceived(tenant, "owner").ShouldHaveSingleItem().Json.GetProperty("source_runbooks")[0].GetString().ShouldBe("rb-inner");
    }

    [Fact]
    public async Task Channel_DefaultEvents_LeaveOutFailedAdHocReads()
    {
        var tenant = CreateTenant();
        await AddChannelAsync(tenant, "default", []);
        await AddChannelAsync(tenant, "explicit", new() { ["events"] = List("session.failed") });
        var opened = await tenant.Operator.PostAsync("/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "dev-flex" });
        var commands = $"/api/v1/investigations/{opened["investigation_id"].GetInt64()}/commands";

        await FailSessionAsync(tenant, async () => (await tenant.Operator.PostAsync(commands, new { command = "ls /none" }))["session_id"].GetInt64());

        await WaitForNotificationAsync(tenant, "delivered", "explicit");
        await WaitForNotificationAsync(tenant, "delivered", "flaky");
        (await ListQueuedEventsAsync(tenant, "default")).ShouldNotContain("session.failed");
    }

    [Fact]
    public async Task Channel_Secrets_AreStoredOnlyEncryptedAndDeletedWithTheChannel()
    {
        const string Planted = "planted0815";
        var tenant = CreateTenant();
        var body = new Dictionary<string, object>
        {
            ["url"] = $"{fixture.Receiver.Address}/{Planted}?key={Planted}",
            ["token"] = Planted,
            ["settings"] = new Dictionary<string, string> { ["headers.X-Key"] = Planted },
        };
        var countSealed = $"SELECT count(*)::text FROM sealed_values WHERE tenant_id = '{tenant.Name}' AND kind = 'notification_channel'";
        List<TestApiResponse> responses = [await AddChannelAsync(tenant, "ops", body), await tenant.Admin.PutAsync(ChannelsPath + "/ops", body)];
        responses.Add((await tenant.Admin.PutAsync(ChannelsPath + "/ops", new { url = body["url"], version = 0 })).ShouldBeProblem(412, "version_conflict"));
        responses.Add(await tenant.Admin.PutAsync(ChannelsPath + "/bad", new { url = $"ftp://{Planted}/" }));
        responses.Add(await tenant.Admin.PostAsync(ChannelsPath + "/ops/test", new { }));
        await WaitForNotificationAsync(tenant, "delivered", "ops");

        var received = fixture.Receiver.Requests.Single(r => r.Path == "/" + Planted);
        (received.Headers["Authorization"], received.Headers["X-Key"]).ShouldBe(("Bearer " + Planted, Planted));
        foreach (var path in List(ChannelsPath, ChannelsPath + "/ops", BasePath)) responses.Add(await tenant.Admin.GetAsync(path));
        foreach (var response in responses) response.Text.ShouldNotContain(Planted);
        foreach (var table in List("notification_channels", "audit_log", "outbox"))
            (await fixture.Host.QueryScalarAsync($"SELECT count(*)::text FROM {table} t WHERE t::text LIKE '%{Planted}%'")).ShouldBe("0", table);
        (await fixture.Host.QueryScalarAsync(countSealed)).ShouldBe("1", "replaced and refused settings are not kept");
        (await tenant.Admin.DeleteAsync(ChannelsPath + "/ops")).Status.ShouldBe(200);
        (await fixture.Host.QueryScalarAsync(countSealed)).ShouldBe("0");
        (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"].EnumerateArray().Select(a => a.GetProperty("action").GetString())
            .ShouldBe(["notification_channel.remove", "notification.test", "notification_channel.put", "notification_channel.put"]);
    }

    [Theory]
    [InlineData("""{"type":"slack"}""", "url", "is required")]
    [InlineData("""{"type":"irc"}""", "type", "must be one of slack")]
    [InlineData("""{"type":"pagerduty"}""", "token", "is required for pagerduty")]
    [InlineData("""{"url":"URL","events":["run.failed"]}""", "events", "session.failed")]
    [InlineData("""{"url":"URL","environments":["qa"]}""", "environments", "dev, staging, prod")]
    [InlineData("""{"url":"URL","token":"a\nb"}""", "token", "single line")]
    [InlineData("""{"url":"URL","settings":{"token_env":"CAVRA_TEST_PD_KEY"}}""", "settings", "token_env is not a channel setting")]
    [InlineData("""{"url":"URL","settings":{"token_file":"/none"}}""", "settings", "token_file is not a channel setting")]
    [InlineData("""{"url":"URL","settings":{"changes":"true"}}""", "settings", "changes is not a channel setting")]
    [InlineData("""{"url":"URL","settings":{"headers.Host":"x"}}""", "settings", "headers.Host is not an allowed header")]
    [InlineData("""{"url":"URL","client_secret":"s","settings":{"token_url":"/t","client_id":"i"}}""", "settings", "token_url must be an https URL")]
    [InlineData("""{"type":"email","settings":{"host":"mx.example","from":"a@example.org","to":"b"}}""", "settings", "to must be an address")]
    public async Task Channel_InvalidSetting_IsRefusedAtItsField(string json, string field, string message)
    {
        var body = JsonElement.Parse(json.Replace("URL", fixture.Receiver.Address, StringComparison.Ordinal));

        var response = await CreateTenant().Admin.PutAsync(ChannelsPath + "/ops", body);

        response.ShouldHaveFieldError(field);
        response.Text.ShouldContain(message);
    }

    [Fact]
    public async Task D10_Channel_UnlistedPrivateAddress_IsRefusedWhenAddedAndWhenConnecting()
    {
        await using var unlisted = await NotificationProviderStandIn.StartAsync();
        var tenant = CreateTenant();
        var refused = await tenant.Admin.PutAsync(ChannelsPath + "/ops", new { url = unlisted.Address });
        refused.ShouldHaveFieldError("url");
        refused.Text.ShouldContain($"add {unlisted.Target} to CAVRA_CONNECTORS__ALLOW_PRIVATE");

        // Store it as a server that allows the address would.
        var services = fixture.Host.Api.Services;
        var channel = new NotificationChannel { Name = "ops", Type = "webhook", SecretId = "ops/1", Tenant = new(tenant.Name), Version = 1 };
        await new ChannelSecretStore(services.GetRequiredService<SealedValueService>())
            .TryAddAsync(channel, ChannelSecretStore.Serialize(new Dictionary<string, string> { ["url"] = unlisted.Address }));
        var audit = new AuditEntry(DateTimeOffset.UtcNow, "ada", channel.Tenant, "notification_channel.put", "ops", "ok", null, null);
        await services.GetRequiredService<IRegistryStore<NotificationChannel>>()
            .SaveAsync(new(channel.Tenant, 0) { Saved = [channel], Audit = [audit] });
        (await tenant.Admin.PostAsync(ChannelsPath + "/ops/test", new { })).Status.ShouldBe(200);

        (await WaitForNotificationAsync(tenant, "dead", "ops")).GetProperty("last_error").GetString()!.ShouldContain("CAVRA_CONNECTORS__ALLOW_PRIVATE");
        unlisted.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task D10_Channel_RedirectToUnlistedAddress_IsNotFollowed()
    {
        await using var unlisted = await NotificationProviderStandIn.StartAsync();
        var tenant = CreateTenant();
        await AddChannelAsync(tenant, "ops", new() { ["url"] = fixture.ChannelReceiver.Address });
        fixture.ChannelReceiver.EnqueueResponse(307, ("Location", unlisted.Address));

        await tenant.Admin.PostAsync(ChannelsPath + "/ops/test", new { });

        (await WaitForNotificationAsync(tenant, "dead", "ops")).GetProperty("last_error").GetString().ShouldBe("HTTP 307: redirects are not followed");
        unlisted.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Channel_RemovedWithPendingDelivery_KeepsItAsFailedForResending()
    {
        var tenant = CreateTenant();
        await AddChannelAsync(tenant, "ops", new() { ["url"] = fixture.ChannelReceiver.Address + "/busy" });
        fixture.ChannelReceiver.EnqueueResponse(503, ("Retry-After", "600"));
        var id = (await tenant.Admin.PostAsync(ChannelsPath + "/ops/test", new { }))["notification_id"].GetInt64();
        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(50)).UntilAsync(
            async () => (await tenant.Admin.GetAsync(BasePath)).Text.Contains("HTTP 503", StringComparison.Ordinal));

        (await tenant.Admin.DeleteAsync(ChannelsPath + "/ops"))["pending"].GetInt32().ShouldBe(1);

        var dead = (await tenant.Admin.GetAsync(BasePath + "?state=dead"))["items"][0];
        (dead.GetProperty("connector").GetString(), dead.GetProperty("last_error").GetString()).ShouldBe(("ops", "the channel was removed"));
        await tenant.Admin.PostAsync($"{BasePath}/{id}/resend", new { });
        await WaitForNotificationAsync(tenant, "dead", "ops");
        await AddChannelAsync(tenant, "ops", []);
        await tenant.Admin.PostAsync($"{BasePath}/{id}/resend", new { });
        await WaitForNotificationAsync(tenant, "delivered", "ops");
    }

    [Fact]
    public async Task Channel_FromConfigurationFile_IsListedButCannotBeChanged()
    {
        var admin = CreateTenant().Admin;

        var listed = (await admin.GetAsync(ChannelsPath))["items"].EnumerateArray().Single(c => c.GetProperty("name").GetString() == "prod-file");

        (listed.GetProperty("configured").GetBoolean(), listed.GetProperty("environments")[0].GetString()).ShouldBe((true, "prod"));
        (await admin.PutAsync(ChannelsPath + "/prod-file", new { url = fixture.Receiver.Address })).ShouldBeProblem(409, "channel_configured");
        (await admin.DeleteAsync(ChannelsPath + "/prod-file")).ShouldBeProblem(409, "channel_configured");
    }

    [Fact]
    public async Task ScheduleOutlook_FilteredChannels_NamesThoseThatWouldHear()
    {
        var tenant = CreateTenant();
        await tenant.SaveRunbookAsync("rb-owned", FailingStep, "owner: sre\n");
        await AddChannelAsync(tenant, "sre", new() { ["owners"] = List("sre") });
        await AddChannelAsync(tenant, "dba", new() { ["owners"] = List("dba") });
        await AddChannelAsync(tenant, "staging", new() { ["environments"] = List("staging") });
        await AddChannelAsync(tenant, "approvals", new() { ["events"] = List("approval.requested") });

        var saved = await tenant.Operator.PutAsync(
            "/api/v1/schedules/nightly", new { runbook_id = "rb-owned", environment_profile = "dev-flex", cron = "0 3 1 1 *" });

        saved["outlook"].GetProperty("failure_channels").EnumerateArray().Select(c => c.GetString())
            .ShouldBe(["chat", "flaky", "hook", "inner", "oncall", "pager", "sre"]);
        saved["outlook"].GetProperty("next_command").ValueKind.ShouldBe(JsonValueKind.Null);
    }

    [Fact]
    public async Task Channel_EditThatKeepsSecrets_SendsThemOnlyToTheSameDestination()
    {
        var tenant = CreateTenant();
        var path = ChannelsPath + "/ops";
        await AddChannelAsync(tenant, "ops", new() { ["token"] = "kept-token" });

        var moved = await tenant.Admin.PutAsync(path, new { keep_secrets = true, url = $"{fixture.Receiver.Address}/{tenant.Name}/other" });
        var edited = await tenant.Admin.PutAsync(path, new { keep_secrets = true, settings = new { method = "PUT" } });

        moved.ShouldBeProblem(400, "validation_failed")["errors"].GetProperty("token").ToString().ShouldContain("entered again");
        edited.Status.ShouldBe(200, edited.Text);
        (await tenant.Admin.GetAsync(path))["saved"].GetRawText().ShouldBe("""{"settings":{"method":"PUT"},"secrets":["token","url"]}""");
        await tenant.Admin.PostAsync(path + "/test", new { });
        await WaitForNotificationAsync(tenant, "delivered", "ops");
        GetReceived(tenant, "ops").ShouldHaveSingleItem().Headers["Authorization"].ShouldBe("Bearer kept-token");
    }

    private static string[] List(params string[] items) => items;

    private static async Task FailSessionAsync(TestTenant tenant, Func<Task<long>> start)
    {
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await start();
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"), "failed", 1);
        await tenant.Viewer.WaitForStateAsync(id, "failed");
    }

    private static async Task<List<string?>> ListQueuedEventsAsync(TestTenant tenant, string channel) =>
        [.. (await tenant.Admin.GetAsync($"{BasePath}?connector={channel}"))["items"].EnumerateArray().Select(n => n.GetProperty("event").GetString())];

    [Fact]
    public async Task AuditPackage_ReachesOnlyTheTenantsAssuranceChannels()
    {
        var (tenant, other) = (CreateTenant(), CreateTenant());
        await AddChannelAsync(tenant, "audits", new() { ["settings"] = new { assurance = "true" } });
        await AddChannelAsync(tenant, "alerts", []);
        await AddChannelAsync(other, "audits", new() { ["settings"] = new { assurance = "true" } });

        var sent = await tenant.Operator.PostAsync("/runtime/go-pilot/rollback-drill-notifications/acknowledgements/audit-delivery", new { });

        sent.Status.ShouldBe(200, sent.Text);
        GetReceived(tenant, "audits").ShouldHaveSingleItem().Body.ShouldContain("audit_id");
        GetReceived(tenant, "alerts").Concat(GetReceived(other, "audits")).ShouldBeEmpty();
    }

    private async Task<TestApiResponse> AddChannelAsync(TestTenant tenant, string name, Dictionary<string, object> body)
    {
        body.TryAdd("url", $"{fixture.Receiver.Address}/{tenant.Name}/{name}");
        var response = await tenant.Admin.PutAsync($"{ChannelsPath}/{name}", body);
        response.Status.ShouldBe(201, response.Text);
        return response;
    }

    private IEnumerable<ReceivedNotification> GetReceived(TestTenant tenant, string channel) =>
        fixture.Receiver.Requests.Where(request => request.Path == $"/{tenant.Name}/{channel}");
}

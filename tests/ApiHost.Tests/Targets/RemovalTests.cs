using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Targets;

/// <summary>Tests what a removal reports, and which runs it cancels.</summary>
[Collection(ApiCollection.Name)]
public sealed class RemovalTests(ApiFixture fixture)
{
    private const string Gated = "  - {name: Gated, command: [/bin/true], critical: true}\n";

    [Fact]
    public async Task RemoveHost_NamesItsDependents_AndCancelsOnlyItsWaitingRuns()
    {
        var tenant = fixture.CreateTenant();
        await tenant.AddHostAsync("web-1", "dev");
        await tenant.AddHostAsync("web-10", "dev");
        await SaveOnHostsAsync(tenant, "rb-named", "web-1");
        await SaveOnHostsAsync(tenant, "rb-default", "{{inputs.server}}", "inputs: [{name: server, type: hosts, default: web-1}]\n");
        await SaveOnHostsAsync(tenant, "rb-other", "web-10");
        await tenant.IntroduceApproversAsync();
        await PutAsync(tenant, "schedules/nightly", new { runbook_id = "rb-named", cron = "0 3 1 1 *", environment_profile = "dev-flex" });
        await PutAsync(tenant, "schedules/other", new { runbook_id = "rb-other", cron = "0 3 1 1 *", environment_profile = "dev-flex" });
        var rule = new { name = "all", ticket = "INC-9", runbook = "rb-default", environment_profile = "dev-flex" };
        await PutAsync(tenant, "hooks/alerts", new { kind = "generic", rules = new[] { rule } });
        var run = await tenant.StartSessionAsync("rb-named");
        var other = await tenant.StartSessionAsync("rb-other", "INC-2");

        (await PreviewAsync(tenant, "hosts/web-1/removal"))
            .ShouldBe([$"run {run} True", "schedule nightly False", "webhook alerts False", "runbook rb-default False", "runbook rb-named False"]);
        (await tenant.Admin.DeleteAsync("/api/v1/hosts/web-1")).Status.ShouldBe(200);

        (await GetRunAsync(tenant, run))["detail"].GetString().ShouldMention("host web-1 ... removed");
        (await GetStateAsync(tenant, run)).ShouldBe("cancelled");
        (await GetStateAsync(tenant, other)).ShouldNotBe("cancelled");

        // The remaining run needs the credential only as its host's login.
        (await PreviewAsync(tenant, "credentials/cred-ssh/removal")).ShouldBe([$"run {other} True", "schedule other False", "host web-10 False"]);
    }

    [Fact]
    public async Task RemoveCredential_OfTheRunsEnvironment_WithdrawsItsApprovalRequest()
    {
        var tenant = fixture.CreateTenant();
        await PutCredentialAsync(tenant, "dev");
        await PutCredentialAsync(tenant, "prod");
        await tenant.SaveRunbookAsync("rb-key", Gated, "credentials: [{id: key, env: KEY}]\n");
        await tenant.SaveRunbookAsync(
            "rb-optional", "  - {name: Try, command: [/bin/true], credentials: [{id: key, env: KEY}], on_failure: continue}\n" + Gated);
        await using var worker = await tenant.ConnectWorkerAsync();
        var run = await tenant.StartSessionAsync("rb-key");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(run, "waiting_for_approval");
        var optional = await tenant.StartSessionAsync("rb-optional", "INC-2");

        (await PreviewAsync(tenant, "credentials/key/removal?scope=prod")).ShouldBe(["runbook rb-key False", "runbook rb-optional False"]);
        (await tenant.Admin.DeleteAsync("/api/v1/credentials/key?scope=prod")).Status.ShouldBe(200);
        (await tenant.Approver.GetAsync("/api/v1/approvals"))["items"].GetArrayLength().ShouldBe(1);
        (await tenant.Admin.DeleteAsync("/api/v1/credentials/key")).Status.ShouldBe(200);

        (await GetStateAsync(tenant, run)).ShouldBe("cancelled");
        (await GetStateAsync(tenant, optional)).ShouldNotBe("cancelled");
        (await tenant.Approver.PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(409);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RemoveCredential_RunIsStillReadingOrPaused_CancelsItBeforeItAsks(bool isPaused)
    {
        const string Look = "  - {name: Look, command: [uname], confidence_score: 0.99}\n";
        const string Key = "credentials: [{id: key, env: KEY}]";
        var tenant = fixture.CreateTenant();
        await PutCredentialAsync(tenant, "dev");
        await tenant.SaveRunbookAsync("rb-later", $"{Look}  - {{name: Gated, command: [/bin/true], critical: true, {Key}}}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var run = await tenant.StartSessionAsync("rb-later");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        if (isPaused)
        {
            (await tenant.Operator.PostAsync($"/api/v1/executions/{run}/pause", new { reason = "later" })).Status.ShouldBeOneOf(200, 202);
            await worker.SendStepResultAsync(command);
        }

        await tenant.Viewer.WaitForStateAsync(run, isPaused ? "paused" : "executing");

        (await tenant.Admin.DeleteAsync("/api/v1/credentials/key")).Status.ShouldBe(200);

        (await GetStateAsync(tenant, run)).ShouldBe("cancelled");
    }

    [Fact]
    public async Task RunbookChannelAndAccount_NameTheirDependents()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-inner", Gated);
        await tenant.SaveRunbookAsync("rb-outer", "  - use: rb-inner\n");
        await tenant.IntroduceApproversAsync();
        await PutAsync(tenant, "schedules/nightly", new { runbook_id = "rb-inner", cron = "0 3 1 1 *", environment_profile = "dev-flex" });
        var run = await (await tenant.CreateAccountClientAsync("ci")).StartSessionAsync("rb-inner");
        var events = "session.failed".Split();

        // No run fails while these channels exist, so nothing is sent.
        await PutAsync(tenant, "notification-channels/all", new { url = "https://all.invalid/", events });
        await PutAsync(tenant, "notification-channels/outer", new { url = "https://outer.invalid/", events, runbooks = "rb-outer".Split() });

        (await PreviewAsync(tenant, "runbooks/rb-inner/removal")).ShouldBe(["schedule nightly False", "runbook rb-outer False"]);
        (await PreviewAsync(tenant, "accounts/ci/removal")).ShouldBe([$"run {run["session_id"]} True"]);
        (await PreviewAsync(tenant, "notification-channels/all/removal")).ShouldBe(["schedule nightly False", "runbook rb-inner False"]);
        (await PreviewAsync(tenant, "notification-channels/outer/removal")).ShouldBeEmpty();
        await tenant.Admin.DeleteAsync("/api/v1/notification-channels/outer");
        (await PreviewAsync(tenant, "notification-channels/all/removal")).ShouldContain("event session.failed False");
        await tenant.Admin.DeleteAsync("/api/v1/notification-channels/all");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RemoveCredential_RunHasStartedAChange_PausesInsteadOfAsking(bool isAsking)
    {
        const string Change = "  - {name: Change, command: [touch, flag], confidence_score: 0.99}\n";
        const string Key = "credentials: [{id: key, env: KEY}]";
        var tenant = fixture.CreateTenant();
        await PutCredentialAsync(tenant, "dev");
        await tenant.SaveRunbookAsync("rb-later", $"{Change}  - {{name: Gated, command: [/bin/true], critical: true, {Key}}}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var run = await tenant.StartSessionAsync("rb-later");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        if (isAsking) await worker.SendStepResultAsync(command);
        await tenant.Viewer.WaitForStateAsync(run, isAsking ? "waiting_for_approval" : "executing");

        (await tenant.Admin.DeleteAsync("/api/v1/credentials/key")).Status.ShouldBe(200);
        if (!isAsking) await worker.SendStepResultAsync(command);

        var paused = await tenant.Viewer.WaitForStateAsync(run, "paused");
        paused.GetProperty("detail").GetString().ShouldMention("credential key ... removed");
        paused.GetProperty("approvals").GetArrayLength().ShouldBe(isAsking ? 1 : 0);

        await PutCredentialAsync(tenant, "dev");
        (await tenant.Operator.PostAsync($"/api/v1/executions/{run}/directive", new { directive = "retry", reason = "set" })).Status.ShouldBe(200);
        await tenant.Viewer.WaitForStateAsync(run, "waiting_for_approval");
    }

    private static Task<string> SaveOnHostsAsync(TestTenant tenant, string id, string hosts, string header = "") =>
        tenant.SaveRunbookAsync(id, Gated, $"{header}hosts: \"{hosts}\"\n");

    private static async Task PutCredentialAsync(TestTenant tenant, string scope)
    {
        using var value = new ByteArrayContent("a value"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        (await tenant.Admin.SendAsync(HttpMethod.Put, $"/api/v1/credentials/key?scope={scope}", value)).Status.ShouldBe(201);
    }

    private static async Task PutAsync(TestTenant tenant, string path, object body)
    {
        var saved = await tenant.CreateClient("ada", "admin", "operator").PutAsync("/api/v1/" + path, body);
        saved.Status.ShouldBe(201, saved.Text);
    }

    private static async Task<string[]> PreviewAsync(TestTenant tenant, string path)
    {
        var dependents = (await tenant.Admin.GetAsync("/api/v1/" + path))["dependents"].EnumerateArray();
        return [.. dependents.Select(item => $"{item.GetProperty("kind")} {item.GetProperty("name")} {item.GetProperty("is_withdrawn")}")];
    }

    private static Task<TestApiResponse> GetRunAsync(TestTenant tenant, long run) => tenant.Viewer.GetAsync($"/api/v1/executions/{run}");

    private static async Task<string?> GetStateAsync(TestTenant tenant, long run) => (await GetRunAsync(tenant, run))["state"].GetString();
}

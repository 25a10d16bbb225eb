using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Silo.OnCall;
using Cavra.Actors.Testing.Receivers;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.OnCall;

/// <summary>Tests that the user who is on call in PagerDuty can approve, even while PagerDuty is unavailable.</summary>
[Trait("Tier", "Slow")]
public sealed class OnCallScheduleTests : IAsyncLifetime
{
    private const string Policy = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: []
        requirements:
          - {id: payments, when: "!('payments' in requester.on_call)", approval: 1 of on-call(payments)}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-on-call-").FullName;
    private PagerDutyOnCallStandIn _pagerDuty = null!;
    private TestApiServer _host = null!;
    private TestTenant _tenant = null!;

    private string SchedulesPath => Path.Combine(_folder, "schedules.json");

    public async ValueTask InitializeAsync()
    {
        _pagerDuty = await PagerDutyOnCallStandIn.StartAsync("u+key");
        var now = DateTimeOffset.UtcNow;
        _pagerDuty.Entries.Add(("PI7DH85", "anna@example.com", now.AddHours(-1), now.AddHours(8)));
        // The same shift through a second escalation policy, followed by the next shift.
        _pagerDuty.Entries.Add(("PI7DH85", "anna@example.com", now.AddHours(-1), now.AddHours(8)));
        _pagerDuty.Entries.Add(("PI7DH85", "abel@example.com", now.AddHours(8), now.AddHours(16)));
        await File.WriteAllTextAsync(Path.Combine(_folder, "key"), "u+key\n");
        await File.WriteAllTextAsync(Path.Combine(_folder, "policy.yaml"), Policy);
        await File.WriteAllTextAsync(SchedulesPath, $$$"""
            [{"name": "payments", "tenant": "acme", "pagerduty": "PI7DH85", "url": "{{{_pagerDuty.Address}}}", "token_file": "{{{_folder}}}/key",
              "people": {"anna@example.com": "anna", "abel@example.com": "abel"}}]
            """);
        _host = await TestApiServer.StartAsync(new()
        {
            ["POLICY:DATA"] = Path.Combine(_folder, "policy.yaml"),
            ["ON_CALL:SCHEDULES"] = SchedulesPath,
            ["CONNECTORS:ALLOW_PRIVATE"] = new Uri(_pagerDuty.Address).Authority,
        });
        _tenant = new TestTenant(_host, "acme");
        await _tenant.SaveRunbookAsync("rb-change", "  - name: Change\n    command: [/bin/true]\n    confidence_score: 0.99\n");
        await RefreshSchedulesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _pagerDuty.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Approve_OnCallQuorum_AcceptsOnlyUserOnCall()
    {
        await using var worker = await _tenant.ConnectWorkerAsync();
        var id = await _tenant.StartSessionAsync("rb-change");
        await worker.AcceptNextAssignmentAsync();
        await _tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        var approval = (await _tenant.Approver.GetAsync("/api/v1/approvals"))["items"][0];
        approval.GetProperty("quorum").GetString().ShouldBe("1 of on-call(payments)");
        approval.GetProperty("may_decide").EnumerateArray().Select(p => p.GetString()).ShouldBe(["anna"]);

        // An on-call role that only appears in a token must be ignored.
        var pretender = _tenant.CreateClient("abel", "approver", "on-call(payments)");
        (await ApproveFirstStepAsync(pretender, id)).ShouldBeProblem(403, "not_eligible");
        (await ApproveFirstStepAsync(_tenant.Approver, id)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Refresh_PagerDutyUnavailable_KeepsLastScheduleAndReportsProblem()
    {
        _pagerDuty.FailureStatusCode = 503;
        await RefreshSchedulesAsync();

        var schedule = (await _tenant.Viewer.GetAsync("/api/v1/on-call"))["items"][0];
        schedule.GetProperty("people")[0].GetString().ShouldBe("anna");
        schedule.GetProperty("problem").GetString().ShouldBe("PagerDuty returned HTTP 503");
        var request = new { ticket_id = "INC-1", runbook_id = "rb-change", environment_profile = "dev-flex" };
        var step = (await _tenant.Operator.PostAsync("/api/v1/executions/preview", request))["steps"][0];
        step.GetProperty("reason").GetString()!.ShouldContain("On call for payments: anna until");
        step.GetProperty("reason").GetString()!.ShouldContain("the schedule is currently unavailable (PagerDuty returned HTTP 503)");
    }

    [Fact]
    public async Task Refresh_MalformedFile_ReportsProblemUntilFixed()
    {
        await File.WriteAllTextAsync(SchedulesPath, "[{\"name\": \"payments\"");
        await RefreshSchedulesAsync();
        (await GetScheduleProblemAsync())!.ShouldNotBeEmpty();

        await File.WriteAllTextAsync(SchedulesPath, """[{"name": "payments", "tenant": "acme", "rotation": ["abel"], "start": "2026-01-01T09:00"}]""");
        await RefreshSchedulesAsync();
        (await GetScheduleProblemAsync()).ShouldBeNull();
        (await _tenant.Viewer.GetAsync("/api/v1/on-call"))["items"][0].GetProperty("people")[0].GetString().ShouldBe("abel");
    }

    [Fact]
    public async Task Refresh_ScheduleWithoutEscalationPolicy_MatchesEmailsIgnoringCase()
    {
        var now = DateTimeOffset.UtcNow;
        _pagerDuty.Entries.Clear();
        _pagerDuty.Entries.Add(("PI7DH85", "Abel@Example.com", now.AddHours(-1), now.AddHours(8)));
        _pagerDuty.Entries.Add(("PI7DH85", "Carl@example.com", now.AddHours(-1), now.AddHours(8)));
        _pagerDuty.UnusedSchedules.Add("PI7DH85");
        var schedules = _host.Api.Services.GetRequiredService<OnCallScheduleService>();

        await RefreshSchedulesAsync();
        schedules.GetOnCallRoles(new("acme"), "abel").ShouldBe(["on-call(payments)"]);
        schedules.GetOnCallRoles(new("acme"), "carl@example.com").ShouldBe(["on-call(payments)"]);
        schedules.GetOnCallRoles(new("acme"), "Abel").ShouldBeEmpty();

        _pagerDuty.Entries.Clear();
        await RefreshSchedulesAsync();
        (await GetScheduleProblemAsync())!.ShouldContain("PagerDuty lists no on-call shifts for PI7DH85");
        schedules.GetOnCallRoles(new("acme"), "abel").ShouldBeEmpty();
    }

    [Fact]
    public async Task Refresh_TenantNameInWrongCase_ReportsProblemWithNoOneOnCall()
    {
        await File.WriteAllTextAsync(SchedulesPath, """[{"name": "payments", "tenant": "ACME", "rotation": ["abel"], "start": "2026-01-01 09:00"}]""");
        await RefreshSchedulesAsync();

        (await GetScheduleProblemAsync())!.ShouldContain("to \"acme\"");
        (await _tenant.Viewer.GetAsync("/api/v1/on-call"))["items"][0].GetProperty("people").GetArrayLength().ShouldBe(0);
    }

    private Task RefreshSchedulesAsync() =>
        _host.Api.Services.GetRequiredService<OnCallScheduleService>().RefreshSchedulesAsync(TestContext.Current.CancellationToken);

    private async Task<string?> GetScheduleProblemAsync() =>
        (await _tenant.Viewer.GetAsync("/api/v1/on-call"))["items"][0].TryGetProperty("problem", out var problem) ? problem.GetString() : null;

    private static Task<TestApiResponse> ApproveFirstStepAsync(TestApiClient client, long id) =>
        client.PostAsync($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true });
}

using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Silo.OnCall;
using Cavra.Actors.Testing.Receivers;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.OnCall;

/// <summary>Tests that the user who is on call in PagerDuty can approve, even while PagerDuty is unavailable.</summary>
[Trait("Tier", "Slow")]
public sealed class OnCallTests : IAsyncLifetime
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
    private PagerDutyOnCalls _pagerDuty = null!;
    private TestHost _host = null!;
    private Tenant _tenant = null!;

    private string Schedules => Path.Combine(_folder, "schedules.json");

    public async ValueTask InitializeAsync()
    {
        _pagerDuty = await PagerDutyOnCalls.Start("u+key");
        var now = DateTimeOffset.UtcNow;
        _pagerDuty.Entries.Add(("PI7DH85", "anna@example.com", now.AddHours(-1), now.AddHours(8)));
        // The same shift through a second escalation policy, followed by the next shift.
        _pagerDuty.Entries.Add(("PI7DH85", "anna@example.com", now.AddHours(-1), now.AddHours(8)));
        _pagerDuty.Entries.Add(("PI7DH85", "abel@example.com", now.AddHours(8), now.AddHours(16)));
        await File.WriteAllTextAsync(Path.Combine(_folder, "key"), "u+key\n");
        await File.WriteAllTextAsync(Path.Combine(_folder, "policy.yaml"), Policy);
        await File.WriteAllTextAsync(Schedules, $$$"""
            [{"name": "payments", "tenant": "acme", "pagerduty": "PI7DH85", "url": "{{{_pagerDuty.Address}}}", "token_file": "{{{_folder}}}/key",
              "people": {"anna@example.com": "anna", "abel@example.com": "abel"}}]
            """);
        _host = await TestHost.Start(new()
        {
            ["POLICY:DATA"] = Path.Combine(_folder, "policy.yaml"),
            ["ON_CALL:SCHEDULES"] = Schedules,
            ["CONNECTORS:ALLOW_PRIVATE"] = new Uri(_pagerDuty.Address).Authority,
        });
        _tenant = new Tenant(_host, "acme");
        await _tenant.Runbook("rb-change", "  - name: Change\n    command: [/bin/true]\n    confidence_score: 0.99\n");
        await Refresh();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _pagerDuty.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task WhoeverHasTheDuty_Decides_OthersDoNot()
    {
        await using var worker = await _tenant.Worker();
        var id = await _tenant.Start("rb-change");
        await worker.TakeAssignment();
        await _tenant.Viewer.UntilEvent(id, "approval.notified");
        var asked = (await _tenant.Approver.Get("/api/v1/approvals"))["items"][0];
        asked.GetProperty("quorum").GetString().ShouldBe("1 of on-call(payments)");
        asked.GetProperty("may_decide").EnumerateArray().Select(p => p.GetString()).ShouldBe(["anna"]);

        // An on-call role that only appears in a token must be ignored.
        var pretender = _tenant.As("abel", "approver", "on-call(payments)");
        (await Vote(pretender, id)).ShouldBeProblem(403, "not_eligible");
        (await Vote(_tenant.Approver, id)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task ScheduleDoesNotAnswer_TheLastKnownOneCounts_AndPeopleAreTold()
    {
        _pagerDuty.Failure = 503;
        await Refresh();

        var schedule = (await _tenant.Viewer.Get("/api/v1/on-call"))["items"][0];
        schedule.GetProperty("people")[0].GetString().ShouldBe("anna");
        schedule.GetProperty("problem").GetString().ShouldBe("PagerDuty returned HTTP 503");
        var run = new { ticket_id = "INC-1", runbook_id = "rb-change", environment_profile = "dev-flex" };
        var step = (await _tenant.Operator.Post("/api/v1/executions/preview", run))["steps"][0];
        step.GetProperty("reason").GetString()!.ShouldContain("On call for payments: anna until");
        step.GetProperty("reason").GetString()!.ShouldContain("the schedule is currently unavailable (PagerDuty returned HTTP 503)");
    }

    [Fact]
    public async Task FileIsBroken_TheLastKnownSchedulesCount_UntilItIsMended()
    {
        await File.WriteAllTextAsync(Schedules, "[{\"name\": \"payments\"");
        await Refresh();
        (await Problem())!.ShouldNotBeEmpty();

        await File.WriteAllTextAsync(Schedules, """[{"name": "payments", "tenant": "acme", "rotation": ["abel"], "start": "2026-01-01T09:00"}]""");
        await Refresh();
        (await Problem()).ShouldBeNull();
        (await _tenant.Viewer.Get("/api/v1/on-call"))["items"][0].GetProperty("people")[0].GetString().ShouldBe("abel");
    }

    [Fact]
    public async Task ScheduleWithoutEscalationPolicy_IsRead_AddressesIgnoreCase_AndAMissingScheduleIsReported()
    {
        var now = DateTimeOffset.UtcNow;
        _pagerDuty.Entries.Clear();
        _pagerDuty.Entries.Add(("PI7DH85", "Abel@Example.com", now.AddHours(-1), now.AddHours(8)));
        _pagerDuty.Entries.Add(("PI7DH85", "Carl@example.com", now.AddHours(-1), now.AddHours(8)));
        _pagerDuty.Unused.Add("PI7DH85");
        var schedules = _host.Api.Services.GetRequiredService<OnCallScheduleService>();

        await Refresh();
        schedules.GetOnCallRoles(new("acme"), "abel").ShouldBe(["on-call(payments)"]);
        schedules.GetOnCallRoles(new("acme"), "carl@example.com").ShouldBe(["on-call(payments)"]);
        schedules.GetOnCallRoles(new("acme"), "Abel").ShouldBeEmpty();

        _pagerDuty.Entries.Clear();
        await Refresh();
        (await Problem())!.ShouldContain("PagerDuty lists no on-call shifts for PI7DH85");
        schedules.GetOnCallRoles(new("acme"), "abel").ShouldBeEmpty();
    }

    [Fact]
    public async Task TenantInTheWrongCase_IsShownAsAProblem_AndPutsNobodyOnCall()
    {
        await File.WriteAllTextAsync(Schedules, """[{"name": "payments", "tenant": "ACME", "rotation": ["abel"], "start": "2026-01-01 09:00"}]""");
        await Refresh();

        (await Problem())!.ShouldContain("write \"acme\"");
        (await _tenant.Viewer.Get("/api/v1/on-call"))["items"][0].GetProperty("people").GetArrayLength().ShouldBe(0);
    }

    private Task Refresh() =>
        _host.Api.Services.GetRequiredService<OnCallScheduleService>().RefreshSchedulesAsync(TestContext.Current.CancellationToken);

    private async Task<string?> Problem() =>
        (await _tenant.Viewer.Get("/api/v1/on-call"))["items"][0].TryGetProperty("problem", out var problem) ? problem.GetString() : null;

    private static Task<ApiAnswer> Vote(ApiClient client, long id) =>
        client.Post($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true });
}

using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.OnCall;

/// <summary>
/// Tests emergency changes by the on-call engineer: the change runs immediately, others are notified, and an auditor reviews it.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class EmergencyTests(EmergencyTests.Installation shared) : IClassFixture<EmergencyTests.Installation>, IAsyncLifetime
{
    private const string Policy = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: []
        requirements:
          - {id: always, when: "true", approval: 2 of approver}
        emergencies:
          - {id: payments, on_call: payments, when: "true", hosts: 3}
        """;

    private Tenant _tenant = null!;

    public async ValueTask InitializeAsync()
    {
        _tenant = shared.NextTenant();
        await _tenant.Runbook("rb-change", "  - name: Change\n    command: [/bin/touch, /tmp/x]\n    rollback: {command: [/bin/rm, /tmp/x]}\n");
        await _tenant.Approver.Get("/api/v1/executions");
        await _tenant.Approver2.Get("/api/v1/executions");
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task PersonOnCall_ChangesAlone_AndTheReviewStaysOpenUntilSomebodyElseDoesIt()
    {
        await using var worker = await _tenant.Worker();
        var started = await Start(_tenant.Operator);
        started.Status.ShouldBe(201, started.Text);
        var id = started["session_id"].GetInt64();
        _ = worker.RunAll();
        await _tenant.Viewer.UntilEvent(id, "session.completed");

        var noted = (await _tenant.Viewer.Get("/api/v1/break-glass"))["items"][0];
        noted.GetProperty("break_glass_id").GetString().ShouldBe(started["break_glass"].GetString());
        noted.GetProperty("session_id").GetInt64().ShouldBe(id);
        noted.GetProperty("state").GetString().ShouldBe("expired");
        noted.GetProperty("not_asked").EnumerateArray().Select(p => p.GetString()).ShouldBe(["abel", "anna"]);
        noted.GetProperty("review_due_at").GetDateTimeOffset().ShouldBeGreaterThan(DateTimeOffset.UtcNow.AddHours(23));

        (await RunTable.Of(_tenant)).ShouldContain(r => r.Contains($",approval bypassed: emergency change em-{id},", StringComparison.Ordinal));

        var path = $"/api/v1/break-glass/em-{id}/review";
        (await _tenant.As("otto", "auditor").Post(path, new { notes = "fine" })).ShouldBeProblem(403, "self_review");
        (await _tenant.Auditor.Post(path, new { notes = "the shop was down" }))["state"].GetString().ShouldBe("reviewed");
    }

    [Fact]
    public async Task OpenReviewOfAnEmergency_DoesNotKeepTheGlassFromBeingBroken()
    {
        (await Start(_tenant.Operator)).Status.ShouldBe(201);
        (await _tenant.Admin.Post("/api/v1/break-glass", new { ticket_id = "INC-2", reason = "nobody answers" })).Status.ShouldBe(201);
    }

    [Fact]
    public async Task SomebodyElse_IsToldWhyNot_AndNothingIsNoted()
    {
        var refused = await Start(_tenant.As("olga", "operator"));
        refused.ShouldBeProblem(422, "emergency_refused");
        refused["detail"].GetString()!.ShouldContain("You are not on call for payments");
        (await _tenant.Viewer.Get("/api/v1/break-glass"))["items"].GetArrayLength().ShouldBe(0);
    }

    private static Task<ApiAnswer> Start(ApiClient client) => client.Post(
        "/api/v1/executions",
        new { ticket_id = "INC-1", runbook_id = "rb-change", environment_profile = "dev-flex", emergency = "the shop is down" });

    /// <summary>A server with one tenant per test, each with a user on call.</summary>
    public sealed class Installation : IAsyncLifetime
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("cavra-emergency-").FullName;
        private readonly Queue<string> _tenants = new(["one", "two", "three"]);
        private TestHost _host = null!;

        internal Tenant NextTenant() => new(_host, _tenants.Dequeue());

        public async ValueTask InitializeAsync()
        {
            await File.WriteAllTextAsync(Path.Combine(_folder, "policy.yaml"), Policy);
            var schedules = _tenants.Select(t => new { name = "payments", tenant = t, rotation = new[] { "otto" }, start = "2020-01-01T09:00" });
            await File.WriteAllTextAsync(Path.Combine(_folder, "schedules.json"), JsonSerializer.Serialize(schedules));
            _host = await TestHost.Start(new()
            {
                ["POLICY:DATA"] = Path.Combine(_folder, "policy.yaml"),
                ["ON_CALL:SCHEDULES"] = Path.Combine(_folder, "schedules.json"),
            });
        }

        public async ValueTask DisposeAsync()
        {
            await _host.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }
    }
}

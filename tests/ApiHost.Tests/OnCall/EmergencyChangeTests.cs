using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.OnCall;

/// <summary>
/// Tests emergency changes by the on-call engineer: the change runs immediately, others are notified, and an auditor reviews it.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class EmergencyChangeTests(EmergencyChangeTests.EmergencyServerFixture fixture)
    : IClassFixture<EmergencyChangeTests.EmergencyServerFixture>, IAsyncLifetime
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

    private TestTenant _tenant = null!;

    public async ValueTask InitializeAsync()
    {
        _tenant = fixture.DequeueTenant();
        await _tenant.SaveRunbookAsync("rb-change", "  - name: Change\n    command: [/bin/touch, /tmp/x]\n    rollback: {command: [/bin/rm, /tmp/x]}\n");
        await _tenant.Approver.GetAsync("/api/v1/executions");
        await _tenant.Approver2.GetAsync("/api/v1/executions");
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task EmergencyStart_UserOnCall_SkipsApprovalAndNeedsIndependentReview()
    {
        await using var worker = await _tenant.ConnectWorkerAsync();
        var started = await StartEmergencySessionAsync(_tenant.Operator);
        started.Status.ShouldBe(201, started.Text);
        var id = started["session_id"].GetInt64();
        _ = worker.CompleteAllCommandsAsync();
        await _tenant.Viewer.WaitForEventAsync(id, "session.completed");

        var reviewItem = (await _tenant.Viewer.GetAsync("/api/v1/break-glass"))["items"][0];
        reviewItem.GetProperty("break_glass_id").GetString().ShouldBe(started["break_glass"].GetString());
        reviewItem.GetProperty("session_id").GetInt64().ShouldBe(id);
        reviewItem.GetProperty("state").GetString().ShouldBe("expired");
        reviewItem.GetProperty("not_asked").EnumerateArray().Select(p => p.GetString()).ShouldBe(["abel", "anna"]);
        reviewItem.GetProperty("review_due_at").GetDateTimeOffset().ShouldBeGreaterThan(DateTimeOffset.UtcNow.AddHours(23));

        (await EvidenceCsvReader.ReadLinesAsync(_tenant)).ShouldContain(r => r.Contains($",approval bypassed: emergency change em-{id},", StringComparison.Ordinal));

        var path = $"/api/v1/break-glass/em-{id}/review";
        (await _tenant.CreateClient("otto", "auditor").PostAsync(path, new { notes = "fine" })).ShouldBeProblem(403, "self_review");
        (await _tenant.Auditor.PostAsync(path, new { notes = "the shop was down" }))["state"].GetString().ShouldBe("reviewed");
        var archive = await _tenant.Auditor.Http.GetByteArrayAsync(EvidenceArchiveComparer.ArchiveUri);
        await EvidenceArchiveComparer.AssertSameBundleAsync(_tenant, archive, id);
    }

    [Fact]
    public async Task RequestBreakGlass_EmergencyReviewOpen_Succeeds()
    {
        (await StartEmergencySessionAsync(_tenant.Operator)).Status.ShouldBe(201);
        (await _tenant.Admin.PostAsync("/api/v1/break-glass", new { ticket_id = "INC-2", reason = "nobody answers" })).Status.ShouldBe(201);
    }

    [Fact]
    public async Task EmergencyStart_UserNotOnCall_Returns422AndRecordsNothing()
    {
        var refused = await StartEmergencySessionAsync(_tenant.CreateClient("olga", "operator"));
        refused.ShouldBeProblem(422, "emergency_refused");
        refused["detail"].GetString()!.ShouldContain("You are not on call for payments");
        (await _tenant.Viewer.GetAsync("/api/v1/break-glass"))["items"].GetArrayLength().ShouldBe(0);
    }

    private static Task<TestApiResponse> StartEmergencySessionAsync(TestApiClient client) => client.PostAsync(
        "/api/v1/executions",
        new { ticket_id = "INC-1", runbook_id = "rb-change", environment_profile = "dev-flex", emergency = "the shop is down" });

    /// <summary>A server with one tenant per test, each with a user on call.</summary>
    public sealed class EmergencyServerFixture : IAsyncLifetime
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("cavra-emergency-").FullName;
        private readonly Queue<string> _tenants = new(["one", "two", "three"]);
        private TestApiServer _host = null!;

        internal TestTenant DequeueTenant() => new(_host, _tenants.Dequeue());

        public async ValueTask InitializeAsync()
        {
            await File.WriteAllTextAsync(Path.Combine(_folder, "policy.yaml"), Policy);
            var schedules = _tenants.Select(t => new { name = "payments", tenant = t, rotation = new[] { "otto" }, start = "2020-01-01T09:00" });
            await File.WriteAllTextAsync(Path.Combine(_folder, "schedules.json"), JsonSerializer.Serialize(schedules));
            _host = await TestApiServer.StartAsync(new()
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

using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Statistics;

/// <summary>Tests worker utilization history, which is sampled, summed per tenant and deleted after one day.</summary>
public sealed class CapacityHistoryTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    private ICapacityHistoryStore Store => fixture.Storage.CapacityHistory;

    [Fact]
    public async Task RecordSample_SeveralTenants_KeepsPerTenantTotalsForOneDay()
    {
        await SaveWorkerAsync("shared", 4);
        await SaveWorkerAsync("own", 2, tenants: [Tenant]);
        await SaveWorkerAsync("theirs", 8, tenants: [new("other")]);
        await SaveWorkerAsync("gone", 16, WorkerState.Offline);
        await AppendSessionOnWorkerAsync(Tenant, "shared", SessionState.Executing);
        await AppendSessionOnWorkerAsync(Tenant, "own", SessionState.WaitingForApproval);
        await AppendSessionOnWorkerAsync(new("other"), "theirs", SessionState.Executing);
        for (var queued = 0; queued < 3; queued++) await fixture.Storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId()));

        await Store.RecordSampleAsync(Noon.AddSeconds(2), default);
        await Store.RecordSampleAsync(Noon.AddSeconds(50), default);

        (await GetSamplesAsync(Tenant)).ShouldBe([new(Noon, 6, 1, 3)]);
        (await GetSamplesAsync(new("other"))).ShouldBe([new(Noon, 12, 2, 0)]);

        await Store.RecordSampleAsync(Noon.AddHours(25).AddMinutes(1), default);
        (await GetSamplesAsync(Tenant)).Select(s => s.At).ShouldBe([Noon.AddHours(25)]);
    }

    [Fact]
    public async Task GetHistory_FailedAssignments_ReturnsLatestPerWorker()
    {
        await fixture.QueryScalarAsync("""
            INSERT INTO agent_worker_assignments (assignment_id, session_id, tenant_id, worker_id, attempt, status, assigned_at, released_at, failure_reason) VALUES
                ('f1', 1, 'failing', 'w1', 1, 'failed', '2026-03-10 12:00Z', '2026-03-10 12:01Z', 'ack_timeout'),
                ('f2', 2, 'failing', 'w1', 1, 'failed', '2026-03-10 12:00Z', '2026-03-10 12:05Z', 'worker_lost'),
                ('f3', 3, 'failing', 'w2', 1, 'released', '2026-03-10 12:00Z', '2026-03-10 12:01Z', NULL),
                ('f4', 4, 'failing', 'w3', 1, 'failed', '2026-03-08 12:00Z', '2026-03-08 12:01Z', 'worker_lost'),
                ('f5', 5, 'another', 'w2', 1, 'failed', '2026-03-10 12:00Z', '2026-03-10 12:01Z', 'worker_lost')
            """);

        (await Store.GetHistoryAsync(new("failing"), Noon.AddHours(-1), default)).Failures
            .ShouldBe([new(new("w1"), new(2), Noon.AddMinutes(5), "worker_lost")]);
    }

    private async Task<IReadOnlyList<CapacitySample>> GetSamplesAsync(TenantId tenant) =>
        (await Store.GetHistoryAsync(tenant, Noon.AddHours(-1), default)).Samples;

    private async Task AppendSessionOnWorkerAsync(TenantId tenant, string worker, SessionState state)
    {
        var created = CreateFirstCommit(NextSessionId(), tenant: tenant);
        await fixture.Storage.Journal.AppendCommitAsync(created);
        var next = CreateNextCommit(created, state: state);
        await fixture.Storage.Journal.AppendCommitAsync(next with { Row = next.Row with { WorkerId = new(worker) } });
    }

    private async Task SaveWorkerAsync(string id, int slots, WorkerState state = WorkerState.Idle, params ImmutableArray<TenantId> tenants)
    {
        var worker = new WorkerRecord
        {
            WorkerId = new(id),
            Version = 1,
            State = state,
            RegisteredAt = Noon,
            UpdatedAt = Noon,
            Registration = new()
            {
                Capabilities = [],
                NetworkSegment = "local",
                Environments = [TargetEnvironment.Dev],
                CertificateKey = "key",
                MaxConcurrency = slots,
                Tenants = tenants.IsDefault ? [] : tenants,
            },
        };
        (await fixture.Storage.Workers.SaveWorkerAsync(worker, [])).ShouldBe(AppendOutcome.Committed);
    }
}

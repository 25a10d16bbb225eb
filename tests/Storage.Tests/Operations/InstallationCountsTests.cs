using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Operations;

/// <summary>Tests the database counts that feed the installation's gauges.</summary>
public sealed class InstallationCountsTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task ReadCounts_Workers_GroupsByEffectiveState()
    {
        foreach (
            var (name, state) in new[]
            {
                ("free", WorkerState.Idle),
                ("busy", WorkerState.Idle),
                ("waits", WorkerState.Idle),
                ("gone", WorkerState.Offline),
            }
        )
            await fixture.Storage.Workers.SaveWorkerAsync(CreateWorkerRecord(name, state), []);
        await AppendSessionOnWorkerAsync("busy", SessionState.Executing);
        await AppendSessionOnWorkerAsync("busy", SessionState.WaitingForApproval);
        await AppendSessionOnWorkerAsync("waits", SessionState.WaitingForApproval);
        await AppendSessionOnWorkerAsync("gone", SessionState.Executing);

        var counts = await fixture.Storage.Counts.ReadCountsAsync(CancellationToken.None);

        counts
            .Where(c => c.Gauge == "workers_registered")
            .Select(c => (c.LabelValue, c.Value))
            .Order()
            .ShouldBe([("assigned", 1), ("executing", 1), ("idle", 1), ("offline", 1)]);
    }

    private async Task AppendSessionOnWorkerAsync(string worker, SessionState state)
    {
        var created = CreateFirstCommit(NextSessionId());
        await fixture.Storage.Journal.AppendCommitAsync(created);
        var next = CreateNextCommit(created, state: state);
        await fixture.Storage.Journal.AppendCommitAsync(next with { Row = next.Row with { WorkerId = new(worker) } });
    }

    private static WorkerRecord CreateWorkerRecord(string id, WorkerState state) =>
        new()
        {
            WorkerId = new(id),
            Version = 1,
            State = state,
            RegisteredAt = DateTimeOffset.UnixEpoch,
            UpdatedAt = DateTimeOffset.UnixEpoch,
            Registration = new()
            {
                Capabilities = ["shell"],
                NetworkSegment = "local",
                Environments = [TargetEnvironment.Dev],
                CertificateKey = "key",
                Tenants = [new TenantId("demo")],
            },
        };
}

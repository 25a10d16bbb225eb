using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Operations;

/// <summary>One tenant's slow reads must not block other tenants' reads or any writes.</summary>
public sealed class TenantConnectionLimitTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task D08_QueryAsTenant_TenantAtConnectionLimit_DoesNotBlockOthers()
    {
        await using var connections = new StorageConnections(
            role => (fixture.Database.GetConnectionString(role), false), new() { ReadConnections = 4, CommandTimeout = TimeSpan.FromSeconds(2) });
        var reads = new DatabaseExecutor(connections);
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var greedy = Enumerable.Range(0, 2).Select(_ => reads.QueryAsTenantAsync(new("greedy"), DatabaseExecutor.CreateCommand("SELECT 1"), async (_, _) =>
        {
            await release.Task;
            return 1;
        }, default)).ToList();

        await Should.ThrowAsync<StoreUnavailableException>(() => ReadAsTenantAsync("greedy"));
        (await ReadAsTenantAsync("modest")).ShouldBe(1);
        (await fixture.Storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId()))).Outcome.ShouldBe(AppendOutcome.Committed);
        release.SetResult();
        await Task.WhenAll(greedy);
        (await ReadAsTenantAsync("greedy")).ShouldBe(1);

        Task<int> ReadAsTenantAsync(string tenant) =>
            reads.QueryAsTenantAsync(new(tenant), DatabaseExecutor.CreateCommand("SELECT 1"), (_, _) => Task.FromResult(1), default);
    }
}

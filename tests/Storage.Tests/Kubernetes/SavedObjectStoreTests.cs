using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Kubernetes;

public sealed class SavedObjectStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly WorkerId Worker = new("w1");

    private ISavedObjectStore Store => fixture.Storage.SavedObjects;

    [Fact]
    public async Task FindPrevious_SeveralObjects_ReturnsOnlyThoseOfTenantAndStepInReverseOrder()
    {
        var id = await StartRunAsync();
        await Store.TrySaveAsync(id, Worker, [1]);
        await Store.TrySaveAsync(id with { Position = 2 }, Worker, [2]);
        await Store.TrySaveAsync(id with { Position = 2 }, Worker, [3]);
        await Store.TrySaveAsync(id with { Position = 3, StepNumber = 2 }, Worker, [4]);

        (await Store.TrySaveAsync(id, new("w2"), [5])).ShouldBeFalse();
        (await Store.FindPreviousAsync(id with { Position = 9, Tenant = new("other") }, default)).ShouldBeNull();
        (await Store.FindPreviousAsync(id with { Position = 9 }, default))!.Content.ShouldBe([3]);
        await Store.RemoveAsync(id with { Position = 2 }, default);
        (await Store.FindPreviousAsync(id with { Position = 9 }, default))!.Content.ShouldBe([1]);
    }

    [Fact]
    public async Task TrySave_RunAtLimit_OnlyReplacesObjects()
    {
        var id = await StartRunAsync();
        await fixture.QueryScalarAsync(
            $"INSERT INTO saved_objects SELECT {id.Session}, 1, n, '{id.Tenant}', 'w1', 'x' FROM generate_series(1, {SavedObject.MaxPerRun}) n");

        (await Store.TrySaveAsync(id with { StepNumber = 2 }, Worker, [1])).ShouldBeFalse();
        (await Store.TrySaveAsync(id, Worker, [1])).ShouldBeTrue();
    }

    [Fact]
    public async Task DeleteExpired_RunEnded_DeletesOnlyItsObjects()
    {
        var (active, ended) = (await StartRunAsync(), await StartRunAsync());
        await Store.TrySaveAsync(active, Worker, [1]);
        await Store.TrySaveAsync(ended, Worker, [1]);
        await fixture.QueryScalarAsync($"UPDATE execution_sessions SET live = false WHERE session_id = {ended.Session}");
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        await using var cleaner = new ExpiredDataCleaner(new(connections), new(), TimeProvider.System);

        await cleaner.DeleteExpiredAsync(default);

        (await Store.FindPreviousAsync(active with { Position = 2 }, default)).ShouldNotBeNull();
        (await Store.FindPreviousAsync(ended with { Position = 2 }, default)).ShouldBeNull();
    }

    private async Task<SavedObjectId> StartRunAsync()
    {
        var create = CreateFirstCommit(NextSessionId());
        await fixture.Storage.Journal.AppendCommitAsync(create);
        return new(create.Tenant, create.Session, 1, 1);
    }
}

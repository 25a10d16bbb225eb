using Cavra.Actors.Queries;

namespace Cavra.Actors.Storage.Tests.Sessions;

public sealed class CopyChunkStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task Chunks_AtTenantLimit_BelongToTheirOwnerAndMakeRoomWhenTheyExpire()
    {
        var store = fixture.Storage.CopyChunks;
        var id = new StoredCopyId(new("copying"), "anna", "a");
        byte[] bytes = [1];
        await fixture.QueryScalarAsync(
            $"INSERT INTO copy_chunks SELECT 'copying', 'anna', 'a', n, 'infinity', '', '' FROM generate_series(2, {ICopyChunkStore.MaxChunksPerTenant}) n");

        (await store.TrySaveAsync(id, 1, bytes, bytes, default)).ShouldBeTrue();
        (await store.FindAsync(id, 1, default)).ShouldNotBeNull();
        (await store.FindAsync(id with { Owner = "ben" }, 1, default)).ShouldBeNull();
        (await store.TrySaveAsync(id with { Name = "b" }, 1, bytes, bytes, default)).ShouldBeFalse();

        await fixture.QueryScalarAsync("UPDATE copy_chunks SET expires_at = expires_at - interval '24 hours'");

        (await store.FindAsync(id, 1, default)).ShouldBeNull();
        (await store.TrySaveAsync(id with { Name = "b" }, 1, bytes, bytes, default)).ShouldBeTrue();
    }
}

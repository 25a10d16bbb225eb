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

    [Fact]
    public async Task Expire_BeforeAChunkThatStays_ReturnsTheSpace()
    {
        var store = fixture.Storage.CopyChunks;
        var large = new StoredCopyId(new("shrinking"), "anna", "large");
        for (var number = 1; number <= 8; number++)
            await store.TrySaveAsync(large, number, [1], new byte[2 << 20], default);
        await store.TrySaveAsync(large with { Name = "small" }, 1, [1], new byte[100_000], default);

        await store.TryExpireAsync(large, default);

        ((long)(await fixture.QueryScalarAsync("SELECT pg_total_relation_size('copy_chunks')"))!).ShouldBeLessThan(4 << 20);
        (await store.GetSizeAsync(large with { Name = "small" }, 1, default)).ShouldBe(100_000);
    }

    [Fact]
    public async Task HasRoom_MeasuresALocalDisk_AndLetsAnotherDatabaseTry()
    {
        var directory = Path.GetTempPath();
        await using var local = await fixture.OpenStorageAsync(new() { DatabaseDirectory = directory });

        (await local.Disk.HasRoomAsync(2 << 20, default)).ShouldBeTrue();
        (await local.Disk.HasRoomAsync(new DriveInfo(directory).TotalSize, default)).ShouldBeFalse();
        (await fixture.Storage.Disk.HasRoomAsync(2 << 20, default)).ShouldBeTrue();
    }
}

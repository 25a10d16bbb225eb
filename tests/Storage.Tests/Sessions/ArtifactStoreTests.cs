using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Copying;
using Cavra.Actors.Storage.Operations;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

/// <summary>
/// Tests artifacts in a real database: chunked uploads, size limits, digest verification and removal with the session's output.
/// </summary>
public sealed class ArtifactStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly ArtifactSizeLimits Limits = new(1000, 2000, 3000);
    private static readonly WorkerId Worker = new("w1");

    private IArtifactStore Store => new StoredFiles(fixture.Storage, new FixedKeyCipher(), TimeProvider.System).Artifacts;

    [Fact]
    public async Task CompleteUpload_RepeatedAndOutOfOrderChunks_StoresWholeFile()
    {
        var (file, content) = CreateRandomArtifact(100);

        (await Store.StartUploadAsync(file, 100, Worker, Limits, default)).ShouldBe(new(0, false));
        (await AppendChunkAsync(file, 0, content[..60])).ShouldBe(new(60, false));
        // Resend the chunk, as if the response was lost.
        (await AppendChunkAsync(file, 0, content[..60])).ShouldBe(new(60, false));
        (await AppendChunkAsync(file, 90, content[90..])).ShouldBe(new(60, false));
        (await Store.GetSizeAsync(file, default)).ShouldBeNull("a part of a file is no kept file");
        (await AppendChunkAsync(file, 60, content[60..])).ShouldBe(new(100, false));
        (await Store.CompleteUploadAsync(file, default)).ShouldBeTrue();

        (await Store.GetSizeAsync(file, default)).ShouldBe(100);
        (await ReadContentAsync(file, 0)).ShouldBe(content);
        (await ReadContentAsync(file, 75)).ShouldBe(content[75..]);
        (await Store.StartUploadAsync(file, 100, new("w2"), Limits, default)).ShouldBe(new(100, true), "the same content again is there already");
        (await Store.GetSizeAsync(file with { Tenant = new("another") }, default)).ShouldBeNull();
    }

    [Fact]
    public async Task CompleteUpload_DigestMismatch_DiscardsUpload()
    {
        var (file, content) = CreateRandomArtifact(10);
        await Store.StartUploadAsync(file, 10, Worker, Limits, default);
        await AppendChunkAsync(file, 0, new byte[10]);

        (await Store.CompleteUploadAsync(file, default)).ShouldBeFalse();

        (await AppendChunkAsync(file, 0, content)).ShouldBeNull("nothing is announced any more");
        await Store.StartUploadAsync(file, 10, Worker, Limits, default);
        await AppendChunkAsync(file, 0, content);
        (await Store.CompleteUploadAsync(file, default)).ShouldBeTrue();
    }

    [Fact]
    public async Task AppendChunk_AnotherWorkerTookOver_RejectsPreviousWorker()
    {
        var (file, content) = CreateRandomArtifact(10);
        await Store.StartUploadAsync(file, 10, Worker, Limits, default);
        await AppendChunkAsync(file, 0, content[..5]);

        (await Store.StartUploadAsync(file, 10, new("w2"), Limits, default)).ShouldBe(new(5, false));

        (await AppendChunkAsync(file, 5, content[5..])).ShouldBeNull();
        (await Store.AppendChunkAsync(file.Session, file.Sha256, new("w2"), 5, content.AsMemory(5), default)).ShouldBe(new(10, false));
    }

    [Fact]
    public async Task StartUpload_PendingUploads_CountTowardSizeLimits()
    {
        var tenant = new TenantId("limits");
        var (first, second) = (NextSessionId(), NextSessionId());
        async Task<bool> TryStartUploadAsync(SessionId session, long size) =>
            await Store.StartUploadAsync(CreateRandomArtifact((int)size, session, tenant).File, size, Worker, Limits, default) is not null;

        (await TryStartUploadAsync(first, 1001)).ShouldBeFalse("larger than a file may be");
        (await TryStartUploadAsync(first, 900)).ShouldBeTrue();
        (await TryStartUploadAsync(first, 901)).ShouldBeTrue();
        (await TryStartUploadAsync(first, 500)).ShouldBeFalse("more than a run may have");
        (await TryStartUploadAsync(second, 950)).ShouldBeTrue();
        (await TryStartUploadAsync(second, 400)).ShouldBeFalse("more than a tenant may have");
        (await Store.GetUsedBytesAsync(tenant, first, default)).ShouldBe((1801, 2751));

        var results = await Task.WhenAll(Enumerable.Range(0, 20).Select(n => TryStartUploadAsync(second, 100 + n)));
        results.Count(isThere => isThere).ShouldBe(2, "files that are announced at once do not take the same room");
    }

    [Fact]
    public async Task Retention_SessionOutputRemoved_RemovesArtifacts()
    {
        var create = CreateFirstCommit(NextSessionId());
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var (file, content) = CreateRandomArtifact(10, create.Session, create.Tenant);
        await Store.StartUploadAsync(file, 10, Worker, Limits, default);
        await AppendChunkAsync(file, 0, content);
        await Store.CompleteUploadAsync(file, default);

        await fixture.QueryScalarAsync($"UPDATE execution_sessions SET retention_stage = 'archived' WHERE session_id = {create.Session.Value}");
        (await Store.GetSizeAsync(file, default)).ShouldBe(10);
        await fixture.QueryScalarAsync($"UPDATE execution_sessions SET retention_stage = 'output_removed' WHERE session_id = {create.Session.Value}");

        (await Store.GetSizeAsync(file, default)).ShouldBeNull();
        await DeleteExpiredAsync();
        (await CountChunksAsync(file)).ShouldBe(0L);
    }

    [Fact]
    public async Task DeleteExpired_OldArtifacts_KeepsThoseUnderRetentionHold()
    {
        var (held, free) = (await UploadArtifactForTicketAsync("INC-HELD"), await UploadArtifactForTicketAsync("INC-FREE"));
        await fixture.QueryScalarAsync($"""
            INSERT INTO retention_holds (tenant_id, kind, subject, reason, held_by, held_at)
            VALUES ('{held.Tenant}', 'ticket', 'INC-HELD', 'r', 'a', now());
            UPDATE kept_files SET began_at = now() - interval '8 days' WHERE session_id IN ({held.Session}, {free.Session})
            """);

        await DeleteExpiredAsync(TimeSpan.FromDays(9));
        (await Store.GetSizeAsync(free, default)).ShouldBe(10);
        await DeleteExpiredAsync(TimeSpan.FromDays(7));

        (await Store.GetSizeAsync(held, default)).ShouldBe(10);
        (await Store.GetSizeAsync(free, default)).ShouldBeNull();
        (await CountChunksAsync(free)).ShouldBe(0L);
    }

    private async Task<ArtifactId> UploadArtifactForTicketAsync(string ticket)
    {
        var create = CreateFirstCommit(NextSessionId(), ticket);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var (file, content) = CreateRandomArtifact(10, create.Session, create.Tenant);
        await Store.StartUploadAsync(file, 10, Worker, Limits with { MaxTenantBytes = long.MaxValue }, default);
        await AppendChunkAsync(file, 0, content);
        (await Store.CompleteUploadAsync(file, default)).ShouldBeTrue();
        return file;
    }

    private async Task DeleteExpiredAsync(TimeSpan? lifetime = null)
    {
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new() { ArtifactLifetime = lifetime }, TimeProvider.System);
        await housekeeping.DeleteExpiredAsync(default);
    }

    private Task<object?> CountChunksAsync(ArtifactId file) => fixture.QueryScalarAsync($"SELECT count(*) FROM kept_file_pieces WHERE session_id = {file.Session}");

    private Task<ArtifactUploadStatus?> AppendChunkAsync(ArtifactId file, long offset, byte[] chunk) =>
        Store.AppendChunkAsync(file.Session, file.Sha256, Worker, offset, chunk, default);

    private async Task<byte[]> ReadContentAsync(ArtifactId file, long offset)
    {
        using var buffer = new MemoryStream();
        while (await Store.ReadChunkAsync(file, offset + buffer.Length, default) is { Length: > 0 } chunk) await buffer.WriteAsync(chunk);
        return buffer.ToArray();
    }

    private static (ArtifactId File, byte[] Content) CreateRandomArtifact(int size, SessionId? session = null, TenantId? tenant = null)
    {
        var content = RandomNumberGenerator.GetBytes(size);
        return (new(tenant ?? new("kept"), session ?? NextSessionId(), Convert.ToHexStringLower(SHA256.HashData(content))), content);
    }
}

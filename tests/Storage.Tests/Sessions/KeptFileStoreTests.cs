using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;
using static Cavra.Actors.Storage.Tests.Journal.Samples;

namespace Cavra.Actors.Storage.Tests.Sessions;

/// <summary>
/// Tests artifacts in a real database: chunked uploads, size limits, digest verification and removal with the session's output.
/// </summary>
public sealed class KeptFileStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly ArtifactSizeLimits Ample = new(1000, 2000, 3000);
    private static readonly WorkerId Worker = new("w1");

    private IArtifactStore Store => fixture.Storage.KeptFiles;

    [Fact]
    public async Task FileInPieces_IsWholeWhenItsDigestIsRight_WhateverWasSentTwice()
    {
        var (file, content) = Sample(100);

        (await Store.StartUploadAsync(file, 100, Worker, Ample, default)).ShouldBe(new(0, false));
        (await Add(file, 0, content[..60])).ShouldBe(new(60, false));
        // Resend the chunk, as if the response was lost.
        (await Add(file, 0, content[..60])).ShouldBe(new(60, false));
        (await Add(file, 90, content[90..])).ShouldBe(new(60, false));
        (await Store.GetSizeAsync(file, default)).ShouldBeNull("a part of a file is no kept file");
        (await Add(file, 60, content[60..])).ShouldBe(new(100, false));
        (await Store.CompleteUploadAsync(file, default)).ShouldBeTrue();

        (await Store.GetSizeAsync(file, default)).ShouldBe(100);
        (await Read(file, 0)).ShouldBe(content);
        (await Read(file, 75)).ShouldBe(content[75..]);
        (await Store.StartUploadAsync(file, 100, new("w2"), Ample, default)).ShouldBe(new(100, true), "the same content again is there already");
        (await Store.GetSizeAsync(file with { Tenant = new("another") }, default)).ShouldBeNull();
    }

    [Fact]
    public async Task AnotherContentThanAnnounced_IsRemoved_AndMayComeAgain()
    {
        var (file, content) = Sample(10);
        await Store.StartUploadAsync(file, 10, Worker, Ample, default);
        await Add(file, 0, new byte[10]);

        (await Store.CompleteUploadAsync(file, default)).ShouldBeFalse();

        (await Add(file, 0, content)).ShouldBeNull("nothing is announced any more");
        await Store.StartUploadAsync(file, 10, Worker, Ample, default);
        await Add(file, 0, content);
        (await Store.CompleteUploadAsync(file, default)).ShouldBeTrue();
    }

    [Fact]
    public async Task WorkerThatTookOver_IsTheOnlyOneThatAdds()
    {
        var (file, content) = Sample(10);
        await Store.StartUploadAsync(file, 10, Worker, Ample, default);
        await Add(file, 0, content[..5]);

        (await Store.StartUploadAsync(file, 10, new("w2"), Ample, default)).ShouldBe(new(5, false));

        (await Add(file, 5, content[5..])).ShouldBeNull();
        (await Store.AppendChunkAsync(file.Session, file.Sha256, new("w2"), 5, content.AsMemory(5), default)).ShouldBe(new(10, false));
    }

    [Fact]
    public async Task Limits_OfFileRunAndTenant_Hold_AlsoForFilesThatAreOnlyAnnounced()
    {
        var tenant = new TenantId("limits");
        var (first, second) = (NewSession(), NewSession());
        async Task<bool> Begin(SessionId session, long size) =>
            await Store.StartUploadAsync(Sample((int)size, session, tenant).File, size, Worker, Ample, default) is not null;

        (await Begin(first, 1001)).ShouldBeFalse("larger than a file may be");
        (await Begin(first, 900)).ShouldBeTrue();
        (await Begin(first, 901)).ShouldBeTrue();
        (await Begin(first, 500)).ShouldBeFalse("more than a run may have");
        (await Begin(second, 950)).ShouldBeTrue();
        (await Begin(second, 400)).ShouldBeFalse("more than a tenant may have");
        (await Store.GetUsedBytesAsync(tenant, first, default)).ShouldBe((1801, 2751));

        var many = await Task.WhenAll(Enumerable.Range(0, 20).Select(n => Begin(second, 100 + n)));
        many.Count(isThere => isThere).ShouldBe(2, "files that are announced at once do not take the same room");
    }

    [Fact]
    public async Task RemovalOfTheRunsOutput_TakesItsFilesAlong()
    {
        var create = Create(NewSession());
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var (file, content) = Sample(10, create.Session, create.Tenant);
        await Store.StartUploadAsync(file, 10, Worker, Ample, default);
        await Add(file, 0, content);
        await Store.CompleteUploadAsync(file, default);

        await fixture.ScalarAsync($"UPDATE execution_sessions SET retention_stage = 'archived' WHERE session_id = {create.Session.Value}");
        (await Store.GetSizeAsync(file, default)).ShouldBe(10);
        await fixture.ScalarAsync($"UPDATE execution_sessions SET retention_stage = 'output_removed' WHERE session_id = {create.Session.Value}");

        (await Store.GetSizeAsync(file, default)).ShouldBeNull();
        await Sweep();
        (await Pieces(file)).ShouldBe(0L);
    }

    [Fact]
    public async Task Sweep_RemovesOldFiles_ButNoneOfAHeldRun()
    {
        var (held, free) = (await Kept("INC-HELD"), await Kept("INC-FREE"));
        await fixture.ScalarAsync($"""
            INSERT INTO retention_holds (tenant_id, kind, subject, reason, held_by, held_at)
            VALUES ('{held.Tenant}', 'ticket', 'INC-HELD', 'r', 'a', now());
            UPDATE kept_files SET began_at = now() - interval '8 days' WHERE session_id IN ({held.Session}, {free.Session})
            """);

        await Sweep(TimeSpan.FromDays(9));
        (await Store.GetSizeAsync(free, default)).ShouldBe(10);
        await Sweep(TimeSpan.FromDays(7));

        (await Store.GetSizeAsync(held, default)).ShouldBe(10);
        (await Store.GetSizeAsync(free, default)).ShouldBeNull();
        (await Pieces(free)).ShouldBe(0L);
    }

    private async Task<ArtifactId> Kept(string ticket)
    {
        var create = Create(NewSession(), ticket);
        await fixture.Storage.Journal.AppendCommitAsync(create);
        var (file, content) = Sample(10, create.Session, create.Tenant);
        await Store.StartUploadAsync(file, 10, Worker, Ample with { MaxTenantBytes = long.MaxValue }, default);
        await Add(file, 0, content);
        (await Store.CompleteUploadAsync(file, default)).ShouldBeTrue();
        return file;
    }

    private async Task Sweep(TimeSpan? lifetime = null)
    {
        await using var connections = new StorageConnections(role => (fixture.Database.ConnectionStringFor(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new() { ArtifactLifetime = lifetime }, TimeProvider.System);
        await housekeeping.DeleteExpiredAsync(default);
    }

    private Task<object?> Pieces(ArtifactId file) => fixture.ScalarAsync($"SELECT count(*) FROM kept_file_pieces WHERE session_id = {file.Session}");

    private Task<ArtifactUploadStatus?> Add(ArtifactId file, long offset, byte[] piece) =>
        Store.AppendChunkAsync(file.Session, file.Sha256, Worker, offset, piece, default);

    private async Task<byte[]> Read(ArtifactId file, long from)
    {
        using var all = new MemoryStream();
        while (await Store.ReadChunkAsync(file, from + all.Length, default) is { Length: > 0 } piece) await all.WriteAsync(piece);
        return all.ToArray();
    }

    private static (ArtifactId File, byte[] Content) Sample(int size, SessionId? session = null, TenantId? tenant = null)
    {
        var content = RandomNumberGenerator.GetBytes(size);
        return (new(tenant ?? new("kept"), session ?? NewSession(), Convert.ToHexStringLower(SHA256.HashData(content))), content);
    }
}

using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Copying;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

public sealed class StoredFilesTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private const string Planted = "planted ";

    private readonly StoredFiles _files = new(fixture.Storage, new FixedKeyCipher(), TimeProvider.System);

    [Fact]
    public async Task EncryptOldFiles_FolderInPartsAndArtifact_ReadTheSameBeforeAndAfter()
    {
        var tenant = new TenantId("upgraded");
        var repeats = (FileCopy.ChunkBytes / Planted.Length) + 5;
        var large = Repeat(repeats);
        var small = Repeat(3);
        var artifact = new ArtifactId(tenant, NextSessionId(), Hash(Repeat(2)));
        await fixture.QueryScalarAsync($"""
            INSERT INTO input_files (tenant_id, sha256, size, content, used_at) VALUES
                ('upgraded', '{Hash(large)}', {large.Length}, repeat('{Planted}', {repeats})::bytea, now()),
                ('upgraded', '{Hash(small)}', {small.Length}, repeat('{Planted}', 3)::bytea, now());
            INSERT INTO kept_files VALUES ({artifact.Session}, '{artifact.Sha256}', 'upgraded', 16, 16, true, 'w', now());
            INSERT INTO kept_file_pieces SELECT {artifact.Session}, '{artifact.Sha256}', at, '{Planted}' FROM unnest(ARRAY[0, 8]) at
            """);
        byte[] folder = [.. large, .. small, .. large];
        await _files.Inputs.SavePartListAsync(tenant, Hash(folder), folder.Length, [Hash(large), Hash(small), Hash(large)], default);

        await CheckContentAsync();
        (await CountReadableRowsAsync()).ShouldBe(4L);
        (await _files.TryEncryptOldFilesAsync(default)).ShouldBeTrue();

        await CheckContentAsync();
        (await CountReadableRowsAsync()).ShouldBe(0L);

        async Task CheckContentAsync()
        {
            Hash(await ReadChunksAsync(tenant, Hash(folder))).ShouldBe(Hash(folder));
            Hash((await _files.Inputs.LoadContentAsync(tenant, Hash(large), default))!).ShouldBe(Hash(large));
            (await _files.Artifacts.ReadChunkAsync(artifact, 11, default)).ToArray().ShouldBe("nted "u8.ToArray());
        }
    }

    [Fact]
    public async Task DiscardLostKey_DeletesTheFilesThatItEncrypted_AndNoOthers()
    {
        await fixture.QueryScalarAsync("""
            INSERT INTO sealed_values (tenant_id, kind, name, scope, version, key_id, content) VALUES
                ('lost', 'shell_state_key', 'shell_state_key', '', 1, 'gone', ''), ('safe', 'shell_state_key', 'shell_state_key', '', 1, 'kept', '')
            """);
        var content = Repeat(2);
        var lost = await SaveInputAndArtifactAsync(new("lost"), content);
        var safe = await SaveInputAndArtifactAsync(new("safe"), content);
        (await fixture.QueryScalarAsync($"SELECT count(*) FROM input_files WHERE content = '{Planted}{Planted}'")).ShouldBe(0L);

        (await fixture.Storage.SealedRows.DeleteByKeyAsync("gone")).ShouldBe(1);

        (await _files.Inputs.RetainAndGetSizesAsync(lost.Tenant, [lost.Sha256], default)).ShouldBeEmpty();
        (await _files.Artifacts.GetSizeAsync(lost, default)).ShouldBeNull();
        (await _files.Inputs.LoadContentAsync(safe.Tenant, safe.Sha256, default)).ShouldBe(content);
        (await _files.Artifacts.ReadChunkAsync(safe, 0, default)).ToArray().ShouldBe(content);
    }

    private static byte[] Repeat(int count) => Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(Planted, count)));

    private static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));

    private async Task<ArtifactId> SaveInputAndArtifactAsync(TenantId tenant, byte[] content)
    {
        var file = new ArtifactId(tenant, NextSessionId(), Hash(content));
        await _files.Inputs.TrySaveAsync(tenant, file.Sha256, content, default);
        await _files.Artifacts.StartUploadAsync(file, content.Length, new("w"), new(100, 100, 100), default);
        await _files.Artifacts.AppendChunkAsync(file.Session, file.Sha256, new("w"), 0, content, default);
        (await _files.Artifacts.CompleteUploadAsync(file, default)).ShouldBeTrue();
        return file;
    }

    private Task<object?> CountReadableRowsAsync() => fixture.QueryScalarAsync($"""
        SELECT count(*) FROM (SELECT content FROM input_files UNION ALL SELECT content FROM kept_file_pieces) stored
        WHERE position('{Planted}'::bytea IN content) > 0
        """);

    private async Task<byte[]> ReadChunksAsync(TenantId tenant, string sha256)
    {
        using var content = new MemoryStream();
        for (var number = 1; await _files.Inputs.LoadChunkAsync(tenant, sha256, number, default) is { } chunk; number++)
            await content.WriteAsync(chunk);
        return content.ToArray();
    }
}

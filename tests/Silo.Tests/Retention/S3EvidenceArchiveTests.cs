using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Silo.Retention;

namespace Cavra.Actors.Silo.Tests.Retention;

public sealed class S3EvidenceArchiveTests : IAsyncLifetime
{
    private const string Location = "s3://evidence/cavra/tenant-a%2Fb c/evidence-1.zip";

    private static readonly byte[] Bundle = RandomNumberGenerator.GetBytes(200_000);

    private readonly string _secretFile = Path.GetTempFileName();
    private ObjectStoreStandIn _store = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _store = await ObjectStoreStandIn.StartAsync();
        await File.WriteAllTextAsync(_secretFile, ObjectStoreStandIn.Secret + "\r\n", Token);
    }

    public ValueTask DisposeAsync()
    {
        File.Delete(_secretFile);
        return _store.DisposeAsync();
    }

    [Fact]
    public async Task Bundle_Saved_CanBeReadAndDeleted()
    {
        using var archive = CreateArchive();

        await SaveAsync(archive);

        using var read = new MemoryStream();
        await using (var stored = await archive.OpenBundleAsync(Location, Token))
            await stored!.CopyToAsync(read, Token);
        read.ToArray().ShouldBe(Bundle);
        (await archive.TryDeleteBundleAsync(Location, Token)).ShouldBeTrue();
        (await archive.OpenBundleAsync(Location, Token)).ShouldBeNull();
        (await archive.TryDeleteBundleAsync(Location, Token)).ShouldBeTrue();
    }

    [Fact]
    public async Task Secret_Replaced_IsUsedForTheNextRequest()
    {
        using var archive = CreateArchive();
        await SaveAsync(archive);

        await File.WriteAllTextAsync(_secretFile, "another-secret", Token);

        (await Should.ThrowAsync<IOException>(() => archive.OpenBundleAsync(Location, Token))).Message.ShouldContain("HTTP 403");
        (await archive.TryDeleteBundleAsync(Location, Token)).ShouldBeFalse();
    }

    [Fact]
    public async Task Save_Redirected_FailsWithoutFollowing()
    {
        await using var other = await ObjectStoreStandIn.StartAsync();
        _store.RedirectTarget = other.Address;
        using var archive = CreateArchive();

        (await Should.ThrowAsync<IOException>(() => SaveAsync(archive))).Message.ShouldContain("HTTP 307");

        other.Objects.ShouldBeEmpty();
    }

    [Fact]
    public async Task Save_StoreUnavailable_ReportsTheStatus()
    {
        _store.IsUnavailable = true;
        using var archive = CreateArchive();

        (await Should.ThrowAsync<IOException>(() => SaveAsync(archive))).Message.ShouldContain("HTTP 503");
    }

    private static async Task SaveAsync(S3EvidenceArchive archive)
    {
        using var content = new MemoryStream(Bundle);
        await archive.SaveBundleAsync(Location, content, Convert.ToHexStringLower(SHA256.HashData(Bundle)), Token);
    }

    private S3EvidenceArchive CreateArchive() => new(new(_store.Address, "auto", "evidence", "cavra/", ObjectStoreStandIn.KeyId, _secretFile));
}

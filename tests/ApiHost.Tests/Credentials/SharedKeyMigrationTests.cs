using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Keys;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Credentials;

/// <summary>
/// Tests an installation of two servers from earlier releases, each with its own evidence key and worker CA (<c>tests/Stored</c>).
/// </summary>
[Trait("Tier", "Slow")]
public sealed class SharedKeyMigrationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-keys-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task EvidenceKeys_TwoLegacyServers_FirstSignsAndBothVerify()
    {
        await using var first = await StartLegacyServerAsync("one", 0);
        await using var second = await StartLegacyServerAsync("two", 1, first);
        await first.Api.Services.GetRequiredService<SharedKeyRefreshService>().RunOnceAsync(CancellationToken.None);

        using var firstKey = LocalEvidenceKey.LoadLegacyKey(first.Data)!;
        using var secondKey = LocalEvidenceKey.LoadLegacyKey(second.Data)!;
        foreach (var host in new[] { first, second })
        {
            host.Api.Services.GetRequiredService<EvidenceKeyRing>().PrimaryKey.KeyId.ShouldBe(firstKey.KeyId);
            var listed = (await new TestTenant(host, "demo").Viewer.GetAsync("/api/v1/keys"))["keys"].EnumerateArray();
            listed.Select(k => k.GetProperty("kid").GetString()).ShouldBe([firstKey.KeyId, secondKey.KeyId]);
            foreach (var format in StoredFormats.FoldersWithKeyFiles)
                EvidencePublicKey.ParseAllFromPem(await File.ReadAllTextAsync(host.Data.EvidencePublicKeysFile)).ShouldContain(k => k.VerifySignature(
                    File.ReadAllBytes(Path.Combine(format, "data", "signed")), File.ReadAllBytes(Path.Combine(format, "data", "signed.sig"))));
        }
    }

    [Fact]
    public async Task WorkerCas_TwoLegacyServers_BothAcceptWorkersOfEither()
    {
        await using var first = await StartLegacyServerAsync("one", 0);
        await using var second = await StartLegacyServerAsync("two", 1, first);
        await first.Api.Services.GetRequiredService<SharedKeyRefreshService>().RunOnceAsync(CancellationToken.None);

        using var firstCa = WorkerCertificateAuthority.LoadLegacyCa(first.Data)!;
        using var secondCa = WorkerCertificateAuthority.LoadLegacyCa(second.Data)!;
        foreach (var issuer in new[] { firstCa, secondCa })
        {
            var worker = issuer.IssueWorkerCertificate("w-1", "demo", DateTimeOffset.UtcNow);
            foreach (var (host, trusted) in new[] { (first, firstCa), (second, secondCa) })
            {
                using var client = new HttpClient(new SocketsHttpHandler { SslOptions = TestWorker.CreateTlsOptions(trusted, worker) });
                client.BaseAddress = host.WorkerAddress;
                (await client.GetAsync(new Uri("/", UriKind.Relative))).StatusCode.ShouldBe(System.Net.HttpStatusCode.NotFound);
            }
        }

        // Newly enrolled workers trust both servers.
        second.Authority.CertificatePem.ShouldBe(firstCa.CertificatePem);
        (await File.ReadAllTextAsync(second.Data.WorkerCaCertificateFile)).ShouldBe(secondCa.CertificatePem + firstCa.CertificatePem);
    }

    /// <summary>Without renewal, a local worker would be locked out after a year, or after the CA and its key were lost.</summary>
    [Theory]
    [InlineData(-360, true)]
    [InlineData(0, false)]
    public async Task Startup_ExpiringOrUntrustedLocalWorkerCertificate_ReissuesForSameKey(int days, bool isKnown)
    {
        var data = new DataDirectory(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "one")).FullName, "data"));
        using var known = TestCertificateAuthority.LoadOrCreate(data, new ManualTimeProvider(DateTimeOffset.UtcNow.AddYears(-2)));
        using var other = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow);
        var folder = data.GetWorkerDirectory("local-1");
        (isKnown ? known : other).EnrollWorker(folder, "local-1", WorkerCertificateAuthority.AllTenants, DateTimeOffset.UtcNow.AddDays(days));
        var key = await File.ReadAllTextAsync(Path.Combine(folder, "worker.key"));

        await using var host = await TestApiServer.StartAsync(new() { ["DATA"] = data.Root, ["WORKERS"] = "1" });

        using var renewed = X509Certificate2.CreateFromPemFile(Path.Combine(folder, "worker.crt"), Path.Combine(folder, "worker.key"));
        renewed.NotAfter.ShouldBeGreaterThan(DateTime.Now.AddDays(300));
        host.Api.Services.GetRequiredService<WorkerCertificateAuthorityStore>().PortCertificate.IsPeerTrusted(
            renewed, WorkerCertificateAuthority.ClientAuthOid).ShouldBeTrue();
        using var originalKey = ECDsa.Create();
        originalKey.ImportFromPem(key);
        renewed.GetECDsaPublicKey()!.ExportSubjectPublicKeyInfo().ShouldBe(originalKey.ExportSubjectPublicKeyInfo());
    }

    private async Task<TestApiServer> StartLegacyServerAsync(string name, int release, TestApiServer? first = null)
    {
        // Use a separate parent folder, because a test server deletes the parent of its data directory.
        var data = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, name)).FullName, "data");
        StoredFormats.CopyData(StoredFormats.FoldersWithKeyFiles[release], data);
        if (first is not null) File.Copy(first.Data.InstallationKeyPath, Path.Combine(data, "keys", "installation.key"));
        return await TestApiServer.StartAsync(
            new() { ["CLUSTER:MEMBERSHIP"] = "postgres", ["DATA"] = data, ["SECRETS:KEY_FILE"] = null }, first is null ? null : _ => first.OwnerConnectionString);
    }
}

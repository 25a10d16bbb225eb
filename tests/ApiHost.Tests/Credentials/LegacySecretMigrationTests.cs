using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Testing.Documents;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Credentials;

/// <summary>
/// Tests that secrets stored in a data directory by earlier releases (<c>tests/Stored</c>) are available to every server after the first
/// start.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class LegacySecretMigrationTests : IDisposable
{
    private const string InsertCredentialSql = """
        INSERT INTO credentials (tenant_id, credential_id, scope, source, version, updated_at, updated_by)
        VALUES ('demo', 'cred-stored', 'dev', 'local', 1766000000000, now(), 'ada')
        """;

    private static readonly SealedValueName ValueName = SealedValueName.ForCredential("demo", "cred-stored", "dev", 1766000000000);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-former-").FullName;

    public static TheoryData<int> Releases => [.. Enumerable.Range(0, StoredFormats.FoldersWithKeyFiles.Count)];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Startup_CredentialOfEarlierRelease_IsMigratedToDatabase(int release)
    {
        await using var database = await StoredFormats.RestoreDatabaseAsync(StoredFormats.FoldersWithKeyFiles[release]);
        await database.ExecuteAsync(InsertCredentialSql);
        StoredFormats.CopyData(StoredFormats.FoldersWithKeyFiles[release], CreateDataPath("one"));

        await using var host = await TestApiServer.StartAsync(new() { ["DATA"] = CreateDataPath("one") }, _ => database.OwnerConnectionString);

        (await DecryptCredentialAsync(host)).ShouldBe("stored-by-an-earlier-release");
    }

    [Fact]
    public async Task Startup_LegacyValueDiffersFromDatabase_KeepsDatabaseValueAndLogs()
    {
        await using var first = await TestApiServer.StartAsync(new() { ["CLUSTER:MEMBERSHIP"] = "postgres" });
        await first.ExecuteSqlAsync(InsertCredentialSql);
        await first.Api.Services.GetRequiredService<SealedValueService>().TryAddValueAsync(ValueName, "put-at-the-first-host"u8.ToArray());
        StoredFormats.CopyData(StoredFormats.FoldersWithKeyFiles[0], CreateDataPath("two"));

        await using var second = await TestApiServer.StartAsync(
            new() { ["CLUSTER:MEMBERSHIP"] = "postgres", ["DATA"] = CreateDataPath("two") }, _ => first.OwnerConnectionString);

        (await DecryptCredentialAsync(second)).ShouldBe("put-at-the-first-host");
        await using var log = new FileStream(
            Directory.GetFiles(second.Data.LogsDirectory, "*.log").Single(), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var reader = new StreamReader(log);
        (await reader.ReadToEndAsync()).ShouldContain("credentials_differ");
    }

    // Use a separate parent folder, because a test server deletes the parent of its data directory.
    private string CreateDataPath(string serverName) => Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, serverName)).FullName, "data");

    private static async Task<string> DecryptCredentialAsync(TestApiServer host)
    {
        using var value = await host.Api.Services.GetRequiredService<SealedValueService>().LoadAndDecryptAsync(ValueName, CancellationToken.None);
        return Encoding.UTF8.GetString(value.GetSpan());
    }
}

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
public sealed class FormerSecretsTests : IDisposable
{
    private const string Row = """
        INSERT INTO credentials (tenant_id, credential_id, scope, source, version, updated_at, updated_by)
        VALUES ('demo', 'cred-stored', 'dev', 'local', 1766000000000, now(), 'ada')
        """;

    private static readonly SealedValueName Name = SealedValueName.ForCredential("demo", "cred-stored", "dev", 1766000000000);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-former-").FullName;

    public static TheoryData<int> Releases => [.. Enumerable.Range(0, StoredFormats.WithKeyFiles.Count)];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task CredentialOfAnEarlierRelease_IsInTheDatabaseAfterTheStart(int release)
    {
        await using var database = await StoredFormats.RestoreAsync(StoredFormats.WithKeyFiles[release]);
        await database.ExecuteAsync(Row);
        StoredFormats.CopyData(StoredFormats.WithKeyFiles[release], Data("one"));

        await using var host = await TestHost.Start(new() { ["DATA"] = Data("one") }, _ => database.OwnerConnectionString);

        (await Open(host)).ShouldBe("stored-by-an-earlier-release");
    }

    [Fact]
    public async Task CredentialWithAnotherValueInTheDatabase_IsReported_AndStays()
    {
        await using var first = await TestHost.Start(new() { ["CLUSTER:MEMBERSHIP"] = "postgres" });
        await first.Execute(Row);
        await first.Api.Services.GetRequiredService<SealedValueService>().TryAddValueAsync(Name, "put-at-the-first-host"u8.ToArray());
        StoredFormats.CopyData(StoredFormats.WithKeyFiles[0], Data("two"));

        await using var second = await TestHost.Start(
            new() { ["CLUSTER:MEMBERSHIP"] = "postgres", ["DATA"] = Data("two") }, _ => first.Database);

        (await Open(second)).ShouldBe("put-at-the-first-host");
        await using var log = new FileStream(
            Directory.GetFiles(second.Data.LogsDirectory, "*.log").Single(), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var reader = new StreamReader(log);
        (await reader.ReadToEndAsync()).ShouldContain("credentials_differ");
    }

    // Use a separate parent folder, because a test server deletes the parent of its data directory.
    private string Data(string host) => Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, host)).FullName, "data");

    private static async Task<string> Open(TestHost host)
    {
        using var value = await host.Api.Services.GetRequiredService<SealedValueService>().LoadAndDecryptAsync(Name, CancellationToken.None);
        return Encoding.UTF8.GetString(value.GetSpan());
    }
}

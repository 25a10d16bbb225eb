using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Tests;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>
/// Verifies the exit codes, which are part of the public contract (see "Evidence zip" in the details): 0 intact, 1 tampered, 2 usage error,
/// 3 key not trusted.
/// </summary>
public sealed class EvidenceCommandTests : IDisposable
{
    private readonly EvidenceFixture _evidence = new();
    private readonly CliTestHarness _cli = new();

    public void Dispose()
    {
        _evidence.Dispose();
        _cli.Dispose();
    }

    [Fact]
    public async Task EvidenceVerify_IntactWithDataDirectoryKey_ExitsWith0()
    {
        (await _cli.WithVariable("CAVRA_DATA", _evidence.Data.Root).RunAsync("evidence", "verify", await WriteBundleFileAsync())).ShouldBe(0);
        _cli.Out.ShouldContain("intact, signed with key " + _evidence.Key.KeyId);
        _cli.Out.ShouldMention("run 7 of tenant demo ... evidence exported ... UTC by");
    }

    [Fact]
    public async Task EvidenceVerify_IntactWithKeyAndAnchor_ExitsWith0()
    {
        (await _cli.RunAsync("evidence", "verify", await WriteBundleFileAsync(), "--key", WritePublicKeyFile(_evidence.Key), "--anchor", _evidence.AnchorPath)).ShouldBe(0);
        _cli.Out.ShouldMention("compared 1 ... checkpoints");
    }

    [Fact]
    public async Task EvidenceVerify_Tampered_ExitsWith1AndPrintsLocation()
    {
        var members = EvidenceFixture.ExtractMembers(await _evidence.CreateBundleAsync());
        members["events.ndjson"] = [.. members["events.ndjson"].SkipLast(5)];
        (await _cli.RunAsync("evidence", "verify", WriteFile(EvidenceFixture.CreateZip(members)), "--key", WritePublicKeyFile(_evidence.Key))).ShouldBe(1);
        _cli.Out.ShouldContain("events.ndjson, line 12");
        _cli.Out.ShouldContain("TAMPERED");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(-100)]
    public async Task EvidenceVerify_TruncatedFile_ReportsUnreadableNotTampered(int bytes)
    {
        var bundle = await _evidence.CreateBundleAsync();
        (await _cli.RunAsync("evidence", "verify", WriteFile(bytes > 0 ? bundle[..bytes] : bundle[..^-bytes]), "--key", WritePublicKeyFile(_evidence.Key))).ShouldBe(1);
        _cli.Out.ShouldContain("UNREADABLE");
        _cli.Out.ShouldNotContain("TAMPERED");
    }

    [Fact]
    public async Task EvidenceGet_MissingOutputDirectory_PrintsError()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7/evidence", "zip");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("evidence", "get", "7", "-o", "missing/evidence.zip")).ShouldBe(1);

        cli.Error.ShouldContain("cannot write");
        cli.Error.ShouldContain("missing/evidence.zip");
    }

    [Fact]
    public async Task EvidenceVerify_UntrustedKey_ExitsWith3()
    {
        using var otherKey = LocalEvidenceKey.Create();
        (await _cli.RunAsync("evidence", "verify", await WriteBundleFileAsync(), "--key", WritePublicKeyFile(otherKey))).ShouldBe(3);
        _cli.Out.ShouldContain("NOT TRUSTED");
        _cli.Out.ShouldContain(_evidence.Key.KeyId);
        (await _cli.RunAsync("evidence", "verify", WriteFile(await _evidence.CreateBundleAsync(key: otherKey), "forged.zip"), "--key", WritePublicKeyFile(_evidence.Key))).ShouldBe(3);
    }

    [Fact]
    public async Task EvidenceVerify_InvalidArguments_ExitsWith2()
    {
        (await _cli.RunAsync("evidence", "verify")).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", "absent.zip", "--key", WritePublicKeyFile(_evidence.Key))).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", await WriteBundleFileAsync(), "--key", "absent.pem")).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", await WriteBundleFileAsync(), "--key", _cli.WriteFile("no.pem", "no key"))).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", await WriteBundleFileAsync(), "--key", WritePublicKeyFile(_evidence.Key), "--anchor", "absent")).ShouldBe(2);
        (await _cli.WithVariable("CAVRA_DATA", Path.Combine(_cli.Folder, "empty")).RunAsync("evidence", "verify", await WriteBundleFileAsync())).ShouldBe(2);
        _cli.Error.ShouldContain("evidence key > key.pem");
    }

    [Fact]
    public async Task EvidenceGet_SavesFileWithoutOverwriting()
    {
        var bundle = await _evidence.CreateBundleAsync();
        await using var api = (await StandInApi.StartAsync()).AddFile("/api/v1/executions/7/evidence", bundle);
        using var cli = new CliTestHarness(api);
        (await cli.RunAsync("evidence", "get", "7", "-o", "e.zip")).ShouldBe(0, cli.Error);
        File.ReadAllBytes(Path.Combine(cli.Folder, "e.zip")).ShouldBe(bundle);
        (await cli.RunAsync("evidence", "get", "7", "-o", "e.zip")).ShouldBe(2);
        api.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task EvidenceGet_InterruptedDownload_LeavesNoFile()
    {
        await using var api = (await StandInApi.StartAsync()).AddFile("/api/v1/executions/7/evidence", new byte[100_000], interrupt: true);
        using var cli = new CliTestHarness(api);
        (await cli.RunAsync("evidence", "get", "7", "-o", "e.zip")).ShouldBe(1);
        Directory.EnumerateFiles(cli.Folder).ShouldBeEmpty();
        (await cli.RunAsync("evidence", "get", "8", "-o", "e.zip")).ShouldBe(1);
        cli.Error.ShouldContain("not_found");
    }

    private async Task<string> WriteBundleFileAsync() => WriteFile(await _evidence.CreateBundleAsync());

    private string WriteFile(byte[] bytes, string name = "e.zip")
    {
        var path = Path.Combine(_cli.Folder, name);
        File.WriteAllBytes(path, bytes);
        return path;
    }

    private string WritePublicKeyFile(LocalEvidenceKey key) => _cli.WriteFile(key.KeyId + ".pem", key.PublicKey.Pem);
}

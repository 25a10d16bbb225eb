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
    private readonly Given _given = new();
    private readonly CliRun _cli = new();

    public void Dispose()
    {
        _given.Dispose();
        _cli.Dispose();
    }

    [Fact]
    public async Task Intact_ByTheDataDirectory_IsZero()
    {
        (await _cli.With("CAVRA_DATA", _given.Data.Root).RunAsync("evidence", "verify", await Bundle())).ShouldBe(0);
        _cli.Out.ShouldContain("intact, signed with key " + _given.Key.KeyId);
        _cli.Out.ShouldContain("run 7 of tenant demo");
    }

    [Fact]
    public async Task Intact_ByAKeyAndAnAnchorFile_IsZero()
    {
        (await _cli.RunAsync("evidence", "verify", await Bundle(), "--key", Pem(_given.Key), "--anchor", _given.AnchorPath)).ShouldBe(0);
        _cli.Out.ShouldContain("compared 1 chain heads for this run");
    }

    [Fact]
    public async Task Tampered_IsOne_AndSaysWhere()
    {
        var members = Given.Members(await _given.Bundle());
        members["events.ndjson"] = [.. members["events.ndjson"].SkipLast(5)];
        (await _cli.RunAsync("evidence", "verify", Save(Given.Zip(members)), "--key", Pem(_given.Key))).ShouldBe(1);
        _cli.Out.ShouldContain("events.ndjson, line 12");
        _cli.Out.ShouldContain("TAMPERED");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(-100)]
    public async Task OtherFileOrHalfADownload_IsOne_AndIsNotCalledTampered(int bytes)
    {
        var whole = await _given.Bundle();
        (await _cli.RunAsync("evidence", "verify", Save(bytes > 0 ? whole[..bytes] : whole[..^-bytes]), "--key", Pem(_given.Key))).ShouldBe(1);
        _cli.Out.ShouldContain("UNREADABLE");
        _cli.Out.ShouldNotContain("TAMPERED");
    }

    [Fact]
    public async Task Get_IntoAFolderThatIsNotThere_IsAnErrorInASentence()
    {
        await using var api = (await StandInApi.StartAsync()).On("GET /api/v1/executions/7/evidence", "zip");
        using var cli = new CliRun(api);

        (await cli.RunAsync("evidence", "get", "7", "-o", "missing/evidence.zip")).ShouldBe(1);

        cli.Error.ShouldContain("cannot write");
        cli.Error.ShouldContain("missing/evidence.zip");
    }

    [Fact]
    public async Task OtherKey_IsThree()
    {
        using var other = LocalEvidenceKey.Create();
        (await _cli.RunAsync("evidence", "verify", await Bundle(), "--key", Pem(other))).ShouldBe(3);
        _cli.Out.ShouldContain("NOT TRUSTED");
        _cli.Out.ShouldContain(_given.Key.KeyId);
        (await _cli.RunAsync("evidence", "verify", Save(await _given.Bundle(key: other), "forged.zip"), "--key", Pem(_given.Key))).ShouldBe(3);
    }

    [Fact]
    public async Task WrongUse_IsTwo()
    {
        (await _cli.RunAsync("evidence", "verify")).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", "absent.zip", "--key", Pem(_given.Key))).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", await Bundle(), "--key", "absent.pem")).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", await Bundle(), "--key", _cli.File("no.pem", "no key"))).ShouldBe(2);
        (await _cli.RunAsync("evidence", "verify", await Bundle(), "--key", Pem(_given.Key), "--anchor", "absent")).ShouldBe(2);
        (await _cli.With("CAVRA_DATA", Path.Combine(_cli.Folder, "empty")).RunAsync("evidence", "verify", await Bundle())).ShouldBe(2);
        _cli.Error.ShouldContain("Pass --key PEM");
    }

    [Fact]
    public async Task Get_SavesTheFile_AndNeverOverwrites()
    {
        var bundle = await _given.Bundle();
        await using var api = (await StandInApi.StartAsync()).OnFile("/api/v1/executions/7/evidence", bundle);
        using var cli = new CliRun(api);
        (await cli.RunAsync("evidence", "get", "7", "-o", "e.zip")).ShouldBe(0, cli.Error);
        File.ReadAllBytes(Path.Combine(cli.Folder, "e.zip")).ShouldBe(bundle);
        (await cli.RunAsync("evidence", "get", "7", "-o", "e.zip")).ShouldBe(2);
        api.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Get_ThatBreaksOff_LeavesNoFile()
    {
        await using var api = (await StandInApi.StartAsync()).OnFile("/api/v1/executions/7/evidence", new byte[100_000], breaks: true);
        using var cli = new CliRun(api);
        (await cli.RunAsync("evidence", "get", "7", "-o", "e.zip")).ShouldBe(1);
        Directory.EnumerateFiles(cli.Folder).ShouldBeEmpty();
        (await cli.RunAsync("evidence", "get", "8", "-o", "e.zip")).ShouldBe(1);
        cli.Error.ShouldContain("not_found");
    }

    private async Task<string> Bundle() => Save(await _given.Bundle());

    private string Save(byte[] bytes, string name = "e.zip")
    {
        var path = Path.Combine(_cli.Folder, name);
        File.WriteAllBytes(path, bytes);
        return path;
    }

    private string Pem(LocalEvidenceKey key) => _cli.File(key.KeyId + ".pem", key.PublicKey.Pem);
}

using System.IO.Compression;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Evidence.Tests;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>
/// Verifies the exit codes that scripts rely on: 0 yes, 1 exceptions found, 2 usage error, 3 key not trusted, 4 evidence not intact.
/// </summary>
public sealed class EvidenceControlTests : IDisposable
{
    private const string Created = """{"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-web","environment":"prod"}""";
    private const string Sent = """{"assignment_id":"a-1","approvals":["ap-1"]}""";

    private readonly Given _given = new();
    private readonly CliRun _cli = new();

    public void Dispose()
    {
        _given.Dispose();
        _cli.Dispose();
    }

    [Theory]
    [InlineData("anna", 0, "YES")]
    [InlineData("otto", 1, "no second person approved step 1")]
    public async Task Answer_IsTheExitCode_AndInWords(string voter, int code, string said)
    {
        (await Ask("two-people", "--environment", "prod", await Archive(voter))).ShouldBe(code, _cli.Error);

        _cli.Out.ShouldContain(said);
    }

    [Fact]
    public async Task Json_HasEachRunWithItsProof()
    {
        (await Ask("two-people", await Archive("anna"), "-o", "json")).ShouldBe(0);

        var item = System.Text.Json.JsonDocument.Parse(_cli.Out).RootElement.GetProperty("items")[0];
        item.GetProperty("session_id").GetInt64().ShouldBe(7);
        item.GetProperty("proof")[0].GetProperty("hash").GetString()!.Length.ShouldBe(64);
    }

    [Fact]
    public async Task ChangedArchive_IsFour_AndItsRunsAreNotTold()
    {
        var members = Given.Members(await File.ReadAllBytesAsync(await Archive("anna")));
        members["runs.csv"] = [];
        await File.WriteAllBytesAsync(Path("changed.zip"), Given.Zip(members));

        (await Ask("two-people", "changed.zip")).ShouldBe(4);

        _cli.Out.ShouldContain("TAMPERED");
        _cli.Out.ShouldNotContain("YES");
    }

    [Fact]
    public async Task Verify_WarnsOfEachUnconfirmedRevocationInAnArchive_WhichStaysIntact()
    {
        _given.Leases = [Given.Lease("cred-a"), Given.Lease("cred-b") with { State = Actors.Credentials.LeaseState.Expired, Detail = "sealed" }];
        var key = _cli.File("key.pem", _given.Key.PublicKey.Pem);

        (await _cli.RunAsync("evidence", "verify", await Archive("anna"), "--key", key)).ShouldBe(0, _cli.Out);

        _cli.Out.ShouldContain("warning: run 7: the revocation of credential cred-b in step 1 is not confirmed (expired): sealed");
        _cli.Out.ShouldNotContain("cred-a");
    }

    [Fact]
    public async Task HostLogins_WithoutALog_SaysHowToGetOne_AndComparesAFolder()
    {
        var archive = await Archive("anna");
        (await Ask("host-logins", archive)).ShouldBe(2);
        _cli.Error.ShouldContain("rb-host-logins");
        _cli.File("logs/web-1/secure", "2026-02-20T02:30:00Z web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\n");

        (await Ask("host-logins", archive, "logs")).ShouldBe(1, _cli.Error);

        _cli.Out.ShouldContain("web-1  root:  from 10.0.0.9 by password");
        (await Ask("host-logins", archive, "logs", "--zone", "Mars")).ShouldBe(2);
        (await Ask("host-logins", archive, "absent")).ShouldBe(2);
    }

    [Fact]
    public async Task HostLogins_FollowsLinks_AndRecognizesGzipByContent()
    {
        const string Login = "2026-02-20T02:30:00Z web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\r\n";
        _cli.File("logs/auth.log", "\ufeff2026-02-20T02:40:00Z web-1 sshd[1]: Disconnected from user root 10.0.0.9 port 1\r\n");
        await File.WriteAllBytesAsync(Path("compressed"), Compress(Login));
        File.CreateSymbolicLink(Path("logs/auth.log.1"), Path("compressed"));
        Directory.CreateSymbolicLink(Path("logs/loop"), Path("logs"));

        (await Ask("host-logins", await Archive("anna"), "logs")).ShouldBe(1, _cli.Error);

        _cli.Out.ShouldContain("from 10.0.0.9 by password, for 10 min");
        _cli.Out.ShouldNotContain("Not read");
    }

    [Fact]
    public async Task HostLogins_ReportsEachUnreadFileAndLine_InTextJsonAndExitCode()
    {
        const string Harmless = "2026-02-20T02:30:00Z web-1 CRON[1]: x\n";
        var archive = await Archive("anna");
        _cli.File("logs/a", Harmless + "2026-02-20T02:31:00Z web-1 sshd[1]: Accepted something new\n" + new string('x', 300_000));
        _cli.File("logs/b", "not a log\n");
        await File.WriteAllBytesAsync(Path("logs/c.gz"), Compress(Harmless)[..^10]);
        _cli.File("logs/d", "2999-01-01T00:00:00Z web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\n");
        _cli.File("logs/empty", "");

        (await Ask("host-logins", archive, "logs", "-o", "json")).ShouldBe(1, _cli.Error);
        using var result = System.Text.Json.JsonDocument.Parse(_cli.Out);
        result.RootElement.GetProperty("answer").GetString().ShouldBe("no");
        result.RootElement.GetProperty("not_read").EnumerateArray().Select(p => p.GetString()!.Split(": ")[0])
            .ShouldBe([Path("logs/a:2"), Path("logs/a:3"), Path("logs/b"), Path("logs/c.gz"), "web-1"]);

        (await Ask("host-logins", archive, "logs/b")).ShouldBe(1, _cli.Error);
        _cli.Out.ShouldContain("Not read: " + Path("logs/b"));
        _cli.Out.ShouldNotContain("YES");
    }

    private static byte[] Compress(string text)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionMode.Compress)) gzip.Write(Given.Utf8(text));
        return bytes.ToArray();
    }

    private Task<int> Ask(params string[] words) =>
        _cli.RunAsync(["evidence", "control", .. words, "--key", _cli.File("key.pem", _given.Key.PublicKey.Pem)]);

    private string Path(string name) => System.IO.Path.Combine(_cli.Folder, name);

    private async Task<string> Archive(string voter)
    {
        var run = Given.Run(
            7,
            ("session.created", null, Created),
            ("approval.vote", 1, $$"""{"approval_id":"ap-1","by":"{{voter}}","approved":true}"""),
            ("policy.decided", 1, Sent),
            ("session.completed", null, "{}"));
        await File.WriteAllBytesAsync(Path("month.zip"), await _given.Archive([run], "[]"));
        return Path("month.zip");
    }
}

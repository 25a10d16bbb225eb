using System.IO.Compression;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Evidence.Tests;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>
/// Verifies the exit codes that scripts rely on: 0 yes, 1 exceptions found, 2 usage error, 3 key not trusted, 4 evidence not intact.
/// </summary>
public sealed class EvidenceControlCommandTests : IDisposable
{
    private const string CreatedPayload = """{"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-web","environment":"prod"}""";
    private const string DecidedPayload = """{"assignment_id":"a-1","approvals":["ap-1"]}""";

    private readonly EvidenceFixture _evidence = new();
    private readonly CliTestHarness _cli = new();

    public void Dispose()
    {
        _evidence.Dispose();
        _cli.Dispose();
    }

    [Theory]
    [InlineData("anna", 0, "YES")]
    [InlineData("otto", 1, "no second person approved step 1")]
    public async Task TwoPeople_ReportsResultInOutputAndExitCode(string voter, int exitCode, string expected)
    {
        (await RunControlAsync("two-people", "--environment", "prod", await WriteArchiveFileAsync(voter))).ShouldBe(exitCode, _cli.Error);

        _cli.Out.ShouldContain(expected);
    }

    [Fact]
    public async Task TwoPeople_JsonOutput_IncludesProofForEachRun()
    {
        (await RunControlAsync("two-people", await WriteArchiveFileAsync("anna"), "-o", "json")).ShouldBe(0);

        var item = System.Text.Json.JsonDocument.Parse(_cli.Out).RootElement.GetProperty("items")[0];
        item.GetProperty("session_id").GetInt64().ShouldBe(7);
        item.GetProperty("proof")[0].GetProperty("hash").GetString()!.Length.ShouldBe(64);
    }

    [Fact]
    public async Task TwoPeople_TamperedArchive_ExitsWith4WithoutResults()
    {
        var members = EvidenceFixture.ExtractMembers(await File.ReadAllBytesAsync(await WriteArchiveFileAsync("anna")));
        members["runs.csv"] = [];
        await File.WriteAllBytesAsync(GetFullPath("changed.zip"), EvidenceFixture.CreateZip(members));

        (await RunControlAsync("two-people", "changed.zip")).ShouldBe(4);

        _cli.Out.ShouldContain("TAMPERED");
        _cli.Out.ShouldNotContain("YES");
    }

    [Fact]
    public async Task EvidenceVerify_UnconfirmedRevocation_WarnsButSucceeds()
    {
        _evidence.Leases = [EvidenceFixture.CreateLease("cred-a"), EvidenceFixture.CreateLease("cred-b") with { State = Actors.Credentials.LeaseState.Expired, Detail = "sealed" }];
        var keyFile = _cli.WriteFile("key.pem", _evidence.Key.PublicKey.Pem);

        (await _cli.RunAsync("evidence", "verify", await WriteArchiveFileAsync("anna"), "--key", keyFile)).ShouldBe(0, _cli.Out);

        _cli.Out.ShouldMention("warning: run 7 ... cred-b ... step 1 ... (expired): sealed");
        _cli.Out.ShouldNotContain("cred-a");
    }

    [Fact]
    public async Task HostLogins_RequiresLogsAndReportsUnexplainedLogins()
    {
        var archive = await WriteArchiveFileAsync("anna");
        (await RunControlAsync("host-logins", archive)).ShouldBe(2);
        _cli.Error.ShouldContain("rb-host-logins");
        _cli.WriteFile("logs/web-1/secure", "2026-02-20T02:30:00Z web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\n");

        (await RunControlAsync("host-logins", archive, "logs")).ShouldBe(1, _cli.Error);

        _cli.Out.ShouldContain("web-1  root:  from 10.0.0.9 by password");
        (await RunControlAsync("host-logins", archive, "logs", "--zone", "Mars")).ShouldBe(2);
        (await RunControlAsync("host-logins", archive, "absent")).ShouldBe(2);
    }

    [Fact]
    public async Task HostLogins_SymlinkedGzipWithoutExtension_IsRead()
    {
        const string Login = "2026-02-20T02:30:00Z web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\r\n";
        _cli.WriteFile("logs/auth.log", "\ufeff2026-02-20T02:40:00Z web-1 sshd[1]: Disconnected from user root 10.0.0.9 port 1\r\n");
        await File.WriteAllBytesAsync(GetFullPath("compressed"), CompressGzip(Login));
        File.CreateSymbolicLink(GetFullPath("logs/auth.log.1"), GetFullPath("compressed"));
        Directory.CreateSymbolicLink(GetFullPath("logs/loop"), GetFullPath("logs"));

        (await RunControlAsync("host-logins", await WriteArchiveFileAsync("anna"), "logs")).ShouldBe(1, _cli.Error);

        _cli.Out.ShouldContain("from 10.0.0.9 by password, for 10 min");
        _cli.Out.ShouldNotContain("Not read");
    }

    [Fact]
    public async Task HostLogins_UnreadableFilesOrLines_ReportsEachAndFails()
    {
        const string Harmless = "2026-02-20T02:30:00Z web-1 CRON[1]: x\n";
        var archive = await WriteArchiveFileAsync("anna");
        _cli.WriteFile("logs/a", Harmless + "2026-02-20T02:31:00Z web-1 sshd[1]: Accepted something new\n" + new string('x', 300_000));
        _cli.WriteFile("logs/b", "not a log\n");
        await File.WriteAllBytesAsync(GetFullPath("logs/c.gz"), CompressGzip(Harmless)[..^10]);
        _cli.WriteFile("logs/d", "2999-01-01T00:00:00Z web-1 sshd[1]: Accepted password for root from 10.0.0.9 port 1 ssh2\n");
        _cli.WriteFile("logs/empty", "");

        (await RunControlAsync("host-logins", archive, "logs", "-o", "json")).ShouldBe(1, _cli.Error);
        using var result = System.Text.Json.JsonDocument.Parse(_cli.Out);
        result.RootElement.GetProperty("answer").GetString().ShouldBe("no");
        result.RootElement.GetProperty("not_read").EnumerateArray().Select(p => p.GetString()!.Split(": ")[0])
            .ShouldBe([GetFullPath("logs/a:2"), GetFullPath("logs/a:3"), GetFullPath("logs/b"), GetFullPath("logs/c.gz"), "web-1"]);

        (await RunControlAsync("host-logins", archive, "logs/b")).ShouldBe(1, _cli.Error);
        _cli.Out.ShouldContain("Not read: " + GetFullPath("logs/b"));
        _cli.Out.ShouldNotContain("YES");
    }

    private static byte[] CompressGzip(string text)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionMode.Compress)) gzip.Write(EvidenceFixture.ToUtf8(text));
        return bytes.ToArray();
    }

    private Task<int> RunControlAsync(params string[] arguments) =>
        _cli.RunAsync(["evidence", "control", .. arguments, "--key", _cli.WriteFile("key.pem", _evidence.Key.PublicKey.Pem)]);

    private string GetFullPath(string name) => System.IO.Path.Combine(_cli.Folder, name);

    private async Task<string> WriteArchiveFileAsync(string voter)
    {
        var run = EvidenceFixture.CreateEventChain(
            7,
            ("session.created", null, CreatedPayload),
            ("approval.vote", 1, $$"""{"approval_id":"ap-1","by":"{{voter}}","approved":true}"""),
            ("policy.decided", 1, DecidedPayload),
            ("session.completed", null, "{}"));
        await File.WriteAllBytesAsync(GetFullPath("month.zip"), await _evidence.CreateArchiveAsync([run], "[]"));
        return GetFullPath("month.zip");
    }
}

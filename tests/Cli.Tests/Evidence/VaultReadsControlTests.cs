using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Tests;
using Cavra.Actors.Testing.Vault;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>Tests <c>cavra evidence control vault-reads</c> against audit logs written by a real Vault server.</summary>
[Trait("Tier", "Slow")]
public sealed class VaultReadsControlTests(RealVault vault) : IClassFixture<RealVault>, IDisposable
{
    private const string Secret = "secret/data/app/db";
    private const string OfRun7 = "cavra run=7 step=1 attempt=1 lease=asg-7-1/1/1/cred-0 worker=w1";
    private const string Created = """{"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-web","environment":"prod"}""";
    private readonly Given _given = new() { Period = (DateTimeOffset.UtcNow.AddMinutes(-30), DateTimeOffset.UtcNow.AddMinutes(30)) };
    private readonly CliRun _cli = new();
    private int _earlierLines;

    public void Dispose()
    {
        _given.Dispose();
        _cli.Dispose();
    }

    [RealVaultFact]
    public async Task RecordedRead_IsYes_AndNamesTheRun()
    {
        await BeginAsync();
        await WriteArchiveAsync(await ReadSecretAsync(OfRun7), await ReadSecretAsync(correlationId: null));

        var result = await RunControlAsync(0, WriteLog());

        result["items"]!.AsArray().Select(item => ((long?)item!["session_id"], (string?)item["place"])).ShouldBe([(7, Secret), (7, Secret)]);
        ((string?)result["items"]![0]!["proof"]![0]!["source"]).ShouldBe("credentials.json");
    }

    [RealVaultTheory]
    [InlineData(null, "read from 127.0.0.1")]
    [InlineData(OfRun7, "its correlation ID refers to run 7, but that run did not record this request")]
    [InlineData("cavra run=7 step=1 attempt=1 lease=asg-7-1/1/1/cred-1 worker=w1", "that run did not record this request")]
    [InlineData("cavra run=99 step=1 attempt=1", "its correlation ID refers to run 99, which is not in this archive")]
    public async Task ReadWithNoOrACopiedOrAnInventedCorrelationId_IsAnException(string? correlationId, string why)
    {
        await BeginAsync();
        await WriteArchiveAsync(await ReadSecretAsync(OfRun7), null);
        var stray = await ReadSecretAsync(correlationId);

        var result = await RunControlAsync(1, WriteLog());

        var exception = (string)FindItems(result, "no").ShouldHaveSingleItem()["why"]!;
        exception.ShouldContain(stray);
        exception.ShouldContain(why);
    }

    [RealVaultFact]
    public async Task RunThatRecordsAnotherRunsRequest_DoesNotExplainIt()
    {
        await BeginAsync();
        await WriteArchiveAsync(await ReadSecretAsync("cavra run=8 step=1 attempt=1"));

        ((string)FindItems(await RunControlAsync(1, WriteLog()), "no").Single()["why"]!).ShouldContain("the request was sent for run 8");
    }

    [RealVaultFact]
    public async Task FailedRequests_AreNoExceptions_AndARunsRefusalLeadsToItsRequestId()
    {
        await BeginAsync();
        var powerless = await vault.CreateTokenAsync("");
        await vault.SendAsync(HttpMethod.Get, Secret, token: powerless, correlationId: OfRun7);
        var refusal = (string)vault.ReadAuditResponses()[^1]["request"]!["id"]!;
        await vault.SendAsync(HttpMethod.Get, Secret, token: powerless);
        await vault.SendAsync(HttpMethod.Get, "secret/data/missing");
        await WriteArchiveAsync([null]);

        var result = await RunControlAsync(0, WriteLog());

        ((string)FindItems(result, "yes").Single()["why"]!).ShouldContain(refusal);
        result["not_seen"]!.ToJsonString().ShouldContain("2 failed requests");
    }

    [RealVaultFact]
    public async Task EveryWayToASecret_IsListed_ButNotConfiguration_AndPathNarrowsTheList()
    {
        await BeginAsync();
        await vault.PutKvAsync("legacy", "db", "error", "planted-value", version: 1);
        await vault.EnableSshAsync();
        var key = (string)(await vault.ReadAsync("ssh/config/ca"))["data"]!["public_key"]!;
        await vault.ReadAsync("sys/mounts");
        await vault.ListAsync("legacy");
        // Vault returns a secret whose only field is "error" as an error message.
        (await vault.SendAsync(HttpMethod.Get, "legacy/db")).Status.ShouldBe(400);
        // Version 0 is the latest. Vault keeps only ten versions, and every test of this class writes one.
        await vault.ReadAsync(Secret + "?version=0");
        await vault.WriteAsync("ssh/sign/cavra", new { public_key = key, valid_principals = "root" });
        await vault.WriteAsync("ssh/issue/cavra", new { key_type = "ed25519", valid_principals = "root" });
        await WriteArchiveAsync();
        var log = WriteLog();

        var all = await RunControlAsync(1, log);
        var some = await RunControlAsync(1, log, "--path", "legacy/", "--path", "/ssh/sign/");

        FindItems(all, "no").Select(item => (string?)item["place"]).ShouldBe(["legacy/db", Secret, "ssh/sign/cavra", "ssh/issue/cavra"]);
        FindItems(some, "no").Select(item => (string?)item["place"]).ShouldBe(["legacy/db", "ssh/sign/cavra"]);
        (await _cli.RunAsync("evidence", "control", "vault-reads", "month.zip", log, "--path", "secret/*")).ShouldBe(2);
    }

    [RealVaultFact]
    public async Task RotatedGzippedPrefixedAndOverlappingFiles_ListEachReadOnce()
    {
        await BeginAsync();
        await WriteArchiveAsync(await ReadSecretAsync(OfRun7));
        await ReadSecretAsync(correlationId: null);
        var lines = ReadNewLines();
        // The rotation separates the last request from its response.
        _cli.File("logs/audit.log", lines[^1] + "\r\n\n");
        await File.WriteAllBytesAsync(Path.Combine(_cli.Folder, "logs/audit.log.1.gz"), Compress(lines[..^1]));
        _cli.File("logs/syslog", string.Concat(lines.Select(line => $"Feb 20 02:30:00 vault-1 vault[7]: {line}\n")));

        var result = await RunControlAsync(1, "logs");

        result["items"]!.AsArray().Select(item => (string?)item!["answer"]).ShouldBe(["yes", "no"]);
        result["not_read"]!.AsArray().ShouldBeEmpty();
        var cutOff = await RunControlAsync(1, "logs/audit.log.1.gz");
        ((string)FindItems(cutOff, "no").Single()["why"]!).ShouldContain("its response is not in the log");
    }

    [RealVaultTheory]
    [InlineData("truncated gzip", "the gzip data is damaged or incomplete")]
    [InlineData("truncated line", "not a complete JSON entry")]
    [InlineData("other log", "95 more lines could not be read")]
    [InlineData("missing file", "is not in the logs")]
    [InlineData("empty", "no audit entry from the period that the archive covers")]
    [InlineData("disabled device", "an audit device was disabled")]
    public async Task IncompleteLog_IsNeverYes(string damage, string problem)
    {
        await BeginAsync();
        await vault.ReadAsync("sys/mounts");
        await WriteArchiveAsync(await ReadSecretAsync(OfRun7));
        if (damage == "disabled device")
        {
            await vault.WriteAsync("sys/audit/second", new { type = "file", options = new { file_path = vault.WriteFile("") } });
            await vault.SendAsync(HttpMethod.Delete, "sys/audit/second");
        }

        var lines = ReadNewLines();
        await File.WriteAllBytesAsync(Path.Combine(_cli.Folder, "audit.gz"), damage switch
        {
            "truncated gzip" => Compress(lines)[..^10],
            "truncated line" => Compress([.. lines, lines[0][..^20]]),
            "other log" => Compress([.. lines, .. Enumerable.Repeat("""{"@message":"planted-value"}""", 100)]),
            "missing file" => Compress(lines[..^2]),
            "empty" => Compress([""]),
            _ => Compress(lines),
        });

        var result = await RunControlAsync(1, "audit.gz");

        result["not_read"]!.AsArray().ShouldContain(line => ((string)line!).Contains(problem, StringComparison.Ordinal));
        _cli.Out.ShouldNotContain("planted");
    }

    [RealVaultFact]
    public async Task MoreReadsThanTheLimit_AreReportedAsNotRead()
    {
        await BeginAsync();
        await WriteArchiveAsync(await ReadSecretAsync(OfRun7), await ReadSecretAsync(OfRun7));
        var control = new VaultReadsControl([], logs => logs.ReadFile("audit.log", ReadNewLines())) { MaxReads = 1 };

        control.CompleteEvaluation(_given.Verify(await _given.Archive(7)));

        control.UnreadEvidence.ShouldContain(problem => problem.Contains("more than 1 reads", StringComparison.Ordinal));
    }

    private static List<JsonNode> FindItems(JsonNode result, string answer) =>
        [.. result["items"]!.AsArray().OfType<JsonNode>().Where(item => (string?)item["answer"] == answer)];

    private static byte[] Compress(string[] lines)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionMode.Compress)) gzip.Write(Given.Utf8(string.Join('\n', lines) + "\n"));
        return bytes.ToArray();
    }

    private async Task BeginAsync()
    {
        await vault.PutKvAsync("secret", "app/db", "password", "planted-value");
        _earlierLines = (await File.ReadAllLinesAsync(vault.AuditLogFile)).Length;
    }

    private string[] ReadNewLines() => File.ReadAllLines(vault.AuditLogFile)[_earlierLines..];

    private string WriteLog() => _cli.File("audit.log", string.Join('\n', ReadNewLines()));

    private async Task<string> ReadSecretAsync(string? correlationId) =>
        (string)(await vault.SendAsync(HttpMethod.Get, Secret, correlationId: correlationId)).Body!["request_id"]!;

    /// <summary>Writes an archive of run 7 with one lease per request ID. A null ID represents a lease that Vault denied.</summary>
    private async Task WriteArchiveAsync(params string?[] requestIds)
    {
        _given.Leases = [.. requestIds.Select((id, index) => Given.Lease($"cred-{index}") with
        {
            State = id is null ? Actors.Credentials.LeaseState.Failed : Actors.Credentials.LeaseState.Revoked,
            LeasedAt = id is null ? null : DateTimeOffset.UtcNow,
            VaultRequestId = id,
        })];
        var run = Given.Run(7, ("session.created", null, Created), ("session.completed", null, "{}"));
        await File.WriteAllBytesAsync(Path.Combine(_cli.Folder, "month.zip"), await _given.Archive([run], "[]"));
    }

    private async Task<JsonNode> RunControlAsync(int exitCode, params string[] arguments)
    {
        var key = _cli.File("key.pem", _given.Key.PublicKey.Pem);
        var earlier = _cli.Out.Length;
        (await _cli.RunAsync(["evidence", "control", "vault-reads", "month.zip", .. arguments, "--key", key, "-o", "json"]))
            .ShouldBe(exitCode, _cli.Out + _cli.Error);
        return JsonNode.Parse(_cli.Out[earlier..])!;
    }
}

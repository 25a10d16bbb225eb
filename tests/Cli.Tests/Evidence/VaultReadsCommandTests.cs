using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Tests;
using Cavra.Actors.Testing.Vault;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>Tests <c>cavra evidence control vault-reads</c> against audit logs written by a real Vault server.</summary>
[Trait("Tier", "Slow")]
public sealed class VaultReadsCommandTests(RealVaultFixture vault) : IClassFixture<RealVaultFixture>, IDisposable
{
    private const string SecretPath = "secret/data/app/db";
    private const string Run7CorrelationId = "cavra run=7 step=1 attempt=1 lease=asg-7-1/1/1/cred-0 worker=w1";
    private const string CreatedPayload = """{"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-web","environment":"prod"}""";
    private readonly EvidenceFixture _evidence = new() { Period = (DateTimeOffset.UtcNow.AddMinutes(-30), DateTimeOffset.UtcNow.AddMinutes(30)) };
    private readonly CliTestHarness _cli = new();
    private int _initialLineCount;

    public void Dispose()
    {
        _evidence.Dispose();
        _cli.Dispose();
    }

    [RealVaultFact]
    public async Task VaultReads_RecordedRead_PassesAndNamesRun()
    {
        await SeedSecretAndMarkLogAsync();
        await WriteArchiveAsync(await ReadSecretAsync(Run7CorrelationId), await ReadSecretAsync(correlationId: null));

        var result = await RunControlAsync(0, WriteLog());

        result["items"]!.AsArray().Select(item => ((long?)item!["session_id"], (string?)item["place"])).ShouldBe([(7, SecretPath), (7, SecretPath)]);
        ((string?)result["items"]![0]!["proof"]![0]!["source"]).ShouldBe("credentials.json");
    }

    [RealVaultTheory]
    [InlineData(null, "read from 127.0.0.1")]
    [InlineData(Run7CorrelationId, "run 7 ... did not record")]
    [InlineData("cavra run=7 step=1 attempt=1 lease=asg-7-1/1/1/cred-1 worker=w1", "that run did not record this request")]
    [InlineData("cavra run=99 step=1 attempt=1", "run 99 ... not in this archive")]
    public async Task VaultReads_MissingCopiedOrForgedCorrelationId_ReportsException(string? correlationId, string expectedReason)
    {
        await SeedSecretAndMarkLogAsync();
        await WriteArchiveAsync(await ReadSecretAsync(Run7CorrelationId), null);
        var strayRequestId = await ReadSecretAsync(correlationId);

        var result = await RunControlAsync(1, WriteLog());

        var exception = (string)FindItems(result, "no").ShouldHaveSingleItem()["why"]!;
        exception.ShouldContain(strayRequestId);
        exception.ShouldMention(expectedReason);
    }

    [RealVaultFact]
    public async Task VaultReads_RequestRecordedByDifferentRun_ReportsException()
    {
        await SeedSecretAndMarkLogAsync();
        await WriteArchiveAsync(await ReadSecretAsync("cavra run=8 step=1 attempt=1"));

        ((string)FindItems(await RunControlAsync(1, WriteLog()), "no").Single()["why"]!).ShouldContain("the request was sent for run 8");
    }

    [RealVaultFact]
    public async Task VaultReads_FailedRequests_AreNotExceptions()
    {
        await SeedSecretAndMarkLogAsync();
        var unprivilegedToken = await vault.CreateTokenAsync("");
        await vault.SendAsync(HttpMethod.Get, SecretPath, token: unprivilegedToken, correlationId: Run7CorrelationId);
        var deniedRequestId = (string)vault.ReadAuditResponses()[^1]["request"]!["id"]!;
        await vault.SendAsync(HttpMethod.Get, SecretPath, token: unprivilegedToken);
        await vault.SendAsync(HttpMethod.Get, "secret/data/missing");
        await WriteArchiveAsync([null]);

        var result = await RunControlAsync(0, WriteLog());

        ((string)FindItems(result, "yes").Single()["why"]!).ShouldContain(deniedRequestId);
        result["not_seen"]!.ToJsonString().ShouldContain("2 failed requests");
    }

    [RealVaultFact]
    public async Task VaultReads_ListsOnlySecretAccessAndFiltersByPath()
    {
        await SeedSecretAndMarkLogAsync();
        await vault.PutKvSecretAsync("legacy", "db", "error", "planted-value", version: 1);
        await vault.EnableSshAsync();
        var key = (string)(await vault.ReadAsRootAsync("ssh/config/ca"))["data"]!["public_key"]!;
        await vault.ReadAsRootAsync("sys/mounts");
        await vault.ListKeysAsync("legacy");
        // Vault returns a secret whose only field is "error" as an error message.
        (await vault.SendAsync(HttpMethod.Get, "legacy/db")).Status.ShouldBe(400);
        // Version 0 is the latest. Vault keeps only ten versions, and every test of this class writes one.
        await vault.ReadAsRootAsync(SecretPath + "?version=0");
        await vault.WriteAsRootAsync("ssh/sign/cavra", new { public_key = key, valid_principals = "root" });
        await vault.WriteAsRootAsync("ssh/issue/cavra", new { key_type = "ed25519", valid_principals = "root" });
        await WriteArchiveAsync();
        var log = WriteLog();

        var unfiltered = await RunControlAsync(1, log);
        var filtered = await RunControlAsync(1, log, "--path", "legacy/", "--path", "/ssh/sign/");

        FindItems(unfiltered, "no").Select(item => (string?)item["place"]).ShouldBe(["legacy/db", SecretPath, "ssh/sign/cavra", "ssh/issue/cavra"]);
        FindItems(filtered, "no").Select(item => (string?)item["place"]).ShouldBe(["legacy/db", "ssh/sign/cavra"]);
        (await _cli.RunAsync("evidence", "control", "vault-reads", "month.zip", log, "--path", "secret/*")).ShouldBe(2);
    }

    [RealVaultFact]
    public async Task VaultReads_RotatedAndOverlappingLogs_ListsEachReadOnce()
    {
        await SeedSecretAndMarkLogAsync();
        await WriteArchiveAsync(await ReadSecretAsync(Run7CorrelationId));
        await ReadSecretAsync(correlationId: null);
        var lines = ReadNewLines();
        // The rotation separates the last request from its response.
        _cli.WriteFile("logs/audit.log", lines[^1] + "\r\n\n");
        await File.WriteAllBytesAsync(Path.Combine(_cli.Folder, "logs/audit.log.1.gz"), CompressGzip(lines[..^1]));
        _cli.WriteFile("logs/syslog", string.Concat(lines.Select(line => $"Feb 20 02:30:00 vault-1 vault[7]: {line}\n")));

        var result = await RunControlAsync(1, "logs");

        result["items"]!.AsArray().Select(item => (string?)item!["answer"]).ShouldBe(["yes", "no"]);
        result["not_read"]!.AsArray().ShouldBeEmpty();
        var truncated = await RunControlAsync(1, "logs/audit.log.1.gz");
        ((string)FindItems(truncated, "no").Single()["why"]!).ShouldContain("its response is not in the log");
    }

    [RealVaultTheory]
    [InlineData("truncated gzip", "the gzip data is damaged or incomplete")]
    [InlineData("truncated line", "not a complete Vault audit log entry")]
    [InlineData("other log", "95 more lines could not be read")]
    [InlineData("missing file", "is not in the logs")]
    [InlineData("empty", "no audit entry")]
    [InlineData("disabled device", "an audit device was disabled")]
    public async Task VaultReads_IncompleteLog_NeverPasses(string damage, string problem)
    {
        await SeedSecretAndMarkLogAsync();
        await vault.ReadAsRootAsync("sys/mounts");
        await WriteArchiveAsync(await ReadSecretAsync(Run7CorrelationId));
        if (damage == "disabled device")
        {
            await vault.WriteAsRootAsync("sys/audit/second", new { type = "file", options = new { file_path = vault.WriteTempFile("") } });
            await vault.SendAsync(HttpMethod.Delete, "sys/audit/second");
        }

        var lines = ReadNewLines();
        await File.WriteAllBytesAsync(Path.Combine(_cli.Folder, "audit.gz"), damage switch
        {
            "truncated gzip" => CompressGzip(lines)[..^10],
            "truncated line" => CompressGzip([.. lines, lines[0][..^20]]),
            "other log" => CompressGzip([.. lines, .. Enumerable.Repeat("""{"@message":"planted-value"}""", 100)]),
            "missing file" => CompressGzip(lines[..^2]),
            "empty" => CompressGzip([""]),
            _ => CompressGzip(lines),
        });

        var result = await RunControlAsync(1, "audit.gz");

        result["not_read"]!.AsArray().ShouldContain(line => ((string)line!).Contains(problem, StringComparison.Ordinal));
        _cli.Out.ShouldNotContain("planted");
    }

    [RealVaultFact]
    public async Task VaultReads_OverMaxReads_ReportsUnreadEvidence()
    {
        await SeedSecretAndMarkLogAsync();
        await WriteArchiveAsync(await ReadSecretAsync(Run7CorrelationId), await ReadSecretAsync(Run7CorrelationId));
        var control = new VaultReadsControl([], logs => logs.ReadFile("audit.log", ReadNewLines())) { MaxReads = 1 };

        control.CompleteEvaluation(_evidence.VerifyEvidence(await _evidence.CreateArchiveAsync(7)));

        control.UnreadEvidence.ShouldContain(problem => problem.Contains("more than 1 reads", StringComparison.Ordinal));
    }

    private static List<JsonNode> FindItems(JsonNode result, string answer) =>
        [.. result["items"]!.AsArray().OfType<JsonNode>().Where(item => (string?)item["answer"] == answer)];

    private static byte[] CompressGzip(string[] lines)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionMode.Compress)) gzip.Write(EvidenceFixture.ToUtf8(string.Join('\n', lines) + "\n"));
        return bytes.ToArray();
    }

    private async Task SeedSecretAndMarkLogAsync()
    {
        await vault.PutKvSecretAsync("secret", "app/db", "password", "planted-value");
        _initialLineCount = (await File.ReadAllLinesAsync(vault.AuditLogFile)).Length;
    }

    private string[] ReadNewLines() => File.ReadAllLines(vault.AuditLogFile)[_initialLineCount..];

    private string WriteLog() => _cli.WriteFile("audit.log", string.Join('\n', ReadNewLines()));

    private async Task<string> ReadSecretAsync(string? correlationId) =>
        (string)(await vault.SendAsync(HttpMethod.Get, SecretPath, correlationId: correlationId)).Body!["request_id"]!;

    /// <summary>Writes an archive of run 7 with one lease per request ID. A null ID represents a lease that Vault denied.</summary>
    private async Task WriteArchiveAsync(params string?[] requestIds)
    {
        _evidence.Leases = [.. requestIds.Select((id, index) => EvidenceFixture.CreateLease($"cred-{index}") with
        {
            State = id is null ? Actors.Credentials.LeaseState.Failed : Actors.Credentials.LeaseState.Revoked,
            LeasedAt = id is null ? null : DateTimeOffset.UtcNow,
            VaultRequestId = id,
        })];
        var run = EvidenceFixture.CreateEventChain(7, ("session.created", null, CreatedPayload), ("session.completed", null, "{}"));
        await File.WriteAllBytesAsync(Path.Combine(_cli.Folder, "month.zip"), await _evidence.CreateArchiveAsync([run], "[]"));
    }

    private async Task<JsonNode> RunControlAsync(int exitCode, params string[] arguments)
    {
        var keyFile = _cli.WriteFile("key.pem", _evidence.Key.PublicKey.Pem);
        var outputStart = _cli.Out.Length;
        (await _cli.RunAsync(["evidence", "control", "vault-reads", "month.zip", .. arguments, "--key", keyFile, "-o", "json"]))
            .ShouldBe(exitCode, _cli.Out + _cli.Error);
        return JsonNode.Parse(_cli.Out[outputStart..])!;
    }
}

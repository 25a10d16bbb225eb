using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Clouds;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.SystemTests.Clouds;

/// <summary>Runs the sample <c>rb-database-backup</c> in prod, from PostgreSQL to MinIO.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class BackupSampleTests(CloudInstallationFixture fixture)
{
    private const string Runbook = "rb-database-backup";

    private readonly string _name = $"b{Guid.NewGuid():N}"[..10];

    private string[] OldObjects => [$"{_name}/20200101T023000Z.dump", $"{_name}/20200102T023000Z.dump", $"{_name}/notes 20190101T000000Z.dump"];

    [CloudFact]
    public async Task Backup_CanBeRestored_AndAFailedDumpDeletesNoOlderOne()
    {
        await using var server = await PrepareAsync();
        await server.ExecuteAsync("REVOKE SELECT ON orders FROM writer");
        var failed = await StartAsync();
        await fixture.ApproveAsync(failed, "failed");
        (await fixture.Minio.ListObjectsAsync(_name)).ShouldBe(OldObjects);

        await server.ExecuteAsync("GRANT SELECT ON orders TO writer");
        var run = await StartAsync();
        var view = await fixture.ApproveAsync(run);

        view.ToJsonString().ShouldNotContain("kept_files\":[{");
        await VerifyBackupAsync(server);

        Task<long> StartAsync() => fixture.Client.StartSessionAsync(
            $"BACKUP-{Guid.NewGuid():N}", Runbook, "prod-standard", new() { ["database"] = _name, ["bucket"] = _name, ["keep"] = "2" }, approveOnce: true);
    }

    [CloudFact]
    [CoveredBy($"{nameof(BackupSampleTests)}.{nameof(Backup_CanBeRestored_AndAFailedDumpDeletesNoOlderOne)}")]
    public async Task Schedule_UnderOneStandingApproval_NotifiesOfAFailedDump_AndRunsAgain()
    {
        await using var server = await PrepareAsync();
        await server.ExecuteAsync("REVOKE SELECT ON orders FROM writer");
        await fixture.RunAsync(
            "schedule", "add", _name, "--runbook", Runbook, "--every", "1m", "-i", $"database={_name}", "-i", $"bucket={_name}", "-i", "keep=2");
        await fixture.RunAsync("grant", "request", "--schedule", _name, "--for", "1d", "--ticket", _name);
        await fixture.ApproveAsync((await ListRunsAsync(_name))[0]);

        await fixture.ExpectStateAsync(await WaitForRunAsync(1), "failed");
        await fixture.Webhook.WaitForRequestAsync(sent =>
            sent.Body.Contains("session.failed", StringComparison.Ordinal) && sent.Body.Contains($"SCHEDULE-{_name}", StringComparison.Ordinal));
        (await fixture.Minio.ListObjectsAsync(_name)).ShouldBe(OldObjects);

        await server.ExecuteAsync("GRANT SELECT ON orders TO writer");
        await fixture.ExpectStateAsync(await WaitForRunAsync(2), "completed");
        await fixture.RunAsync("schedule", "pause", _name, "--reason", "the test has ended");
        await VerifyBackupAsync(server);

        async Task<long> WaitForRunAsync(int count) =>
            (await CloudInstallationFixture.Poller.ReadUntilAsync(() => ListRunsAsync($"SCHEDULE-{_name}"), runs => runs.Count >= count))[count - 1];
    }

    private async Task<List<long>> ListRunsAsync(string ticket)
    {
        using var client = fixture.Installation.CreateClient();
        var page = JsonNode.Parse(await client.GetStringAsync(new Uri($"/api/v1/executions?ticket_id={ticket}", UriKind.Relative)));
        return [.. page!["items"]!.AsArray().Select(item => (long)item!["session_id"]!).Order()];
    }

    private async Task<TargetPostgresServer> PrepareAsync()
    {
        var bucket = fixture.Minio.CreateBucketAsync(_name, OldObjects);
        var server = await TargetPostgresServer.StartAsync();
        await server.ExecuteAsync("CREATE TABLE orders AS SELECT n AS id, md5(n::text) AS note FROM generate_series(1, 1000) n");
        var password = Path.Combine(fixture.CreateFolder(("password", server.Password)), "password");
        await fixture.RunAsync(
            "db", "add", _name, "--url", $"postgresql://127.0.0.1:{server.Port}/postgres?sslmode=disable", "--env", "prod",
            "--read-user", "writer", "--read-password-file", password);
        await fixture.RunAsync("runbook", "apply", Path.Combine(GeneratedDocument.Root, "runbooks", Runbook + ".yaml"), "--as", "admin");
        await bucket;
        return server;
    }

    /// <summary>Checks that only the oldest backup is gone, and restores the new one.</summary>
    private async Task VerifyBackupAsync(TargetPostgresServer server)
    {
        var objects = await fixture.Minio.ListObjectsAsync(_name);
        var added = objects.Except(OldObjects).ShouldHaveSingleItem();
        objects.Except([added]).ShouldBe(OldObjects[1..]);

        var folder = fixture.CreateFolder(("empty", ""));
        await fixture.Minio.RunMinioClientAsync("cp", $"minio/{_name}/{added}", Path.Combine(folder, "backup.dump"));
        const string Checksum = "SELECT md5(string_agg(id || note, '' ORDER BY id)) FROM orders";
        var expected = await server.ExecuteAsync(Checksum);
        await server.ExecuteAsync("DROP TABLE orders");
        await server.RunPsqlAsync("owner", await SetupProgramRunner.RunAsync(folder, "pg_restore", "--file=-", "backup.dump"));
        (await server.ExecuteAsync(Checksum)).ShouldBe(expected);
    }
}

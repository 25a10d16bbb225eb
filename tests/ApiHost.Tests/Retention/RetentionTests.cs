using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Retention;
using Cavra.Actors.Silo.Retention;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Retention;

/// <summary>Tests archiving, data removal and holds for old runs against a real database. See docs/guides/evidence.md.</summary>
[Trait("Tier", "Slow")]
public sealed class RetentionTests(RetentionTests.RetentionServerFixture fixture) : IClassFixture<RetentionTests.RetentionServerFixture>, IDisposable
{
    private const string SessionsPath = "/api/v1/executions";
    private const string Bucket = "s3://evidence/cavra";
    private static int _workerCount;
    private readonly string _archive = Directory.CreateTempSubdirectory("cavra-archive-").FullName;

    public void Dispose() => Directory.Delete(_archive, recursive: true);

    [Fact]
    public async Task Sweep_OldSession_RemovesOutputThenEventsButKeepsEvidence()
    {
        var host = fixture.Host;
        var tenant = new TestTenant(host, "t-old");
        var (oldId, recentId) = (await RunSessionToCompletionAsync(tenant, "INC-OLD"), await RunSessionToCompletionAsync(tenant, "INC-YOUNG"));
        (await tenant.Auditor.GetAsync("/api/v1/retention/plan"))["items"].GetArrayLength().ShouldBe(3);
        (await tenant.Operator.PostAsync($"{SessionsPath}/{oldId}/comments", new { text = "the volume was full" })).Status.ShouldBe(201);

        await BackdateCompletionAsync(host, oldId, 40);
        var plan = (await tenant.Auditor.GetAsync("/api/v1/retention/plan"))["items"][0];
        (plan.GetProperty("archive").GetInt32(), plan.GetProperty("remove_output").GetInt32(), plan.GetProperty("remove_events").GetInt32()).ShouldBe(
            (1, 1, 0)
        );
        plan.GetProperty("oldest")[0].GetProperty("session_id").GetInt64().ShouldBe(oldId);
        (await SweepAllTenantsAsync(host)).ShouldBeTrue();

        var output = await tenant.Viewer.GetAsync($"{SessionsPath}/{oldId}/steps/1/output");
        output.ShouldBeProblem(410, "session_archived");
        output["archive"].GetString()!.ShouldContain($"/evidence-{oldId}-");
        (await tenant.Viewer.GetAsync($"{SessionsPath}/{oldId}/events?limit=1000"))["events"].GetArrayLength().ShouldBeGreaterThan(5);
        (await host.QueryScalarAsync($"SELECT count(*)::text FROM run_comments WHERE session_id = {oldId}")).ShouldBe("1");
        await AssertChainIntactAsync(tenant, oldId);
        await AssertEvidenceIntactAsync(tenant, oldId);
        (await tenant.Viewer.GetAsync($"{SessionsPath}/{recentId}/steps/1/output")).Text.ShouldBe("hello\n");

        await BackdateCompletionAsync(host, oldId, 400);
        (await SweepAllTenantsAsync(host)).ShouldBeTrue();

        foreach (var path in new[] { "", "/events", "/why", "/steps/1/output" })
            (await tenant.Viewer.GetAsync($"{SessionsPath}/{oldId}{path}")).ShouldBeProblem(410, "session_archived");
        (await tenant.Viewer.GetAsync(SessionsPath))["items"].EnumerateArray().Select(i => i.GetProperty("session_id").GetInt64()).ShouldBe([recentId, oldId]);
        await AssertChainIntactAsync(tenant, oldId);
        await AssertEvidenceIntactAsync(tenant, oldId);
        (await host.QueryScalarAsync($"SELECT count(*)::text FROM run_comments WHERE session_id = {oldId}")).ShouldBe("0");
        (await new TestTenant(host, "t-other").Viewer.GetAsync($"{SessionsPath}/{oldId}")).ShouldBeProblem(404, "not_found");
        var status = await tenant.Auditor.GetAsync("/api/v1/retention");
        (status["enabled"].GetBoolean(), status["last_sweep"].GetProperty("events_removed").GetInt32()).ShouldBe((true, 1));
        (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"]
            .EnumerateArray()
            .Count(i => i.GetProperty("action").GetString() == "retention.remove" && i.GetProperty("object").GetString() == $"session:{oldId}")
            .ShouldBe(2);
    }

    [Fact]
    public async Task Sweep_HeldSessionOrTicket_RemovesNothingUntilHoldIsLifted()
    {
        var host = fixture.Host;
        var tenant = new TestTenant(host, "t-held");
        var (firstId, secondId) = (await RunSessionToCompletionAsync(tenant, "INC-1"), await RunSessionToCompletionAsync(tenant, "INC-2"));
        await BackdateCompletionAsync(host, firstId, 400);
        await BackdateCompletionAsync(host, secondId, 400);
        const string holds = "/api/v1/retention/holds";
        (await tenant.Admin.PostAsync(holds, new { run = firstId, reason = "claim 7" })).Status.ShouldBe(201);
        (await tenant.Admin.PostAsync(holds, new { ticket = "INC-2", reason = "claim 8" })).Status.ShouldBe(201);
        (await tenant.Admin.PostAsync(holds, new { ticket = "INC-2", reason = "claim 9" })).ShouldBeProblem(409, "already_held");
        (await tenant.Admin.PostAsync(holds, new { reason = "both or none" })).ShouldHaveFieldError("run");
        (await tenant.Admin.PostAsync(holds, new { run = firstId })).ShouldHaveFieldError("reason");
        (await tenant.Admin.PostAsync(holds, new { run = firstId + 1_000_000, reason = "a slip of the finger" })).ShouldBeProblem(404, "not_found");

        await SweepAllTenantsAsync(host);

        foreach (var id in new[] { firstId, secondId }) (await tenant.Viewer.GetAsync($"{SessionsPath}/{id}/steps/1/output")).Text.ShouldBe("hello\n");
        (await tenant.Auditor.GetAsync(holds))["items"].GetArrayLength().ShouldBe(2);
        (await tenant.Admin.DeleteAsync($"{holds}/ticket:INC-2")).Status.ShouldBe(200);
        (await tenant.Admin.DeleteAsync($"{holds}/ticket:INC-2")).ShouldBeProblem(404, "not_found");

        await SweepAllTenantsAsync(host);

        (await tenant.Viewer.GetAsync($"{SessionsPath}/{firstId}")).Status.ShouldBe(200);
        (await tenant.Viewer.GetAsync($"{SessionsPath}/{secondId}")).ShouldBeProblem(410, "session_archived");
    }

    [Fact]
    public async Task Sweep_ObjectStoreUnavailable_RemovesNothingUntilNextSweep()
    {
        await using var store = await ObjectStoreStandIn.StartAsync();
        var secretFile = System.IO.Path.GetTempFileName();
        await File.WriteAllTextAsync(secretFile, ObjectStoreStandIn.Secret + "\n");
        await using var host = await StartServerAsync(Bucket, CreateS3Settings(store, secretFile));
        var tenant = new TestTenant(host, "t/../s3");
        var id = await RunSessionToCompletionAsync(tenant, "INC-1");
        await BackdateCompletionAsync(host, id, 400);

        store.IsUnavailable = true;
        await SweepAllTenantsAsync(host);
        (await tenant.Viewer.GetAsync($"{SessionsPath}/{id}/steps/1/output")).Text.ShouldBe("hello\n");
        (await tenant.Auditor.GetAsync("/api/v1/retention"))["last_sweep"].GetProperty("problem").GetString()!.ShouldContain("503");

        store.IsUnavailable = false;
        await SweepAllTenantsAsync(host);
        store.Objects.ShouldHaveSingleItem().Key.ShouldStartWith("/evidence/cavra/tenant-t%2F..%2Fs3/");
        (await tenant.Viewer.GetAsync($"{SessionsPath}/{id}")).ShouldBeProblem(410, "session_archived");
        await AssertEvidenceIntactAsync(tenant, id);
        File.Delete(secretFile);
    }

    [Fact]
    public async Task TryArchiveSession_AlreadyArchived_KeepsRecordedBundle()
    {
        var host = fixture.Host;
        var tenant = new TestTenant(host, "t-two");
        var id = await RunSessionToCompletionAsync(tenant, "INC-1");
        var archiver = host.Api.Services.GetRequiredService<SessionArchiver>();
        var due = new DueSession(new(id), "INC-1", DateTimeOffset.UtcNow);

        (await archiver.TryArchiveSessionAsync(new("t-two"), due, CancellationToken.None)).ShouldBeTrue();
        (await archiver.TryArchiveSessionAsync(new("t-two"), due, CancellationToken.None)).ShouldBeFalse();

        var recorded = await host.QueryScalarAsync($"SELECT location || ' ' || sha256 FROM session_archives WHERE session_id = {id}");
        var (location, sha256) = (recorded.Split(' ')[0], recorded.Split(' ')[1]);
        Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(location))).ShouldBe(sha256);

        // Simulate a database copy taken just before the bundle was recorded. The copy shares the archive with the original.
        await host.ExecuteSqlAsync($"INSERT INTO archive_attempts (location, began_at) VALUES ('{location}', now())");
        await archiver.DeleteOrphanedBundlesAsync(CancellationToken.None);
        File.Exists(location).ShouldBeTrue();
        (await host.QueryScalarAsync("SELECT count(*)::text FROM archive_attempts")).ShouldBe("0");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sweep_CrashBeforeBundleRecorded_ReplacesOrphanedBundle(bool isObjectStore)
    {
        await using var store = await ObjectStoreStandIn.StartAsync();
        var secretFile = System.IO.Path.Combine(_archive, ".secret");
        await File.WriteAllTextAsync(secretFile, ObjectStoreStandIn.Secret);
        await using var host = isObjectStore ? await StartServerAsync(Bucket, CreateS3Settings(store, secretFile)) : await StartServerAsync(_archive);
        var tenant = new TestTenant(host, "t-died");
        var id = await RunSessionToCompletionAsync(tenant, "INC-1");
        await BackdateCompletionAsync(host, id, 40);

        // Revoking INSERT has the same effect as a crash: the bundle is written but its row is not.
        await host.ExecuteSqlAsync("REVOKE INSERT ON session_archives FROM cavra_writer");
        var archiver = host.Api.Services.GetRequiredService<SessionArchiver>();
        await Should.ThrowAsync<Exception>(() =>
            archiver.TryArchiveSessionAsync(new("t-died"), new DueSession(new(id), "INC-1", DateTimeOffset.UtcNow), CancellationToken.None));
        await host.ExecuteSqlAsync("GRANT INSERT ON session_archives TO cavra_writer");
        var orphan = ListBundles().ShouldHaveSingleItem();
        // Simulate a partial file left by an even earlier crash.
        if (!isObjectStore) await File.WriteAllTextAsync(orphan + ".part", "half");

        (await SweepAllTenantsAsync(host)).ShouldBeTrue();

        var recorded = await host.QueryScalarAsync($"SELECT location FROM session_archives WHERE session_id = {id}");
        recorded.ShouldEndWith(ListBundles().ShouldHaveSingleItem());
        recorded.ShouldNotEndWith(orphan);
        (await host.QueryScalarAsync("SELECT count(*)::text FROM archive_attempts")).ShouldBe("0");
        await AssertEvidenceIntactAsync(tenant, id);

        string[] ListBundles() => isObjectStore
            ? [.. store.Objects.Keys.Select(k => k["/evidence".Length..])]
            : Directory.GetFiles(_archive, "evidence-*", SearchOption.AllDirectories);
    }

    [Fact]
    public async Task TrySaveArchive_AbandonedArchive_ReturnsFalse()
    {
        var host = fixture.Host;
        var tenant = new TestTenant(host, "t-late");
        var id = await RunSessionToCompletionAsync(tenant, "INC-1");
        var store = host.Api.Services.GetRequiredService<IRetentionStore>();
        var archive = new SessionArchive
        {
            SessionId = new(id),
            TenantId = new("t-late"),
            ArchivedAt = DateTimeOffset.UtcNow,
            Location = "/srv/late.zip",
            Sha256 = new string('0', 64),
            Bytes = 1,
            LastEventSeq = long.Parse(await host.QueryScalarAsync($"SELECT last_event_seq::text FROM execution_sessions WHERE session_id = {id}")),
            Head = [.. Convert.FromHexString(await host.QueryScalarAsync($"SELECT encode(head_hash, 'hex') FROM execution_sessions WHERE session_id = {id}"))],
            Tombstone = "signed",
        };
        (await store.TryStartArchiveAsync(archive.Location, archive.ArchivedAt)).ShouldBeTrue();
        (await store.AbandonPendingArchivesAsync()).ShouldBe([archive.Location]);

        (await store.TrySaveArchiveAsync(archive)).ShouldBeFalse("its file may be gone");

        await store.RemovePendingArchiveAsync(archive.Location);
        (await store.TrySaveArchiveAsync(archive)).ShouldBeFalse();
        (await store.TryStartArchiveAsync(archive.Location, archive.ArchivedAt)).ShouldBeTrue();
        (await store.TrySaveArchiveAsync(archive)).ShouldBeTrue();
    }

    [Fact]
    public async Task GetChain_TamperedArchiveRecord_ReportsNotIntact()
    {
        var host = fixture.Host;
        var tenant = new TestTenant(host, "t-forged");
        var id = await RunSessionToCompletionAsync(tenant, "INC-1");
        await BackdateCompletionAsync(host, id, 400);
        await SweepAllTenantsAsync(host);

        await host.ExecuteSqlAsync($"UPDATE session_archives SET sha256 = repeat('0', 64) WHERE session_id = {id}");

        (await tenant.Viewer.GetAsync($"{SessionsPath}/{id}/chain"))["intact"].GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public async Task Sweep_Artifact_IsRemovedWithOutputButKeepsDigest()
    {
        var host = fixture.Host;
        var tenant = new TestTenant(host, "t-kept");
        await using var run = await ArtifactTestSession.StartAsync(tenant);
        var digest = await run.UploadArtifactAsync([1, 2, 3]);
        await run.CompleteWithArtifactAsync(new() { ["name"] = "reports/a", ["size"] = 3, ["sha256"] = digest });
        (await tenant.Viewer.GetAsync($"{run.SessionPath}/files/{digest}")).Status.ShouldBe(200);

        await BackdateCompletionAsync(host, run.SessionId, 40);
        (await SweepAllTenantsAsync(host)).ShouldBeTrue();

        (await tenant.Viewer.GetAsync($"{run.SessionPath}/files/{digest}")).ShouldBeProblem(410, "session_archived");
        (await tenant.Viewer.GetAsync($"{run.SessionPath}/files"))["items"][0].GetProperty("sha256").GetString().ShouldBe(digest);
    }

    [Theory]
    [InlineData("RETENTION:EVENTS", "1y", "CAVRA_RETENTION__ARCHIVE")]
    [InlineData("RETENTION:OUTPUT", "soon", "CAVRA_RETENTION__OUTPUT")]
    [InlineData("RETENTION:OUTPUT", "dev=1d,moon=2d", "CAVRA_RETENTION__OUTPUT")]
    [InlineData("RETENTION:ARCHIVE", "relative/folder", "CAVRA_RETENTION__ARCHIVE")]
    [InlineData("RETENTION:ARCHIVE", "s3://bucket", "CAVRA_RETENTION__S3__URL")]
    public async Task Startup_InvalidRetentionSetting_FailsNamingSetting(string key, string value, string expectedSetting) =>
        (await Should.ThrowAsync<SettingException>(() => TestApiServer.StartAsync(new() { [key] = value }))).Message.ShouldContain(expectedSetting);

    private static Task<TestApiServer> StartServerAsync(string archive, Dictionary<string, string?>? settings = null) =>
        TestApiServer.StartAsync(new(settings ?? [])
        {
            ["RETENTION:OUTPUT"] = "30d",
            ["RETENTION:EVENTS"] = "dev=1y,prod=7y",
            ["RETENTION:ARCHIVE"] = archive,
            ["RETENTION:INTERVAL"] = "7d",
        });

    private static Dictionary<string, string?> CreateS3Settings(ObjectStoreStandIn store, string secretFile) => new()
    {
        ["RETENTION:S3:URL"] = store.Address.ToString(),
        ["RETENTION:S3:KEY_ID"] = ObjectStoreStandIn.KeyId,
        ["RETENTION:S3:SECRET_FILE"] = secretFile,
    };

    private static Task<bool> SweepAllTenantsAsync(TestApiServer host) =>
        host.Api.Services.GetRequiredService<RetentionSweeper>().SweepAllTenantsAsync(CancellationToken.None);

    private static Task BackdateCompletionAsync(TestApiServer host, long id, int days) =>
        host.ExecuteSqlAsync($"UPDATE execution_sessions SET completed_at = now() - interval '{days} days' WHERE session_id = {id}");

    private static async Task<long> RunSessionToCompletionAsync(TestTenant tenant, string ticket)
    {
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync($"w-{Interlocked.Increment(ref _workerCount)}");
        var id = await tenant.StartSessionAsync("rb-harmless", ticket);
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, "hello\n"));
        await worker.SendStepResultAsync(command, lastStreamSeq: 1);
        await tenant.Operator.WaitForStateAsync(id, "completed");
        return id;
    }

    private static async Task AssertChainIntactAsync(TestTenant tenant, long id)
    {
        var chain = await tenant.Viewer.GetAsync($"{SessionsPath}/{id}/chain");
        (chain["intact"].GetBoolean(), chain["archive"].GetString()!.Length > 0).ShouldBe((true, true), chain.Text);
    }

    private static async Task AssertEvidenceIntactAsync(TestTenant tenant, long id)
    {
        using var response = await tenant.Auditor.Http.GetAsync(new Uri($"{SessionsPath}/{id}/evidence", UriKind.Relative));
        var bundle = await response.Content.ReadAsByteArrayAsync();
        ((int)response.StatusCode).ShouldBe(200, Encoding.UTF8.GetString(bundle));
        var pem = (await tenant.Viewer.GetAsync("/api/v1/keys"))["keys"][0].GetProperty("pem").GetString()!;
        using var key = EvidencePublicKey.FromPem(pem);
        EvidenceVerifier.Verify(new MemoryStream(bundle), [key], []).Verdict.ShouldBe(EvidenceVerdict.Intact);
        var archive = await tenant.Auditor.Http.GetByteArrayAsync(EvidenceArchiveComparer.ArchiveUri);
        EvidenceArchiveComparer.ReadMembers(archive).Single(m => m.Name == $"evidence-{id}.zip").Content.ShouldBe(bundle);
    }

    /// <summary>A server shared by tests that inspect only their own tenant's runs.</summary>
    public sealed class RetentionServerFixture : IAsyncLifetime
    {
        private readonly string _archive = Directory.CreateTempSubdirectory("cavra-archive-").FullName;

        internal TestApiServer Host { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Host = await StartServerAsync(_archive);

        public async ValueTask DisposeAsync()
        {
            await Host.DisposeAsync();
            Directory.Delete(_archive, recursive: true);
        }
    }
}

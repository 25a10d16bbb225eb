using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Retention;
using Cavra.Actors.Silo.Retention;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;
using ObjectStore = Cavra.Actors.ApiHost.Tests.Support.ObjectStore;

namespace Cavra.Actors.ApiHost.Tests.Retention;

/// <summary>Tests archiving, data removal and holds for old runs against a real database. See docs/guides/retention.md.</summary>
[Trait("Tier", "Slow")]
public sealed class RetentionTests(RetentionTests.UsualHost usual) : IClassFixture<RetentionTests.UsualHost>, IDisposable
{
    private const string Path = "/api/v1/executions";
    private const string Bucket = "s3://evidence/cavra";
    private static int _workers;
    private readonly string _archive = Directory.CreateTempSubdirectory("cavra-archive-").FullName;

    public void Dispose() => Directory.Delete(_archive, recursive: true);

    [Fact]
    public async Task OldRun_LosesItsOutputThenItsEvents_AndItsEvidenceAndChainStay()
    {
        var host = usual.Host;
        var tenant = new Tenant(host, "t-old");
        var (old, young) = (await RunToEnd(tenant, "INC-OLD"), await RunToEnd(tenant, "INC-YOUNG"));
        (await tenant.Auditor.Get("/api/v1/retention/plan"))["items"].GetArrayLength().ShouldBe(3);
        (await tenant.Operator.Post($"{Path}/{old}/comments", new { text = "the volume was full" })).Status.ShouldBe(201);

        await EndedDaysAgo(host, old, 40);
        var plan = (await tenant.Auditor.Get("/api/v1/retention/plan"))["items"][0];
        (plan.GetProperty("archive").GetInt32(), plan.GetProperty("remove_output").GetInt32(), plan.GetProperty("remove_events").GetInt32()).ShouldBe(
            (1, 1, 0)
        );
        plan.GetProperty("oldest")[0].GetProperty("session_id").GetInt64().ShouldBe(old);
        (await Sweep(host)).ShouldBeTrue();

        var output = await tenant.Viewer.Get($"{Path}/{old}/steps/1/output");
        output.ShouldBeProblem(410, "session_archived");
        output["archive"].GetString()!.ShouldContain($"/evidence-{old}-");
        (await tenant.Viewer.Get($"{Path}/{old}/events?limit=1000"))["events"].GetArrayLength().ShouldBeGreaterThan(5);
        (await host.Read($"SELECT count(*)::text FROM run_comments WHERE session_id = {old}")).ShouldBe("1");
        await ChainHolds(tenant, old);
        await EvidenceHolds(tenant, old);
        (await tenant.Viewer.Get($"{Path}/{young}/steps/1/output")).Text.ShouldBe("hello\n");

        await EndedDaysAgo(host, old, 400);
        (await Sweep(host)).ShouldBeTrue();

        foreach (var path in new[] { "", "/events", "/why", "/steps/1/output" })
            (await tenant.Viewer.Get($"{Path}/{old}{path}")).ShouldBeProblem(410, "session_archived");
        (await tenant.Viewer.Get(Path))["items"].EnumerateArray().Select(i => i.GetProperty("session_id").GetInt64()).ShouldBe([young, old]);
        await ChainHolds(tenant, old);
        await EvidenceHolds(tenant, old);
        (await host.Read($"SELECT count(*)::text FROM run_comments WHERE session_id = {old}")).ShouldBe("0");
        (await new Tenant(host, "t-other").Viewer.Get($"{Path}/{old}")).ShouldBeProblem(404, "not_found");
        var status = await tenant.Auditor.Get("/api/v1/retention");
        (status["enabled"].GetBoolean(), status["last_sweep"].GetProperty("events_removed").GetInt32()).ShouldBe((true, 1));
        (await tenant.Auditor.Get("/api/v1/audit"))["items"]
            .EnumerateArray()
            .Count(i => i.GetProperty("action").GetString() == "retention.remove" && i.GetProperty("object").GetString() == $"session:{old}")
            .ShouldBe(2);
    }

    [Fact]
    public async Task HeldRunAndTicket_LoseNothing_UntilTheHoldIsLifted()
    {
        var host = usual.Host;
        var tenant = new Tenant(host, "t-held");
        var (one, other) = (await RunToEnd(tenant, "INC-1"), await RunToEnd(tenant, "INC-2"));
        await EndedDaysAgo(host, one, 400);
        await EndedDaysAgo(host, other, 400);
        const string holds = "/api/v1/retention/holds";
        (await tenant.Admin.Post(holds, new { run = one, reason = "claim 7" })).Status.ShouldBe(201);
        (await tenant.Admin.Post(holds, new { ticket = "INC-2", reason = "claim 8" })).Status.ShouldBe(201);
        (await tenant.Admin.Post(holds, new { ticket = "INC-2", reason = "claim 9" })).ShouldBeProblem(409, "already_held");
        (await tenant.Admin.Post(holds, new { reason = "both or none" })).ShouldName("run");
        (await tenant.Admin.Post(holds, new { run = one })).ShouldName("reason");
        (await tenant.Admin.Post(holds, new { run = one + 1_000_000, reason = "a slip of the finger" })).ShouldBeProblem(404, "not_found");

        await Sweep(host);

        foreach (var id in new[] { one, other }) (await tenant.Viewer.Get($"{Path}/{id}/steps/1/output")).Text.ShouldBe("hello\n");
        (await tenant.Auditor.Get(holds))["items"].GetArrayLength().ShouldBe(2);
        (await tenant.Admin.Delete($"{holds}/ticket:INC-2")).Status.ShouldBe(200);
        (await tenant.Admin.Delete($"{holds}/ticket:INC-2")).ShouldBeProblem(404, "not_found");

        await Sweep(host);

        (await tenant.Viewer.Get($"{Path}/{one}")).Status.ShouldBe(200);
        (await tenant.Viewer.Get($"{Path}/{other}")).ShouldBeProblem(410, "session_archived");
    }

    [Fact]
    public async Task StoreThatRefuses_NothingIsRemoved_AndTheNextSweepGoesOn()
    {
        await using var store = await ObjectStore.Start();
        var secret = System.IO.Path.GetTempFileName();
        await File.WriteAllTextAsync(secret, ObjectStore.Secret + "\n");
        await using var host = await Start(Bucket, Settings(store, secret));
        var tenant = new Tenant(host, "t/../s3");
        var id = await RunToEnd(tenant, "INC-1");
        await EndedDaysAgo(host, id, 400);

        store.IsAway = true;
        await Sweep(host);
        (await tenant.Viewer.Get($"{Path}/{id}/steps/1/output")).Text.ShouldBe("hello\n");
        (await tenant.Auditor.Get("/api/v1/retention"))["last_sweep"].GetProperty("problem").GetString()!.ShouldContain("503");

        store.IsAway = false;
        await Sweep(host);
        store.Objects.ShouldHaveSingleItem().Key.ShouldStartWith("/evidence/cavra/tenant-t%2F..%2Fs3/");
        (await tenant.Viewer.Get($"{Path}/{id}")).ShouldBeProblem(410, "session_archived");
        await EvidenceHolds(tenant, id);
        File.Delete(secret);
    }

    [Fact]
    public async Task SlowHostArchivesWhatAnotherHasArchived_TheNotedBundleStaysAsItWasNoted()
    {
        var host = usual.Host;
        var tenant = new Tenant(host, "t-two");
        var id = await RunToEnd(tenant, "INC-1");
        var archiver = host.Api.Services.GetRequiredService<SessionArchiver>();
        var due = new DueSession(new(id), "INC-1", DateTimeOffset.UtcNow);

        (await archiver.TryArchiveSessionAsync(new("t-two"), due, CancellationToken.None)).ShouldBeTrue();
        (await archiver.TryArchiveSessionAsync(new("t-two"), due, CancellationToken.None)).ShouldBeFalse();

        var noted = await host.Read($"SELECT location || ' ' || sha256 FROM session_archives WHERE session_id = {id}");
        var (location, sha256) = (noted.Split(' ')[0], noted.Split(' ')[1]);
        Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(location))).ShouldBe(sha256);

        // Simulate a database copy taken just before the bundle was recorded. The copy shares the archive with the original.
        await host.Execute($"INSERT INTO archive_attempts (location, began_at) VALUES ('{location}', now())");
        await archiver.DeleteOrphanedBundlesAsync(CancellationToken.None);
        File.Exists(location).ShouldBeTrue();
        (await host.Read("SELECT count(*)::text FROM archive_attempts")).ShouldBe("0");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task HostDiesBeforeItRecordsABundle_TheNextSweepRemovesItAndArchivesAgain(bool isObjectStore)
    {
        await using var store = await ObjectStore.Start();
        var secret = System.IO.Path.Combine(_archive, ".secret");
        await File.WriteAllTextAsync(secret, ObjectStore.Secret);
        await using var host = isObjectStore ? await Start(Bucket, Settings(store, secret)) : await Start(_archive);
        var tenant = new Tenant(host, "t-died");
        var id = await RunToEnd(tenant, "INC-1");
        await EndedDaysAgo(host, id, 40);

        // Revoking INSERT has the same effect as a crash: the bundle is written but its row is not.
        await host.Execute("REVOKE INSERT ON session_archives FROM cavra_writer");
        var archiver = host.Api.Services.GetRequiredService<SessionArchiver>();
        await Should.ThrowAsync<Exception>(() =>
            archiver.TryArchiveSessionAsync(new("t-died"), new DueSession(new(id), "INC-1", DateTimeOffset.UtcNow), CancellationToken.None));
        await host.Execute("GRANT INSERT ON session_archives TO cavra_writer");
        var left = Bundles().ShouldHaveSingleItem();
        // Simulate a partial file left by an even earlier crash.
        if (!isObjectStore) await File.WriteAllTextAsync(left + ".part", "half");

        (await Sweep(host)).ShouldBeTrue();

        var recorded = await host.Read($"SELECT location FROM session_archives WHERE session_id = {id}");
        recorded.ShouldEndWith(Bundles().ShouldHaveSingleItem());
        recorded.ShouldNotEndWith(left);
        (await host.Read("SELECT count(*)::text FROM archive_attempts")).ShouldBe("0");
        await EvidenceHolds(tenant, id);

        string[] Bundles() => isObjectStore
            ? [.. store.Objects.Keys.Select(k => k["/evidence".Length..])]
            : Directory.GetFiles(_archive, "evidence-*", SearchOption.AllDirectories);
    }

    [Fact]
    public async Task BundleThatWasGivenUp_CannotBeRecordedAnyMore()
    {
        var host = usual.Host;
        var tenant = new Tenant(host, "t-late");
        var id = await RunToEnd(tenant, "INC-1");
        var store = host.Api.Services.GetRequiredService<IRetentionStore>();
        var archive = new SessionArchive
        {
            SessionId = new(id),
            TenantId = new("t-late"),
            ArchivedAt = DateTimeOffset.UtcNow,
            Location = "/srv/late.zip",
            Sha256 = new string('0', 64),
            Bytes = 1,
            LastEventSeq = long.Parse(await host.Read($"SELECT last_event_seq::text FROM execution_sessions WHERE session_id = {id}")),
            Head = [.. Convert.FromHexString(await host.Read($"SELECT encode(head_hash, 'hex') FROM execution_sessions WHERE session_id = {id}"))],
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
    public async Task ForgedArchive_ChainIsBroken()
    {
        var host = usual.Host;
        var tenant = new Tenant(host, "t-forged");
        var id = await RunToEnd(tenant, "INC-1");
        await EndedDaysAgo(host, id, 400);
        await Sweep(host);

        await host.Execute($"UPDATE session_archives SET sha256 = repeat('0', 64) WHERE session_id = {id}");

        (await tenant.Viewer.Get($"{Path}/{id}/chain"))["intact"].GetBoolean().ShouldBeFalse();
    }

    [Fact]
    public async Task KeptFile_GoesWithTheOutput_AndItsDigestStays()
    {
        var host = usual.Host;
        var tenant = new Tenant(host, "t-kept");
        await using var run = await KeptFileRun.Make(tenant);
        var digest = await run.Keep([1, 2, 3]);
        await run.Finish(new() { ["name"] = "reports/a", ["size"] = 3, ["sha256"] = digest });
        (await tenant.Viewer.Get($"{run.Path}/files/{digest}")).Status.ShouldBe(200);

        await EndedDaysAgo(host, run.Session, 40);
        (await Sweep(host)).ShouldBeTrue();

        (await tenant.Viewer.Get($"{run.Path}/files/{digest}")).ShouldBeProblem(410, "session_archived");
        (await tenant.Viewer.Get($"{run.Path}/files"))["items"][0].GetProperty("sha256").GetString().ShouldBe(digest);
    }

    [Theory]
    [InlineData("RETENTION:EVENTS", "1y", "CAVRA_RETENTION__ARCHIVE")]
    [InlineData("RETENTION:OUTPUT", "soon", "CAVRA_RETENTION__OUTPUT")]
    [InlineData("RETENTION:OUTPUT", "dev=1d,moon=2d", "CAVRA_RETENTION__OUTPUT")]
    [InlineData("RETENTION:ARCHIVE", "relative/folder", "CAVRA_RETENTION__ARCHIVE")]
    [InlineData("RETENTION:ARCHIVE", "s3://bucket", "CAVRA_RETENTION__S3__URL")]
    public async Task WrongSetting_HostDoesNotStart_AndNamesIt(string key, string value, string named) =>
        (await Should.ThrowAsync<SettingException>(() => TestHost.Start(new() { [key] = value }))).Message.ShouldContain(named);

    private static Task<TestHost> Start(string archive, Dictionary<string, string?>? settings = null) => TestHost.Start(new(settings ?? [])
    {
        ["RETENTION:OUTPUT"] = "30d",
        ["RETENTION:EVENTS"] = "dev=1y,prod=7y",
        ["RETENTION:ARCHIVE"] = archive,
        ["RETENTION:INTERVAL"] = "7d",
    });

    private static Dictionary<string, string?> Settings(ObjectStore store, string secret) => new()
    {
        ["RETENTION:S3:URL"] = store.Address.ToString(),
        ["RETENTION:S3:KEY_ID"] = ObjectStore.KeyId,
        ["RETENTION:S3:SECRET_FILE"] = secret,
    };

    private static Task<bool> Sweep(TestHost host) =>
        host.Api.Services.GetRequiredService<RetentionSweeper>().SweepAllTenantsAsync(CancellationToken.None);

    private static Task EndedDaysAgo(TestHost host, long id, int days) =>
        host.Execute($"UPDATE execution_sessions SET completed_at = now() - interval '{days} days' WHERE session_id = {id}");

    private static async Task<long> RunToEnd(Tenant tenant, string ticket)
    {
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker($"w-{Interlocked.Increment(ref _workers)}");
        var id = await tenant.Start("rb-harmless", ticket);
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(TestWorker.Output(command, 1, "hello\n"));
        await worker.Finish(command, lastStreamSeq: 1);
        await tenant.Operator.Until(id, "completed");
        return id;
    }

    private static async Task ChainHolds(Tenant tenant, long id)
    {
        var chain = await tenant.Viewer.Get($"{Path}/{id}/chain");
        (chain["intact"].GetBoolean(), chain["archive"].GetString()!.Length > 0).ShouldBe((true, true), chain.Text);
    }

    private static async Task EvidenceHolds(Tenant tenant, long id)
    {
        using var answer = await tenant.Auditor.Http.GetAsync(new Uri($"{Path}/{id}/evidence", UriKind.Relative));
        var bundle = await answer.Content.ReadAsByteArrayAsync();
        ((int)answer.StatusCode).ShouldBe(200, Encoding.UTF8.GetString(bundle));
        var pem = (await tenant.Viewer.Get("/api/v1/keys"))["keys"][0].GetProperty("pem").GetString()!;
        using var key = EvidencePublicKey.FromPem(pem);
        EvidenceVerifier.Verify(new MemoryStream(bundle), [key], []).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    /// <summary>A server shared by tests that inspect only their own tenant's runs.</summary>
    public sealed class UsualHost : IAsyncLifetime
    {
        private readonly string _archive = Directory.CreateTempSubdirectory("cavra-archive-").FullName;

        internal TestHost Host { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Host = await Start(_archive);

        public async ValueTask DisposeAsync()
        {
            await Host.DisposeAsync();
            Directory.Delete(_archive, recursive: true);
        }
    }
}

using System.IO.Compression;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Identity;
using Npgsql;

namespace Cavra.Actors.ApiHost.Tests.Evidence;

/// <summary>Tests evidence bundles downloaded from a server with a real database. See "Evidence zip" in the contract details.</summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class EvidenceBundleTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task GetEvidence_CompletedSession_ReturnsCompleteVerifiableBundle()
    {
        var tenant = fixture.CreateTenant();
        var id = await RunSessionToCompletionAsync(tenant);
        var bundle = await DownloadBundleAsync(tenant.Auditor, id);
        var result = await VerifyWithPublishedKeyAsync(tenant, bundle);
        result.Findings.ShouldBeEmpty();
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        result.Manifest!.Ended.ShouldBeTrue();
        result.Manifest.CreatedBy.ShouldBe("audrey");

        var entries = ReadZipEntries(bundle);
        entries.Keys.ShouldBe([
            "session.json",
            "events.ndjson",
            "approvals.json",
            "policy.json",
            "credentials.json",
            "outputs/1.stderr",
            "outputs/1.stdout",
            "anchor.json",
            "manifest.json",
            "manifest.sig",
        ]);
        Encoding.UTF8.GetString(entries["outputs/1.stdout"]).ShouldBe("größer\nand more\n");
        Encoding.UTF8.GetString(entries["outputs/1.stderr"]).ShouldBe("oh\n");
        var session = JsonDocument.Parse(entries["session.json"]).RootElement;
        (session.GetProperty("session_id").GetInt64(), session.GetProperty("state").GetString()).ShouldBe((id, "completed"));
        var lines = Encoding
            .UTF8.GetString(entries["events.ndjson"])
            .TrimEnd('\n')
            .Split('\n')
            .Select(l => JsonDocument.Parse(l).RootElement)
            .ToList();
        lines.Select(l => l.GetProperty("event_id").GetInt64()).ShouldBe(Enumerable.Range(1, lines.Count).Select(n => (long)n));
        lines[^1].GetProperty("event").GetString().ShouldBe("session.completed");
        var policy = JsonDocument.Parse(entries["policy.json"]).RootElement;
        policy.GetProperty("plan").GetProperty("steps")[0].GetProperty("digest").GetString()!.Length.ShouldBe(64);
        policy.GetProperty("decisions").GetArrayLength().ShouldBe(2);
        var approvals = JsonDocument.Parse(entries["approvals.json"]).RootElement;
        approvals[0].GetProperty("votes")[0].GetProperty("by").GetString().ShouldBe("anna");
    }

    [Fact]
    public async Task GetEvidence_ActiveSession_BundleStaysValidAfterLaterEvents()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Operator.WaitForEventAsync(id, "approval.notified");
        var bundle = await DownloadBundleAsync(tenant.Operator, id);
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "r" })).Status.ShouldBe(200);
        var later = await DownloadBundleAsync(tenant.Operator, id);
        foreach (var candidate in new[] { bundle, later })
        {
            var result = await VerifyWithPublishedKeyAsync(tenant, candidate, AnchorPath);
            result.Findings.ShouldBeEmpty();
            result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        }

        (await VerifyWithPublishedKeyAsync(tenant, bundle)).Manifest!.Ended.ShouldBeFalse();
        (await VerifyWithPublishedKeyAsync(tenant, later)).Manifest!.Ended.ShouldBeTrue();
    }

    [Fact]
    public async Task GetEvidence_SessionWithComments_IncludesComments()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        (await tenant.Approver.PostAsync($"{BasePath}/{id}/comments", new { text = "größer als gedacht" })).Status.ShouldBe(201);

        var bundle = await DownloadBundleAsync(tenant.Auditor, id);

        (await VerifyWithPublishedKeyAsync(tenant, bundle)).Verdict.ShouldBe(EvidenceVerdict.Intact);
        var comment = JsonDocument.Parse(ReadZipEntries(bundle)["session.json"]).RootElement.GetProperty("comments").EnumerateArray().ShouldHaveSingleItem();
        (comment.GetProperty("author").GetString(), comment.GetProperty("text").GetString()).ShouldBe(("anna", "größer als gedacht"));
    }

    [Fact]
    public async Task GetEvidence_Download_IsAuditedWithActorAndSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await DownloadBundleAsync(tenant.Auditor, id);
        var audit = await tenant.Auditor.GetAsync("/api/v1/audit");
        audit["items"].EnumerateArray().ShouldContain(i => i.GetProperty("action").GetString() == "evidence.read"
            && i.GetProperty("actor").GetString() == "audrey" && i.GetProperty("object").GetString() == $"session:{id}");
    }

    [Fact]
    public async Task GetEvidence_MultipleSessions_CheckpointContainsOnlyOwnSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await tenant.StartSessionAsync("rb-harmless", "INC-2");
        var line = JsonDocument.Parse(ReadZipEntries(await DownloadBundleAsync(tenant.Auditor, id))["anchor.json"]).RootElement.GetProperty("line").GetString()!;
        AnchorLine.Parse(line)!.Heads.ShouldHaveSingleItem().Session.Value.ShouldBe(id);
    }

    /// <summary>A database owner can alter the history and even have the server sign the result, but cannot change the anchor file.</summary>
    [Theory]
    [InlineData(
        "DELETE FROM execution_events WHERE session_id = {0} AND event_id > 3; UPDATE execution_sessions s SET last_event_seq = 3, head_hash = (SELECT hash FROM execution_events e WHERE e.session_id = s.session_id AND event_id = 3) WHERE session_id = {0}",
        "truncated: ",
        true
    )]
    [InlineData("UPDATE execution_events SET actor = 'mallory' WHERE session_id = {0} AND event_id = 2", "edited: event 2", false)]
    [InlineData("DELETE FROM execution_events WHERE session_id = {0} AND event_id = 3", "deleted: event 3", false)]
    public async Task F06_Verify_HistoryAlteredInDatabase_DetectsTampering(string tampering, string expectedFinding, bool onlyByAnchor)
    {
        var tenant = fixture.CreateTenant();
        var id = await RunSessionToCompletionAsync(tenant);
        await DownloadBundleAsync(tenant.Auditor, id);
        var before = await tenant.Viewer.GetAsync($"{BasePath}/{id}/chain");
        (before["intact"].GetBoolean(), before["events"].GetInt64()).ShouldBe(
            (true, (await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["last_event_seq"].GetInt64())
        );
        await using (var connection = new NpgsqlConnection(fixture.Host.Api.DevFile.Database))
        {
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(tampering.Replace("{0}", $"{id}", StringComparison.Ordinal), connection);
            await command.ExecuteNonQueryAsync();
        }

        (await tenant.Viewer.GetAsync($"{BasePath}/{id}/chain"))["intact"].GetBoolean().ShouldBe(onlyByAnchor);
        var bundle = await DownloadBundleAsync(tenant.Auditor, id);
        if (onlyByAnchor) (await VerifyWithPublishedKeyAsync(tenant, bundle)).Verdict.ShouldBe(EvidenceVerdict.Intact);
        var result = await VerifyWithPublishedKeyAsync(tenant, bundle, AnchorPath);
        result.Verdict.ShouldBe(EvidenceVerdict.Tampered);
        result.Findings[0].Description.ShouldContain(expectedFinding);
    }

    [Fact]
    public async Task Checkpoint_HeadsLeftByEarlierProcess_AreAnchoredAutomatically()
    {
        string connection;
        long id;
        await using (var first = await TestApiServer.StartAsync(new() { ["EVIDENCE:CHECKPOINT"] = "1h" }))
        {
            connection = first.Api.DevFile.Database;
            var tenant = new TestTenant(first, "t-anchors");
            await tenant.SaveHarmlessRunbookAsync();
            id = await tenant.StartSessionAsync("rb-harmless");

            CountAnchoredHeads(first, id).ShouldBe(0);
            await first.Api.DisposeAsync();

            // Simulate a crash: the second server has the first one's database and an empty anchor file.
            var second = await TestApiServer.StartAsync(new() { ["EVIDENCE:CHECKPOINT"] = "100ms" }, _ => connection);
            using var watcher = new FileSystemWatcher(second.Data.AnchorsDirectory) { NotifyFilter = NotifyFilters.Size, EnableRaisingEvents = true };
            var fileChanged = new TaskCompletionSource();
            watcher.Changed += (_, _) => fileChanged.TrySetResult();
            if (CountAnchoredHeads(second, id) == 0) await fileChanged.Task.WaitAsync(TimeSpan.FromSeconds(30));
            CountAnchoredHeads(second, id).ShouldBe(1);
            await second.DisposeAsync();
        }
    }

    private static int CountAnchoredHeads(TestApiServer host, long session) =>
        AnchorFile
            .EnumerateFiles(host.Data)
            .SelectMany(File.ReadLines)
            .Select(AnchorLine.Parse)
            .SelectMany(l => l?.Heads ?? [])
            .Count(h => h.Session == new SessionId(session));

    private string AnchorPath => System.IO.Path.Combine(fixture.Host.Data.AnchorsDirectory, "anchor.log");

    private static async Task<long> RunSessionToCompletionAsync(TestTenant tenant)
    {
        await tenant.SaveRunbookAsync(
            "rb-two",
            "  - name: One\n    command: [\"/bin/echo\", \"x\"]\n    critical: true\n  - name: Two\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n"
        );
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-two");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Operator.WaitForEventAsync(id, "approval.notified");
        (await tenant.Approver.PostAsync($"{BasePath}/{id}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(
            TestWorker.CreateOutputFrame(command, 1, "größer\n"),
            TestWorker.CreateOutputFrame(command, 2, "oh\n", "stderr"),
            TestWorker.CreateOutputFrame(command, 3, "and more\n")
        );
        await worker.SendStepResultAsync(command, lastStreamSeq: 3);
        var second = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(second);
        await worker.SendStepResultAsync(second);
        await tenant.Operator.WaitForStateAsync(id, "completed");
        return id;
    }

    private static async Task<byte[]> DownloadBundleAsync(TestApiClient client, long id)
    {
        using var response = await client.Http.GetAsync(new Uri($"{BasePath}/{id}/evidence", UriKind.Relative));
        ((int)response.StatusCode).ShouldBe(200, await response.Content.ReadAsStringAsync());
        response.Content.Headers.ContentType!.MediaType.ShouldBe("application/zip");
        return await response.Content.ReadAsByteArrayAsync();
    }

    private static async Task<EvidenceVerificationResult> VerifyWithPublishedKeyAsync(TestTenant tenant, byte[] bundle, params string[] anchors)
    {
        var keys = await tenant.Viewer.GetAsync("/api/v1/keys");
        keys.Status.ShouldBe(200, keys.Text);
        var published = keys["keys"].EnumerateArray().ShouldHaveSingleItem();
        published.GetProperty("use").GetString().ShouldBe("evidence");
        using var key = EvidencePublicKey.FromPem(published.GetProperty("pem").GetString()!);
        key.KeyId.ShouldBe(published.GetProperty("kid").GetString());
        return EvidenceVerifier.Verify(new MemoryStream(bundle), [key], anchors);
    }

    private static Dictionary<string, byte[]> ReadZipEntries(byte[] bundle)
    {
        using var zip = new ZipArchive(new MemoryStream(bundle));
        return zip.Entries.ToDictionary(e => e.FullName, e =>
        {
            using var content = e.Open();
            using var bytes = new MemoryStream();
            content.CopyTo(bytes);
            return bytes.ToArray();
        });
    }
}

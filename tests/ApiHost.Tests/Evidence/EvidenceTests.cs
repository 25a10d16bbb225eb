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
public sealed class EvidenceTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/executions";

    [Fact]
    public async Task EndedSession_BundleHasEveryMember_AndIsIntactByThePublishedKey()
    {
        var tenant = fixture.NewTenant();
        var id = await RunToEnd(tenant);
        var bundle = await Bundle(tenant.Auditor, id);
        var result = await Verify(tenant, bundle);
        result.Findings.ShouldBeEmpty();
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        result.Manifest!.Ended.ShouldBeTrue();
        result.Manifest.CreatedBy.ShouldBe("audrey");

        var members = Members(bundle);
        members.Keys.ShouldBe([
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
        Encoding.UTF8.GetString(members["outputs/1.stdout"]).ShouldBe("größer\nand more\n");
        Encoding.UTF8.GetString(members["outputs/1.stderr"]).ShouldBe("oh\n");
        var session = JsonDocument.Parse(members["session.json"]).RootElement;
        (session.GetProperty("session_id").GetInt64(), session.GetProperty("state").GetString()).ShouldBe((id, "completed"));
        var lines = Encoding
            .UTF8.GetString(members["events.ndjson"])
            .TrimEnd('\n')
            .Split('\n')
            .Select(l => JsonDocument.Parse(l).RootElement)
            .ToList();
        lines.Select(l => l.GetProperty("event_id").GetInt64()).ShouldBe(Enumerable.Range(1, lines.Count).Select(n => (long)n));
        lines[^1].GetProperty("event").GetString().ShouldBe("session.completed");
        var policy = JsonDocument.Parse(members["policy.json"]).RootElement;
        policy.GetProperty("plan").GetProperty("steps")[0].GetProperty("digest").GetString()!.Length.ShouldBe(64);
        policy.GetProperty("decisions").GetArrayLength().ShouldBe(2);
        var approvals = JsonDocument.Parse(members["approvals.json"]).RootElement;
        approvals[0].GetProperty("votes")[0].GetProperty("by").GetString().ShouldBe("anna");
    }

    [Fact]
    public async Task RunningSession_BundleIsOfItsPresentHead_AndStaysIntactWhenItGoesOn()
    {
        var tenant = fixture.NewTenant();
        await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-gated");
        await worker.TakeAssignment();
        await tenant.Operator.UntilEvent(id, "approval.notified");
        var bundle = await Bundle(tenant.Operator, id);
        (await tenant.Operator.Post($"{Path}/{id}/cancel", new { reason = "r" })).Status.ShouldBe(200);
        var later = await Bundle(tenant.Operator, id);
        foreach (var one in new[] { bundle, later })
        {
            var result = await Verify(tenant, one, AnchorPath);
            result.Findings.ShouldBeEmpty();
            result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        }

        (await Verify(tenant, bundle)).Manifest!.Ended.ShouldBeFalse();
        (await Verify(tenant, later)).Manifest!.Ended.ShouldBeTrue();
    }

    [Fact]
    public async Task CommentsOnTheSession_AreInItsBundle()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var id = await tenant.Start("rb-harmless");
        (await tenant.Approver.Post($"{Path}/{id}/comments", new { text = "größer als gedacht" })).Status.ShouldBe(201);

        var bundle = await Bundle(tenant.Auditor, id);

        (await Verify(tenant, bundle)).Verdict.ShouldBe(EvidenceVerdict.Intact);
        var comment = JsonDocument.Parse(Members(bundle)["session.json"]).RootElement.GetProperty("comments").EnumerateArray().ShouldHaveSingleItem();
        (comment.GetProperty("author").GetString(), comment.GetProperty("text").GetString()).ShouldBe(("anna", "größer als gedacht"));
    }

    [Fact]
    public async Task Read_IsInTheAudit_WithWhoAndWhat()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var id = await tenant.Start("rb-harmless");
        await Bundle(tenant.Auditor, id);
        var audit = await tenant.Auditor.Get("/api/v1/audit");
        audit["items"].EnumerateArray().ShouldContain(i => i.GetProperty("action").GetString() == "evidence.read"
            && i.GetProperty("actor").GetString() == "audrey" && i.GetProperty("object").GetString() == $"session:{id}");
    }

    [Fact]
    public async Task CheckpointInTheBundle_NamesNoOtherSession()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook();
        var id = await tenant.Start("rb-harmless");
        await tenant.Start("rb-harmless", "INC-2");
        var line = JsonDocument.Parse(Members(await Bundle(tenant.Auditor, id))["anchor.json"]).RootElement.GetProperty("line").GetString()!;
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
    public async Task F06_HistoryChangedInTheDatabase_IsFound(string tampering, string what, bool onlyByAnchor)
    {
        var tenant = fixture.NewTenant();
        var id = await RunToEnd(tenant);
        await Bundle(tenant.Auditor, id);
        var before = await tenant.Viewer.Get($"{Path}/{id}/chain");
        (before["intact"].GetBoolean(), before["events"].GetInt64()).ShouldBe(
            (true, (await tenant.Viewer.Get($"{Path}/{id}"))["last_event_seq"].GetInt64())
        );
        await using (var connection = new NpgsqlConnection(fixture.Host.Api.DevFile.Database))
        {
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(tampering.Replace("{0}", $"{id}", StringComparison.Ordinal), connection);
            await command.ExecuteNonQueryAsync();
        }

        (await tenant.Viewer.Get($"{Path}/{id}/chain"))["intact"].GetBoolean().ShouldBe(onlyByAnchor);
        var bundle = await Bundle(tenant.Auditor, id);
        if (onlyByAnchor) (await Verify(tenant, bundle)).Verdict.ShouldBe(EvidenceVerdict.Intact);
        var result = await Verify(tenant, bundle, AnchorPath);
        result.Verdict.ShouldBe(EvidenceVerdict.Tampered);
        result.Findings[0].Description.ShouldContain(what);
    }

    [Fact]
    public async Task Heads_AreAnchoredWithoutBeingAskedFor_AndThoseThatAnEarlierProcessLeft()
    {
        string connection;
        long id;
        await using (var first = await TestHost.Start(new() { ["EVIDENCE:CHECKPOINT"] = "1h" }))
        {
            connection = first.Api.DevFile.Database;
            var tenant = new Tenant(first, "t-anchors");
            await tenant.HarmlessRunbook();
            id = await tenant.Start("rb-harmless");

            Heads(first, id).ShouldBe(0);
            await first.Api.DisposeAsync();

            // Simulate a crash: the second server has the first one's database and an empty anchor file.
            var second = await TestHost.Start(new() { ["EVIDENCE:CHECKPOINT"] = "100ms" }, _ => connection);
            using var written = new FileSystemWatcher(second.Data.AnchorsDirectory) { NotifyFilter = NotifyFilters.Size, EnableRaisingEvents = true };
            var grown = new TaskCompletionSource();
            written.Changed += (_, _) => grown.TrySetResult();
            if (Heads(second, id) == 0) await grown.Task.WaitAsync(TimeSpan.FromSeconds(30));
            Heads(second, id).ShouldBe(1);
            await second.DisposeAsync();
        }
    }

    private static int Heads(TestHost host, long session) =>
        AnchorFile
            .EnumerateFiles(host.Data)
            .SelectMany(File.ReadLines)
            .Select(AnchorLine.Parse)
            .SelectMany(l => l?.Heads ?? [])
            .Count(h => h.Session == new SessionId(session));

    private string AnchorPath => System.IO.Path.Combine(fixture.Host.Data.AnchorsDirectory, "anchor.log");

    private static async Task<long> RunToEnd(Tenant tenant)
    {
        await tenant.Runbook(
            "rb-two",
            "  - name: One\n    command: [\"/bin/echo\", \"x\"]\n    critical: true\n  - name: Two\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n"
        );
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-two");
        await worker.TakeAssignment();
        await tenant.Operator.UntilEvent(id, "approval.notified");
        (await tenant.Approver.Post($"{Path}/{id}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(
            TestWorker.Output(command, 1, "größer\n"),
            TestWorker.Output(command, 2, "oh\n", "stderr"),
            TestWorker.Output(command, 3, "and more\n")
        );
        await worker.Finish(command, lastStreamSeq: 3);
        var second = await worker.Next("session.command");
        await worker.Start(second);
        await worker.Finish(second);
        await tenant.Operator.Until(id, "completed");
        return id;
    }

    private static async Task<byte[]> Bundle(ApiClient client, long id)
    {
        using var answer = await client.Http.GetAsync(new Uri($"{Path}/{id}/evidence", UriKind.Relative));
        ((int)answer.StatusCode).ShouldBe(200, await answer.Content.ReadAsStringAsync());
        answer.Content.Headers.ContentType!.MediaType.ShouldBe("application/zip");
        return await answer.Content.ReadAsByteArrayAsync();
    }

    private static async Task<EvidenceVerificationResult> Verify(Tenant tenant, byte[] bundle, params string[] anchors)
    {
        var keys = await tenant.Viewer.Get("/api/v1/keys");
        keys.Status.ShouldBe(200, keys.Text);
        var published = keys["keys"].EnumerateArray().ShouldHaveSingleItem();
        published.GetProperty("use").GetString().ShouldBe("evidence");
        using var key = EvidencePublicKey.FromPem(published.GetProperty("pem").GetString()!);
        key.KeyId.ShouldBe(published.GetProperty("kid").GetString());
        return EvidenceVerifier.Verify(new MemoryStream(bundle), [key], anchors);
    }

    private static Dictionary<string, byte[]> Members(byte[] bundle)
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

using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Queries;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Evidence;

/// <summary>Tests that an archive that is exported in batches has the same evidence as runs that are exported one at a time.</summary>
[Collection(ApiCollection.Name)]
public sealed class EvidenceBatchExportTests(ApiFixture fixture)
{
    private const string Executions = "/api/v1/executions";

    private IEvidenceReader Reader => fixture.Host.Api.Services.GetRequiredService<IEvidenceReader>();

    [Fact]
    public async Task GetArchive_SmallAndLargeRuns_HasSameBundlesAsSingleDownloads()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var small = await RunWithOutputAsync(
            tenant, worker, ("größer\n", "stdout"), ("oh\n", "stderr"), (new string('é', 9000), "stdout"), ("output limit of 1 MiB reached", "status"));
        var large = await RunWithOutputAsync(tenant, worker, [.. Enumerable.Range(10, 40).Select(n => ($"{n}{new string('x', 30_000)}", "stdout"))]);
        var silent = await RunWithOutputAsync(tenant, worker);
        foreach (var text in new[] { "first", "second" }) await tenant.Approver.PostAsync($"{Executions}/{small}/comments", new { text });
        await InsertLeasesAsync(tenant, small);
        var sized = (await Reader.ListSizedSessionsAsync(new(tenant.Name), new(), default)).Items;
        EvidenceBatchPlanner.CreateBatches(sized).Select(b => b.FitsInMemory).ShouldBe([true, false, true]);
        (await Reader.LoadEvidenceBatchAsync(new(tenant.Name), [sized[0].Session, sized[2].Session], default)).Count.ShouldBe(2);

        using var response = await tenant.Auditor.Http.GetAsync(EvidenceArchiveComparer.ArchiveUri);

        response.Headers.GetValues(ArchiveProgressCounter.RunCountHeader).ShouldBe(["3"]);
        var archive = await response.Content.ReadAsByteArrayAsync();
        var result = await VerifyAsync(tenant, archive);
        result.Verdict.ShouldBe(EvidenceVerdict.Intact, string.Join('\n', result.Findings));
        result.Archive!.Runs.Select(r => r.SessionId).ShouldBe([silent, large, small]);
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=evidence.read"))["items"].EnumerateArray()
            .Select(e => e.GetProperty("object").GetString()).ShouldBe([$"session:{small}", $"session:{large}", $"session:{silent}"]);
        foreach (var id in new[] { small, large, silent }) await EvidenceArchiveComparer.AssertSameBundleAsync(tenant, archive, id);
    }

    [Theory]
    [InlineData("UPDATE execution_events SET actor = 'mallory' WHERE event_id = 2 AND", "event 2 was modified")]
    [InlineData("DELETE FROM execution_events WHERE event_id = 3 AND", "event 3 is missing")]
    [InlineData("UPDATE execution_events SET payload = replace(payload::text, 'failed', 'ok')::json WHERE chunk_type = 'stdout' AND", "was modified")]
    [InlineData("UPDATE execution_sessions SET head_hash = sha256('x') WHERE", "latest recorded hash does not match")]
    public async Task GetArchive_RunAlteredInDatabase_ReportsBrokenChain(string tampering, string reason)
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await RunWithOutputAsync(tenant, worker, ("backup failed\n", "stdout"));
        await fixture.Host.ExecuteSqlAsync($"{tampering} session_id = {id}");

        var archive = await tenant.Auditor.Http.GetByteArrayAsync(EvidenceArchiveComparer.ArchiveUri);

        Encoding.UTF8.GetString(EvidenceArchiveComparer.ReadMembers(archive).Single(m => m.Name == "runs.csv").Content).ShouldContain(reason);
        (await VerifyAsync(tenant, archive)).Verdict.ShouldBe(EvidenceVerdict.Tampered);
        await EvidenceArchiveComparer.AssertSameBundleAsync(tenant, archive, id);
    }

    [Fact]
    public async Task LoadBatch_OtherTenantOrRunChangedSinceListing_OmitsRun()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        await tenant.Operator.PostAsync($"{Executions}/{id}/cancel", new { reason = "r" });
        var listed = (await Reader.ListSizedSessionsAsync(new(tenant.Name), new(), default)).Items.ShouldHaveSingleItem().Session;

        (await Reader.LoadEvidenceBatchAsync(listed.TenantId, [listed], default)).ShouldHaveSingleItem();
        (await Reader.LoadEvidenceBatchAsync(new(fixture.CreateTenant().Name), [listed], default)).ShouldBeEmpty();
        (await Reader.LoadEvidenceBatchAsync(listed.TenantId, [listed with { LastEventSeq = listed.LastEventSeq - 1 }], default)).ShouldBeEmpty();
    }

    [Fact]
    public async Task StreamPlan_LargerThanOneChunk_ReturnsExactText()
    {
        var tenant = fixture.CreateTenant();
        // The first chunk ends in the middle of a two-byte character.
        await fixture.Host.ExecuteSqlAsync(
            $"INSERT INTO session_plans (tenant_id, plan_digest, plan) VALUES ('{tenant.Name}', 'd', to_json(repeat(chr(233), 2200000)))");

        var chunks = await Reader.StreamPlanAsync(new(tenant.Name), "d", default).Select(c => c.ToArray()).ToListAsync();

        chunks.Count.ShouldBe(2);
        Encoding.UTF8.GetString([.. chunks[0], .. chunks[1]]).ShouldBe($"\"{new string('é', 2_200_000)}\"");
    }

    [Fact]
    public void CreateBatches_MixedSizes_LimitsEachBatch()
    {
        const long Max = EvidenceBatchPlanner.MaxRunBytes;
        long?[] sizes = [Max, Max, Max, Max, 1, null, Max + 1, 1, 1];

        // The planner reads only the sizes.
        var batches = EvidenceBatchPlanner.CreateBatches(sizes.Select(bytes => new SizedSession(null!, bytes)));

        batches.Select(b => (b.Sessions.Count, b.FitsInMemory)).ShouldBe([(4, true), (1, true), (1, false), (1, false), (2, true)]);
    }

    private static async Task<long> RunWithOutputAsync(TestTenant tenant, TestWorker worker, params (string Text, string Stream)[] chunks)
    {
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Operator.WaitForEventAsync(id, "approval.notified");
        (await tenant.Approver.PostAsync($"{Executions}/{id}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        foreach (var (n, chunk) in chunks.Index())
            await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, n + 1, chunk.Text, chunk.Stream));
        await worker.SendStepResultAsync(command, lastStreamSeq: chunks.Length);
        await tenant.Operator.WaitForStateAsync(id, "completed");
        return id;
    }

    private Task InsertLeasesAsync(TestTenant tenant, long id) => fixture.Host.ExecuteSqlAsync($"""
        INSERT INTO credential_leases (lease_id, tenant_id, credential_id, credential_version, source, session_id, step_number, attempt, is_rollback,
            assignment_id, worker_id, state, ttl_s, granted_at, expires_at, ended_at)
        SELECT 'lease-{id}-' || n, '{tenant.Name}', 'cred-db', 1, 'local', {id}, 1, 1, false, 'a', 'w', 'revoked', 60,
            now() - n / 2 * interval '1 second', now(), now() FROM generate_series(1, 3) n
        """);

    private async Task<EvidenceVerificationResult> VerifyAsync(TestTenant tenant, byte[] archive)
    {
        using var key = EvidencePublicKey.FromPem((await tenant.Viewer.GetAsync("/api/v1/keys"))["keys"][0].GetProperty("pem").GetString()!);
        using var file = new MemoryStream(archive);
        return EvidenceVerifier.Verify(file, [key], [.. AnchorFile.EnumerateFiles(fixture.Host.Data)]);
    }
}

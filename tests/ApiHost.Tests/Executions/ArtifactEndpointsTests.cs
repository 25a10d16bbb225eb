using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>
/// Tests step artifacts: only the step's worker can upload them, and users who can read the session's output can download them.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class ArtifactEndpointsTests(ApiFixture fixture)
{
    private const string ArtifactName = "reports/<b>dump</b>.html";

    [Fact]
    public async Task Artifact_Uploaded_IsListedAndDownloadableWholeOrByRange()
    {
        await using var context = await ArtifactTestSession.StartAsync(fixture.CreateTenant());
        var content = RandomNumberGenerator.GetBytes(KeptFile.ChunkBytes + 1000);
        var digest = await context.UploadArtifactAsync(content);
        await context.CompleteWithArtifactAsync(new JsonObject { ["name"] = ArtifactName, ["size"] = content.Length, ["sha256"] = digest });
        var tenant = context.Tenant;

        var file = (await tenant.Viewer.GetAsync($"{context.SessionPath}/files"))["items"].EnumerateArray().ShouldHaveSingleItem();
        (file.GetProperty("name").GetString(), file.GetProperty("size").GetInt64(), file.GetProperty("sha256").GetString())
            .ShouldBe((ArtifactName, content.Length, digest));
        var events = await tenant.Viewer.GetAsync($"{context.SessionPath}/events?limit=1000");
        events["events"].EnumerateArray().Single(e => e.GetProperty("event").GetString() == "execution.step.completed")
            .GetProperty("payload").GetProperty("kept_files")[0].GetProperty("sha256").GetString().ShouldBe(digest);

        using var whole = await DownloadRangeAsync(tenant.Viewer, $"{context.SessionPath}/files/{digest}", null);
        whole.StatusCode.ShouldBe(HttpStatusCode.OK);
        (await whole.Content.ReadAsByteArrayAsync()).ShouldBe(content);
        whole.Content.Headers.ContentType!.MediaType.ShouldBe("application/octet-stream");
        whole.Headers.GetValues("X-Content-Type-Options").ShouldBe(["nosniff"]);
        whole.Content.Headers.ContentDisposition!.DispositionType.ShouldBe("attachment");
        whole.Content.Headers.ContentDisposition.ToString().ShouldNotContain("reports");

        using var rest = await DownloadRangeAsync(tenant.Viewer, $"{context.SessionPath}/files/{digest}", new(KeptFile.ChunkBytes - 10, null));
        rest.StatusCode.ShouldBe(HttpStatusCode.PartialContent);
        (await rest.Content.ReadAsByteArrayAsync()).ShouldBe(content[(KeptFile.ChunkBytes - 10)..]);
        using var last = await DownloadRangeAsync(tenant.Viewer, $"{context.SessionPath}/files/{digest}", new(null, 5));
        (await last.Content.ReadAsByteArrayAsync()).ShouldBe(content[^5..]);
        using var pastEnd = await DownloadRangeAsync(tenant.Viewer, $"{context.SessionPath}/files/{digest}", new(content.Length, null));
        pastEnd.StatusCode.ShouldBe(HttpStatusCode.RequestedRangeNotSatisfiable);

        (await tenant.Viewer.GetAsync($"{context.SessionPath}/files/{new string('0', 64)}")).ShouldBeProblem(404, "no_such_file");
        (await fixture.CreateTenant().Viewer.GetAsync($"{context.SessionPath}/files/{digest}")).ShouldBeProblem(404, "not_found");
        var audit = (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"].EnumerateArray();
        audit.First(a => a.GetProperty("action").GetString() == "file.read").GetProperty("detail").GetString()!.ShouldContain(digest);
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(0, long.MaxValue)]
    public async Task Download_WithRange_ReturnsTheBytesAndIsAudited(int from, long? to)
    {
        await using var run = await ArtifactTestSession.StartAsync(fixture.CreateTenant());
        var content = RandomNumberGenerator.GetBytes(100);
        var digest = await run.UploadArtifactAsync(content);
        await run.CompleteWithArtifactAsync(new JsonObject { ["name"] = ArtifactName, ["size"] = content.Length, ["sha256"] = digest });

        using var response = await DownloadRangeAsync(run.Tenant.Viewer, $"{run.SessionPath}/files/{digest}", new(from, to));

        (await response.Content.ReadAsByteArrayAsync()).ShouldBe(content[from..]);
        var audit = (await run.Tenant.Auditor.GetAsync("/api/v1/audit"))["items"].EnumerateArray();
        audit.Count(a => a.GetProperty("action").GetString() == "file.read").ShouldBe(1);
    }

    [Fact]
    public async Task StepResult_SuccessWithoutDeclaredArtifact_FailsStep()
    {
        await using var context = await ArtifactTestSession.StartAsync(fixture.CreateTenant(), "dump.gz");

        await context.Worker.SendFramesAsync(TestWorker.CreateResultFrame(context.Command));

        var session = await context.Tenant.Viewer.WaitForStateAsync(context.SessionId, "paused", "failed");
        session.GetProperty("steps")[0].GetProperty("reason").GetString().ShouldBe("expectation_failed");
    }

    [Fact]
    public async Task UploadArtifact_WrongWorkerChunkOrDigest_IsRejected()
    {
        await using var context = await ArtifactTestSession.StartAsync(fixture.CreateTenant());
        await using var other = await TestWorker.ConnectAsync(fixture.Host, "w-other-" + context.Tenant.Name, context.Tenant.Name);
        var digest = new string('a', 64);
        var quota = await context.Worker.Http.GetAsync(context.GetUploadPath(context.Worker));
        (quota["bytes"].GetInt64(), quota["limit"].GetString()).ShouldBe((1L << 30, "CAVRA_KEPT_FILES__FILE"));

        (await other.Http.GetAsync(context.GetUploadPath(other))).ShouldBeProblem(404, "not_found");
        (await UploadChunkAsync(other, 3, 0, [])).ShouldBeProblem(404, "not_found");
        (await UploadChunkAsync(context.Worker, 3, 0, [1])).ShouldBeProblem(404, "not_found");
        (await UploadChunkAsync(context.Worker, 2L << 30, 0, [])).ShouldBeProblem(507, "files_full");
        (await UploadChunkAsync(context.Worker, 3, 0, [])).Status.ShouldBe(200);
        (await UploadChunkAsync(context.Worker, 3, 0, new byte[KeptFile.ChunkBytes + 1])).ShouldBeProblem(413, "file_too_large");
        (await UploadChunkAsync(context.Worker, 3, 0, [1, 2, 3]))["stored"].GetInt64().ShouldBe(3);
        (await UploadChunkAsync(context.Worker, 3, 3, [])).ShouldBeProblem(409, "digest_mismatch");
        (await context.Worker.Http.SendAsync(HttpMethod.Put, context.GetUploadPath(context.Worker) + "/xyz?size=1", ArtifactTestSession.CreateBinaryContent([]))).ShouldHaveFieldError("sha256");

        Task<TestApiResponse> UploadChunkAsync(TestWorker worker, long size, long offset, byte[] chunk) =>
            worker.Http.SendAsync(HttpMethod.Put, $"{context.GetUploadPath(worker)}/{digest}?size={size}&offset={offset}", ArtifactTestSession.CreateBinaryContent(chunk));
    }

    private static async Task<HttpResponseMessage> DownloadRangeAsync(TestApiClient client, string path, RangeItemHeaderValue? range)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(path, UriKind.Relative));
        if (range is not null) request.Headers.Range = new RangeHeaderValue(range.From, range.To);
        return await client.Http.SendAsync(request);
    }
}

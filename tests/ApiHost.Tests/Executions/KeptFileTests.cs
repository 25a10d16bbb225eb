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
public sealed class KeptFileTests(ApiFixture fixture)
{
    private const string Name = "reports/<b>dump</b>.html";

    [Fact]
    public async Task FileOfAStep_IsInItsEventWithItsDigest_AndDownloadedAsItIs_InPartsToo()
    {
        await using var given = await KeptFileRun.Make(fixture.NewTenant());
        var content = RandomNumberGenerator.GetBytes(KeptFile.ChunkBytes + 1000);
        var digest = await given.Keep(content);
        await given.Finish(new JsonObject { ["name"] = Name, ["size"] = content.Length, ["sha256"] = digest });
        var tenant = given.Tenant;

        var file = (await tenant.Viewer.Get($"{given.Path}/files"))["items"].EnumerateArray().ShouldHaveSingleItem();
        (file.GetProperty("name").GetString(), file.GetProperty("size").GetInt64(), file.GetProperty("sha256").GetString())
            .ShouldBe((Name, content.Length, digest));
        var events = await tenant.Viewer.Get($"{given.Path}/events?limit=1000");
        events["events"].EnumerateArray().Single(e => e.GetProperty("event").GetString() == "execution.step.completed")
            .GetProperty("payload").GetProperty("kept_files")[0].GetProperty("sha256").GetString().ShouldBe(digest);

        using var whole = await Download(tenant.Viewer, $"{given.Path}/files/{digest}", null);
        whole.StatusCode.ShouldBe(HttpStatusCode.OK);
        (await whole.Content.ReadAsByteArrayAsync()).ShouldBe(content);
        whole.Content.Headers.ContentType!.MediaType.ShouldBe("application/octet-stream");
        whole.Headers.GetValues("X-Content-Type-Options").ShouldBe(["nosniff"]);
        whole.Content.Headers.ContentDisposition!.DispositionType.ShouldBe("attachment");
        whole.Content.Headers.ContentDisposition.ToString().ShouldNotContain("reports");

        using var rest = await Download(tenant.Viewer, $"{given.Path}/files/{digest}", new(KeptFile.ChunkBytes - 10, null));
        rest.StatusCode.ShouldBe(HttpStatusCode.PartialContent);
        (await rest.Content.ReadAsByteArrayAsync()).ShouldBe(content[(KeptFile.ChunkBytes - 10)..]);
        using var last = await Download(tenant.Viewer, $"{given.Path}/files/{digest}", new(null, 5));
        (await last.Content.ReadAsByteArrayAsync()).ShouldBe(content[^5..]);
        using var behind = await Download(tenant.Viewer, $"{given.Path}/files/{digest}", new(content.Length, null));
        behind.StatusCode.ShouldBe(HttpStatusCode.RequestedRangeNotSatisfiable);

        (await tenant.Viewer.Get($"{given.Path}/files/{new string('0', 64)}")).ShouldBeProblem(404, "no_such_file");
        (await fixture.NewTenant().Viewer.Get($"{given.Path}/files/{digest}")).ShouldBeProblem(404, "not_found");
        var audit = (await tenant.Auditor.Get("/api/v1/audit"))["items"].EnumerateArray();
        audit.First(a => a.GetProperty("action").GetString() == "file.read").GetProperty("detail").GetString()!.ShouldContain(digest);
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(0, long.MaxValue)]
    public async Task Download_WithRange_ReturnsTheBytesAndIsAudited(int from, long? to)
    {
        await using var run = await KeptFileRun.Make(fixture.NewTenant());
        var content = RandomNumberGenerator.GetBytes(100);
        var digest = await run.Keep(content);
        await run.Finish(new JsonObject { ["name"] = Name, ["size"] = content.Length, ["sha256"] = digest });

        using var response = await Download(run.Tenant.Viewer, $"{run.Path}/files/{digest}", new(from, to));

        (await response.Content.ReadAsByteArrayAsync()).ShouldBe(content[from..]);
        var audit = (await run.Tenant.Auditor.Get("/api/v1/audit"))["items"].EnumerateArray();
        audit.Count(a => a.GetProperty("action").GetString() == "file.read").ShouldBe(1);
    }

    [Fact]
    public async Task StepThatNamesAFile_WithoutWhichItsWorkerReportsSuccess_HasFailed()
    {
        await using var given = await KeptFileRun.Make(fixture.NewTenant(), "dump.gz");

        await given.Worker.Send(TestWorker.Result(given.Command));

        var session = await given.Tenant.Viewer.Until(given.Session, "paused", "failed");
        session.GetProperty("steps")[0].GetProperty("reason").GetString().ShouldBe("expectation_failed");
    }

    [Fact]
    public async Task OtherWorkersWrongPiecesAndWrongDigests_AreRefused()
    {
        await using var given = await KeptFileRun.Make(fixture.NewTenant());
        await using var other = await TestWorker.Connect(fixture.Host, "w-other-" + given.Tenant.Name, given.Tenant.Name);
        var digest = new string('a', 64);
        var room = await given.Worker.Http.Get(given.Files(given.Worker));
        (room["bytes"].GetInt64(), room["limit"].GetString()).ShouldBe((1L << 30, "CAVRA_KEPT_FILES__FILE"));

        (await other.Http.Get(given.Files(other))).ShouldBeProblem(404, "not_found");
        (await Send(other, 3, 0, [])).ShouldBeProblem(404, "not_found");
        (await Send(given.Worker, 3, 0, [1])).ShouldBeProblem(404, "not_found");
        (await Send(given.Worker, 2L << 30, 0, [])).ShouldBeProblem(507, "files_full");
        (await Send(given.Worker, 3, 0, [])).Status.ShouldBe(200);
        (await Send(given.Worker, 3, 0, new byte[KeptFile.ChunkBytes + 1])).ShouldBeProblem(413, "file_too_large");
        (await Send(given.Worker, 3, 0, [1, 2, 3]))["stored"].GetInt64().ShouldBe(3);
        (await Send(given.Worker, 3, 3, [])).ShouldBeProblem(409, "digest_mismatch");
        (await given.Worker.Http.Send(HttpMethod.Put, given.Files(given.Worker) + "/xyz?size=1", KeptFileRun.Body([]))).ShouldName("sha256");

        Task<ApiAnswer> Send(TestWorker worker, long size, long offset, byte[] piece) =>
            worker.Http.Send(HttpMethod.Put, $"{given.Files(worker)}/{digest}?size={size}&offset={offset}", KeptFileRun.Body(piece));
    }

    private static async Task<HttpResponseMessage> Download(ApiClient client, string path, RangeItemHeaderValue? range)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(path, UriKind.Relative));
        if (range is not null) request.Headers.Range = new RangeHeaderValue(range.From, range.To);
        return await client.Http.SendAsync(request);
    }
}

using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>A session with one step that is running on a worker and uploads artifacts.</summary>
internal sealed class ArtifactTestSession : IAsyncDisposable
{
    public required TestTenant Tenant { get; init; }

    public required TestWorker Worker { get; init; }

    public required long SessionId { get; init; }

    public required JsonObject Command { get; init; }

    public string SessionPath => $"/api/v1/executions/{SessionId}";

    public string GetUploadPath(TestWorker worker) => $"/api/v1/agent/{worker.Id}/sessions/{SessionId}/kept-files";

    public static ByteArrayContent CreateBinaryContent(byte[] bytes) => new(bytes) { Headers = { ContentType = new("application/octet-stream") } };

    public static async Task<ArtifactTestSession> StartAsync(TestTenant tenant, string keepPattern = "reports/*")
    {
        await tenant.SaveRunbookAsync("rb-kept", $"  - {{name: Dump, command: [/bin/true], confidence_score: 0.99, keep: ['{keepPattern}']}}\n");
        var worker = await tenant.ConnectWorkerAsync();
        var session = await tenant.StartSessionAsync("rb-kept");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        return new ArtifactTestSession { Tenant = tenant, Worker = worker, SessionId = session, Command = command };
    }

    public async Task<string> UploadArtifactAsync(byte[] content)
    {
        var digest = Convert.ToHexStringLower(SHA256.HashData(content));
        var (stored, chunk) = (0L, Array.Empty<byte>());
        while (true)
        {
            var response = await Worker.Http.SendAsync(HttpMethod.Put, $"{GetUploadPath(Worker)}/{digest}?size={content.Length}&offset={stored}", CreateBinaryContent(chunk));
            response.Status.ShouldBe(200, response.Text);
            if (response["whole"].GetBoolean()) return digest;
            stored = response["stored"].GetInt64();
            chunk = [.. content.Skip((int)stored).Take(KeptFile.ChunkBytes)];
        }
    }

    public async Task CompleteWithArtifactAsync(JsonObject file)
    {
        var result = TestWorker.CreateResultFrame(Command);
        result["kept_files"] = new JsonArray(file);
        await Worker.SendFramesAsync(result);
        await Tenant.Viewer.WaitForStateAsync(SessionId, "completed");
    }

    public ValueTask DisposeAsync() => Worker.DisposeAsync();
}

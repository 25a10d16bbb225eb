using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>A session with one step that is running on a worker and uploads artifacts.</summary>
internal sealed class KeptFileRun : IAsyncDisposable
{
    public required Tenant Tenant { get; init; }

    public required TestWorker Worker { get; init; }

    public required long Session { get; init; }

    public required JsonObject Command { get; init; }

    public string Path => $"/api/v1/executions/{Session}";

    public string Files(TestWorker worker) => $"/api/v1/agent/{worker.Id}/sessions/{Session}/kept-files";

    public static ByteArrayContent Body(byte[] bytes) => new(bytes) { Headers = { ContentType = new("application/octet-stream") } };

    public static async Task<KeptFileRun> Make(Tenant tenant, string keep = "reports/*")
    {
        await tenant.Runbook("rb-kept", $"  - {{name: Dump, command: [/bin/true], confidence_score: 0.99, keep: ['{keep}']}}\n");
        var worker = await tenant.Worker();
        var session = await tenant.Start("rb-kept");
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        return new KeptFileRun { Tenant = tenant, Worker = worker, Session = session, Command = command };
    }

    public async Task<string> Keep(byte[] content)
    {
        var digest = Convert.ToHexStringLower(SHA256.HashData(content));
        var (stored, piece) = (0L, Array.Empty<byte>());
        while (true)
        {
            var answer = await Worker.Http.Send(HttpMethod.Put, $"{Files(Worker)}/{digest}?size={content.Length}&offset={stored}", Body(piece));
            answer.Status.ShouldBe(200, answer.Text);
            if (answer["whole"].GetBoolean()) return digest;
            stored = answer["stored"].GetInt64();
            piece = [.. content.Skip((int)stored).Take(KeptFile.ChunkBytes)];
        }
    }

    public async Task Finish(JsonObject file)
    {
        var result = TestWorker.Result(Command);
        result["kept_files"] = new JsonArray(file);
        await Worker.Send(result);
        await Tenant.Viewer.Until(Session, "completed");
    }

    public ValueTask DisposeAsync() => Worker.DisposeAsync();
}

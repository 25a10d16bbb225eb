using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// A fake worker that uses HTTP long polling and runs no steps. It connects over real TLS with a certificate from the server's CA.
/// </summary>
internal sealed class PollingWorker : IDisposable
{
    private readonly Queue<JsonObject> _received = new();

    private PollingWorker(string id, HttpClient http) => (Id, Http) = (id, new ApiClient(http));

    public string Id { get; }

    public ApiClient Http { get; }

    public string Channel { get; private set; } = "";

    public long Since { get; private set; }

    public static async Task<PollingWorker> Connect(TestHost host, string id, string tenant)
    {
        var worker = new PollingWorker(id, TestWorker.Client(host, id, tenant));
        var registered = await worker.Http.Post("/api/v1/agent/register", TestWorker.Registration());
        registered.Status.ShouldBe(200, registered.Text);
        await worker.Open();
        return worker;
    }

    /// <summary>Opens a channel, replacing the previous one.</summary>
    public async Task Open(params JsonObject[] frames)
    {
        (Channel, Since) = ("", 0);
        Take(await Poll("", frames));
    }

    /// <summary>Sends one poll request on the channel and returns the raw response.</summary>
    public Task<ApiAnswer> Ask(long since, int wait, params JsonObject[] frames) => Poll($"?channel={Channel}&since={since}&wait={wait}", frames);

    /// <summary>Sends frames and queues the frames received in the response.</summary>
    public async Task Send(params JsonObject[] frames) => Take(await Ask(Since, 0, frames));

    /// <summary>Returns the next frame of the given type, discarding other frames.</summary>
    public async Task<JsonObject> Next(string type)
    {
        for (var round = 0; round < 40; round++)
        {
            while (_received.TryDequeue(out var frame))
                if (frame["type"]!.GetValue<string>() == type) return frame;
            Take(await Ask(Since, 5));
        }

        throw new TimeoutException($"no {type} came");
    }

    public void Dispose() => Http.Http.Dispose();

    private Task<ApiAnswer> Poll(string query, JsonObject[] frames) =>
        Http.PostRaw($"/api/v1/agent/{Id}/frames{query}", $"[{string.Join(',', frames.Select(f => f.ToJsonString()))}]");

    private void Take(ApiAnswer answer)
    {
        answer.Status.ShouldBe(200, answer.Text);
        (Channel, Since) = (answer["channel"].GetString()!, answer["next"].GetInt64());
        foreach (var frame in answer["frames"].EnumerateArray()) _received.Enqueue(JsonSerializer.Deserialize<JsonObject>(frame)!);
    }
}

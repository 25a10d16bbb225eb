using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// A fake worker that uses HTTP long polling and runs no steps. It connects over real TLS with a certificate from the server's CA.
/// </summary>
internal sealed class PollingWorker : IDisposable
{
    private readonly Queue<JsonObject> _received = new();

    private PollingWorker(string id, HttpClient http) => (Id, Http) = (id, new TestApiClient(http));

    public string Id { get; }

    public TestApiClient Http { get; }

    public string Channel { get; private set; } = "";

    public long Since { get; private set; }

    public static async Task<PollingWorker> ConnectAsync(TestApiServer host, string id, string tenant)
    {
        var worker = new PollingWorker(id, TestWorker.CreateHttpClient(host, id, tenant));
        var registered = await worker.Http.PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration());
        registered.Status.ShouldBe(200, registered.Text);
        await worker.OpenChannelAsync();
        return worker;
    }

    /// <summary>Opens a channel, replacing the previous one.</summary>
    public async Task OpenChannelAsync(params JsonObject[] frames)
    {
        (Channel, Since) = ("", 0);
        ApplyResponse(await PostFramesAsync("", frames));
    }

    /// <summary>Sends one poll request on the channel and returns the raw response.</summary>
    public Task<TestApiResponse> PollChannelAsync(long since, int wait, params JsonObject[] frames) => PostFramesAsync($"?channel={Channel}&since={since}&wait={wait}", frames);

    /// <summary>Sends frames and queues the frames received in the response.</summary>
    public async Task SendFramesAsync(params JsonObject[] frames) => ApplyResponse(await PollChannelAsync(Since, 0, frames));

    /// <summary>Returns the next frame of the given type, discarding other frames.</summary>
    public async Task<JsonObject> ReceiveFrameAsync(string type)
    {
        for (var round = 0; round < 40; round++)
        {
            while (_received.TryDequeue(out var frame))
                if (frame["type"]!.GetValue<string>() == type) return frame;
            ApplyResponse(await PollChannelAsync(Since, 5));
        }

        throw new TimeoutException($"no {type} came");
    }

    public void Dispose() => Http.Http.Dispose();

    private Task<TestApiResponse> PostFramesAsync(string query, JsonObject[] frames) =>
        Http.PostRawAsync($"/api/v1/agent/{Id}/frames{query}", $"[{string.Join(',', frames.Select(f => f.ToJsonString()))}]");

    private void ApplyResponse(TestApiResponse response)
    {
        response.Status.ShouldBe(200, response.Text);
        (Channel, Since) = (response["channel"].GetString()!, response["next"].GetInt64());
        foreach (var frame in response["frames"].EnumerateArray()) _received.Enqueue(JsonSerializer.Deserialize<JsonObject>(frame)!);
    }
}

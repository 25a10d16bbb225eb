using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Changes;

/// <summary>A client of <c>GET /api/v1/events</c>.</summary>
internal sealed class ChangeStreamTestClient : IDisposable
{
    private readonly HttpResponseMessage _response;
    private readonly StreamReader _reader;

    private ChangeStreamTestClient(HttpResponseMessage response, Stream body) => (_response, _reader) = (response, new(body));

    public string LastEventId { get; private set; } = "";

    public static async Task<ChangeStreamTestClient> ConnectAsync(TestApiClient client, string? lastEventId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/events");
        if (lastEventId is not null) request.Headers.Add("Last-Event-ID", lastEventId);
        var response = await client.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        ((int)response.StatusCode).ShouldBe(200);
        response.Content.Headers.ContentType!.MediaType.ShouldBe("text/event-stream");
        return new(response, await response.Content.ReadAsStreamAsync());
    }

    /// <summary>
    /// Reads the next event: its changes and whether the client must reload everything. Returns null if the server closed the stream.
    /// </summary>
    public async Task<(bool Reset, List<string> Changes)?> ReadNextEventAsync()
    {
        while (await _reader.ReadLineAsync().WaitAsync(TestApiServer.WaitTimeout) is { } line)
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal)) LastEventId = line[4..];
            if (!line.StartsWith("data: ", StringComparison.Ordinal)) continue;
            var data = JsonDocument.Parse(line[6..]).RootElement;
            return (data.GetProperty("reset").GetBoolean(), [.. data.GetProperty("changes").EnumerateArray().Select(FormatChange)]);
        }

        return null;
    }

    /// <summary>Reads until the given change arrives and returns all changes read.</summary>
    public Task<List<string>> ReadUntilChangeAsync(string change) => ReadUntilAllChangesAsync([change]);

    /// <summary>Reads until all of the changes have arrived, in any order, and returns everything that it read.</summary>
    public async Task<List<string>> ReadUntilAllChangesAsync(string[] changes)
    {
        var received = new List<string>();
        while (changes.Except(received).FirstOrDefault() is { } change)
        {
            if (await ReadNextEventAsync() is not { } next) throw new InvalidOperationException($"closed before {change}; told: {string.Join(", ", received)}");
            received.AddRange(next.Changes);
        }

        return received;
    }

    public void Dispose()
    {
        _reader.Dispose();
        _response.Dispose();
    }

    private static string FormatChange(JsonElement change) =>
        change.GetProperty("type").GetString() + (change.TryGetProperty("id", out var id) ? " " + id.GetString() : "");
}

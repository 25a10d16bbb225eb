using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Changes;

/// <summary>A client of <c>GET /api/v1/events</c>.</summary>
internal sealed class ChangeWatcher : IDisposable
{
    private readonly HttpResponseMessage _answer;
    private readonly StreamReader _lines;

    private ChangeWatcher(HttpResponseMessage answer, Stream body) => (_answer, _lines) = (answer, new(body));

    public string LastId { get; private set; } = "";

    public static async Task<ChangeWatcher> Open(ApiClient client, string? after = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/events");
        if (after is not null) request.Headers.Add("Last-Event-ID", after);
        var answer = await client.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        ((int)answer.StatusCode).ShouldBe(200);
        answer.Content.Headers.ContentType!.MediaType.ShouldBe("text/event-stream");
        return new(answer, await answer.Content.ReadAsStreamAsync());
    }

    /// <summary>
    /// Reads the next event: its changes and whether the client must reload everything. Returns null if the server closed the stream.
    /// </summary>
    public async Task<(bool Reset, List<string> Changes)?> Next()
    {
        while (await _lines.ReadLineAsync().WaitAsync(TestHost.Patience) is { } line)
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal)) LastId = line[4..];
            if (!line.StartsWith("data: ", StringComparison.Ordinal)) continue;
            var data = JsonDocument.Parse(line[6..]).RootElement;
            return (data.GetProperty("reset").GetBoolean(), [.. data.GetProperty("changes").EnumerateArray().Select(Named)]);
        }

        return null;
    }

    /// <summary>Reads until the given change arrives and returns all changes read.</summary>
    public Task<List<string>> Until(string change) => UntilAll([change]);

    /// <summary>Reads until all of the changes have arrived, in any order, and returns everything that it read.</summary>
    public async Task<List<string>> UntilAll(string[] changes)
    {
        var all = new List<string>();
        while (changes.Except(all).FirstOrDefault() is { } change)
        {
            if (await Next() is not { } next) throw new InvalidOperationException($"closed before {change}; told: {string.Join(", ", all)}");
            all.AddRange(next.Changes);
        }

        return all;
    }

    public void Dispose()
    {
        _lines.Dispose();
        _answer.Dispose();
    }

    private static string Named(JsonElement change) =>
        change.GetProperty("type").GetString() + (change.TryGetProperty("id", out var id) ? " " + id.GetString() : "");
}

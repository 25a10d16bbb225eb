using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Subscribes to one server's change stream, as an open console page does.</summary>
internal sealed class ChangeStreamSubscriber : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private readonly HttpClient _client;
    private readonly Task<StreamReader> _lines;

    public ChangeStreamSubscriber(RunningCluster cluster, Uri server)
    {
        _client = new() { BaseAddress = server };
        _client.DefaultRequestHeaders.Authorization = new("Bearer", cluster.Tokens["viewer"]);
        _lines = OpenStreamAsync();
    }

    /// <summary>Reads the stream until it reports a change to the given session.</summary>
    public async Task WaitForSessionChangeAsync(long session)
    {
        using var timeout = new CancellationTokenSource(WaitTimeout);
        var lines = await _lines;
        while (await lines.ReadLineAsync(timeout.Token) is { } line)
        {
            if (line.StartsWith("data: ", StringComparison.Ordinal) && line.Contains($"\"{session}\"", StringComparison.Ordinal)) return;
        }

        throw new ShouldAssertException($"the stream ended before it told of run {session}");
    }

    public void Dispose() => _client.Dispose();

    private async Task<StreamReader> OpenStreamAsync() => new(await _client.GetStreamAsync(new Uri("/api/v1/events", UriKind.Relative)));
}

using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Subscribes to one server's change stream, as an open console page does.</summary>
internal sealed class OpenPage : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);
    private readonly HttpClient _client;
    private readonly Task<StreamReader> _lines;

    public OpenPage(RunningCluster cluster, Uri host)
    {
        _client = new() { BaseAddress = host };
        _client.DefaultRequestHeaders.Authorization = new("Bearer", cluster.Tokens["viewer"]);
        _lines = Open();
    }

    /// <summary>Reads the stream until it reports a change to the given session.</summary>
    public async Task HearsOf(long run)
    {
        using var bound = new CancellationTokenSource(Bound);
        var lines = await _lines;
        while (await lines.ReadLineAsync(bound.Token) is { } line)
        {
            if (line.StartsWith("data: ", StringComparison.Ordinal) && line.Contains($"\"{run}\"", StringComparison.Ordinal)) return;
        }

        throw new ShouldAssertException($"the stream ended before it told of run {run}");
    }

    public void Dispose() => _client.Dispose();

    private async Task<StreamReader> Open() => new(await _client.GetStreamAsync(new Uri("/api/v1/events", UriKind.Relative)));
}

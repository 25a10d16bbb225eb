using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Splits a response that has a new run and its events. The caller gets the run as an ordinary response, with the usual retries, and the
/// events stay here until the run is watched or the next one starts.
/// </summary>
internal sealed class StartedRunHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    // The server ends the response sooner, so a longer silence means that the connection is dead.
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(15);
    private StartedRun? _latest;

    /// <summary>Returns a header of the response that started the run, or null.</summary>
    internal string? FindHeader(long runId, string name) =>
        FindRun(runId) is { } run && run.Headers.TryGetValues(name, out var values) ? values.First() : null;

    /// <summary>Returns the events that follow the run in its response, if any. They can stop before the run ends.</summary>
    internal async IAsyncEnumerable<SessionEvent> ReadEventsAsync(long runId, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (FindRun(runId) is not { } run || Interlocked.CompareExchange(ref _latest, null, run) != run) yield break;
        using var lines = run.Lines;
        while (await ReadEventAsync(lines, cancellationToken) is { } item) yield return item;
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await base.SendAsync(request, cancellationToken);
        if (request.Method != HttpMethod.Post || response.Content.Headers.ContentType?.MediaType != CommandStreamNames.MediaType) return response;
        var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken), Encoding.UTF8, false, bufferSize: 16 << 10);
        try
        {
            var run = await lines.ReadLineAsync(cancellationToken) ?? "";
            Interlocked.Exchange(ref _latest, new(SessionView.Parse(run).SessionId, response.Headers, lines))?.Lines.Dispose();
            response.Content = new StringContent(run);
            return response;
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            lines.Dispose();
            throw new HttpRequestException(HttpRequestError.ResponseEnded, "The response is incomplete.", e);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) _latest?.Lines.Dispose();
        base.Dispose(disposing);
    }

    private static async Task<SessionEvent?> ReadEventAsync(StreamReader lines, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(SilenceTimeout);
        try
        {
            return await lines.ReadLineAsync(timeout.Token) is { } line ? SessionEvent.Parse(line) : null;
        }
        catch (Exception e) when (e is IOException or JsonException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    private StartedRun? FindRun(long runId) => _latest is { } run && run.Id == runId ? run : null;

    private sealed record StartedRun(long Id, HttpResponseHeaders Headers, StreamReader Lines);
}

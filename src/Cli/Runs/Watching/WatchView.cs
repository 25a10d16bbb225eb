using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>Displays the events of a watched session.</summary>
internal abstract class WatchView : IAsyncDisposable
{
    /// <summary>
    /// Creates the view that suits the output: JSON lines for <c>-o json</c>, a live step list on a terminal, and plain text otherwise.
    /// </summary>
    internal static WatchView For(ApiCall call, WatchedRun run)
    {
        if (call.Printer.Json)
            return new JsonLinesView(call);
        return call.Context is { IsTerminal: true, Height: >= LiveView.LeastHeight }
            ? new LiveView(call, run)
            : new LineView(call.Printer.Line, call.Printer.Remark, run);
    }

    /// <summary>Displays an event that has already been applied to the watched session.</summary>
    internal abstract void Show(JsonElement envelope);

    /// <summary>
    /// Prints guidance that is not part of any event, such as how to resume. The JSON view omits it, because programs can query the API.
    /// </summary>
    internal virtual void Tell(string text) { }

    /// <summary>Prints a status message about the watch itself, such as a lost connection.</summary>
    internal abstract void Remark(string text);

    /// <summary>Flushes any remaining output after the last event.</summary>
    internal virtual Task CloseAsync() => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        GC.SuppressFinalize(this);
    }
}

/// <summary>Prints each event as one line of JSON, for use by scripts.</summary>
internal sealed class JsonLinesView(ApiCall call) : WatchView
{
    internal override void Show(JsonElement envelope) => call.Printer.Document(envelope, indented: false);

    internal override void Remark(string text) => call.Printer.Remark(text);
}

using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>Displays the events of a watched session.</summary>
internal abstract class SessionWatchView : IAsyncDisposable
{
    /// <summary>
    /// Creates the view that suits the output: JSON lines for <c>-o json</c>, a live step list on a terminal, and plain text otherwise.
    /// </summary>
    internal static SessionWatchView Create(ApiCommandContext call, WatchedSession run)
    {
        if (call.Printer.IsJson)
            return new JsonLinesWatchView(call);
        return call.Context is { IsTerminal: true, Height: >= LiveTerminalWatchView.MinHeight }
            ? new LiveTerminalWatchView(call, run)
            : new PlainTextWatchView(call.Printer.PrintLine, call.Printer.PrintStatus, run);
    }

    /// <summary>Displays an event that has already been applied to the watched session.</summary>
    internal abstract void PrintEvent(SessionEvent envelope);

    /// <summary>
    /// Prints guidance that is not part of any event, such as how to resume. The JSON view omits it, because programs can query the API.
    /// </summary>
    internal virtual void PrintGuidance(string text) { }

    /// <summary>Prints a status message about the watch itself, such as a lost connection.</summary>
    internal abstract void PrintStatus(string text);

    /// <summary>Flushes any remaining output after the last event.</summary>
    internal virtual Task CloseAsync() => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        GC.SuppressFinalize(this);
    }
}

/// <summary>Prints each event as one line of JSON, for use by scripts.</summary>
internal sealed class JsonLinesWatchView(ApiCommandContext call) : SessionWatchView
{
    internal override void PrintEvent(SessionEvent envelope) => call.Printer.PrintJson(envelope, indented: false);

    internal override void PrintStatus(string text) => call.Printer.PrintStatus(text);
}

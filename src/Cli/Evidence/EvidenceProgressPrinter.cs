using System.Net.Http.Headers;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Shows the progress of an evidence download on one line of standard error, if that is a terminal. Disposing erases the line.</summary>
internal sealed class EvidenceProgressPrinter(CliContext context) : IDisposable
{
    private const string ClearLine = "\r\e[K";
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(100);

    private readonly ArchiveProgressCounter _counter = new();
    private long? _lastPrintedAt;

    /// <summary>Processes the next bytes of the response.</summary>
    internal void ReportChunk(HttpResponseHeaders headers, ReadOnlyMemory<byte> chunk)
    {
        if (!context.IsErrorTerminal) return;
        _counter.AddChunk(chunk.Span);
        if (_lastPrintedAt is { } last && context.Time.GetElapsedTime(last) < RefreshInterval) return;
        _lastPrintedAt = context.Time.GetTimestamp();
        // A line that wraps could not be erased.
        context.Error.Write(ClearLine + TerminalLineWrapper.Truncate($"Exporting evidence: {FormatRuns(headers)}{FormatSize()}", context.Width - 1));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_lastPrintedAt is not null) context.Error.Write(ClearLine);
    }

    // A single bundle has no run count.
    private string FormatRuns(HttpResponseHeaders headers)
    {
        if (!headers.TryGetValues(ArchiveProgressCounter.RunCountHeader, out var values)
            || !int.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var total) || total < 2)
            return "";
        var done = Math.Min(_counter.Bundles, total);
        return string.Create(CultureInfo.InvariantCulture, $"{done:N0} of {total:N0} runs ({100L * done / total}%), ");
    }

    private string FormatSize() => string.Create(CultureInfo.InvariantCulture, $"{_counter.Bytes / (1024.0 * 1024):N1} MiB");
}

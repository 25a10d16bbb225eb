using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Copying;

/// <summary>Shows a transfer's progress on one line of standard error, if that is a terminal. Disposing erases the line.</summary>
internal sealed class CopyProgressPrinter(CliContext context, string name, long size) : IDisposable
{
    private const string ClearLine = "\r\e[K";
    private const double Mebibyte = 1024 * 1024;
    private readonly long _startedAt = context.Time.GetTimestamp();
    private long _bytes;

    public void Dispose()
    {
        if (_bytes > 0)
            context.Error.Write(ClearLine);
    }

    internal void Add(int bytes)
    {
        if (!context.IsErrorTerminal)
            return;
        _bytes += bytes;
        var done = _bytes / Mebibyte;
        var speed = done / Math.Max(0.001, context.Time.GetElapsedTime(_startedAt).TotalSeconds);
        var line = FormattableString.Invariant($"{100 * _bytes / size,3}%  {done:N1} of {size / Mebibyte:N1} MiB  {speed:N1} MiB/s  {name}");
        context.Error.Write(ClearLine + TerminalLineWrapper.Truncate(TerminalTextEscaper.EscapeLine(line), context.Width - 1));
    }
}

using System.Text.RegularExpressions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>Describes a part of a log that could not be read.</summary>
/// <param name="Text">The location, the reason and the fix.</param>
/// <param name="At">The time of the line, or null if unknown.</param>
internal sealed record LogProblem(string Text, DateTimeOffset? At);

/// <summary>Collects logins and sudo commands from system logs, and records any input that cannot be parsed.</summary>
internal sealed class LoginLogCollector(DateTimeOffset referenceTime, TimeZoneInfo zone)
{
    private const int MaxEvents = 2_000_000;
    private const int MaxProblems = 10_000;
    private const int MaxQuotedLength = 200;

    private readonly Dictionary<string, HostLog> _hosts = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<LogProblem> _problems = [];
    private int _eventCount;
    private long _unlistedProblems;

    /// <summary>The log of each host that has at least one line.</summary>
    public IReadOnlyCollection<HostLog> Hosts => _hosts.Values;

    /// <summary>Whether any timestamp had no time zone.</summary>
    public bool HasLocalTimes { get; private set; }

    /// <summary>The lines and files that could not be read.</summary>
    public IEnumerable<LogProblem> Problems => _unlistedProblems == 0
        ? _problems
        : _problems.Append(new($"{_unlistedProblems:N0} more lines or files could not be read (only the first {MaxProblems:N0} are listed)", null));

    /// <summary>Reads one log file or one host's step output.</summary>
    /// <param name="source">The name of the file or output, used in messages.</param>
    /// <param name="lines">The lines to read. A null entry represents a line that is too long.</param>
    /// <param name="host">The host that the lines belong to, if already known.</param>
    /// <param name="onLine">
    /// Called with the index, host and time of each log line. Returns the time up to which that line proves coverage.
    /// </param>
    public void ReadLines(
        string source, IEnumerable<string?> lines, string? host = null, Func<int, HostLog, DateTimeOffset, DateTimeOffset>? onLine = null)
    {
        var (hasText, hasLogLine) = (false, false);
        foreach (var (index, text) in lines.Index())
        {
            if (text is null) ReportProblem($"{source}:{index + 1}: the line is too long to read");
            if (text is null || SyslogLine.IsBlankOrNotice(text)) continue;
            hasText = true;
            // A carriage return without a line feed also ends a line.
            foreach (var part in text.Split('\r', StringSplitOptions.RemoveEmptyEntries))
            {
                if (ReadLine(source, index + 1, part, host) is not var (log, lineTime))
                    continue;
                hasLogLine = true;
                log.ExtendCoverage(onLine?.Invoke(index, log, lineTime) ?? lineTime);
            }
        }

        if (hasText && !hasLogLine)
            ReportProblem($"{source}: the log format is not recognized. Use syslog files or the output of `journalctl -o short-iso`, as plain text or gzip-compressed.");
    }

    /// <summary>Records a line or file that could not be read.</summary>
    public void ReportProblem(string problem, DateTimeOffset? lineTime = null)
    {
        if (_problems.Count < MaxProblems) _problems.Add(new(problem, lineTime));
        else _unlistedProblems++;
    }

    /// <summary>Returns the logs for an inventory host, matched by name or address.</summary>
    public IEnumerable<HostLog> FindHostLogs(string name, string address)
    {
        if (_hosts.TryGetValue(name, out var log) || _hosts.TryGetValue(address, out log))
            return [log];
        // Fall back to short names, because the log may say `web-1` where the inventory says `web-1.example.com`, or vice versa.
        return _hosts.Values.Where(h => GetShortName(h.Name).Equals(GetShortName(name), StringComparison.OrdinalIgnoreCase));
    }

    private static string GetShortName(string name) => name.Split('.')[0];

    private static string FormatExcerpt(string line) =>
        string.Concat(line.Trim().Take(MaxQuotedLength).Select(c => char.IsControl(c) || char.IsSurrogate(c) ? '?' : c))
        + (line.Length > MaxQuotedLength ? "..." : "");

    private (HostLog Host, DateTimeOffset At)? ReadLine(string source, int lineNumber, string text, string? host)
    {
        try
        {
            if (SyslogLine.Parse(text, referenceTime, zone) is not { } line)
            {
                if (LoginMessageParser.MayBeRelevant(text))
                    ReportProblem($"{source}:{lineNumber}: unrecognized timestamp, time zone or syslog header: {FormatExcerpt(text)}");
                return null;
            }

            var name = host ?? line.Host;
            if (!_hosts.TryGetValue(name, out var log)) _hosts[name] = log = new(name);
            HasLocalTimes |= !line.HasZone;
            var message = LoginMessageParser.Parse(line);
            if (message?.Kind == LoginMessageKind.Unparsed)
                ReportProblem($"{source}:{lineNumber}: unknown message format: {FormatExcerpt(text)}", line.At);
            else if (message is not null && _eventCount < MaxEvents && log.TryAdd(line.At, message, source)
                && ++_eventCount == MaxEvents)
                ReportProblem($"{source}:{lineNumber}: the logs have more than {MaxEvents:N0} events; the rest were skipped. Pass fewer files.");
            return (log, line.At);
        }
        catch (RegexMatchTimeoutException)
        {
            ReportProblem($"{source}:{lineNumber}: parsing timed out: {FormatExcerpt(text)}");
            return null;
        }
    }
}

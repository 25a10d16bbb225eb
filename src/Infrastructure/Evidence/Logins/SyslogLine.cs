using System.Text.RegularExpressions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>A system log line in one of the formats that syslog daemons and <c>journalctl</c> write.</summary>
internal readonly record struct SyslogLine(DateTimeOffset At, bool HasZone, string Host, string Program, string ProcessId, string Text)
{
    private const string UnnamedHost = "(unnamed)";

    private const string PriorityPattern =
        @"<?(?:auth|authpriv|cron|daemon|ftp|kern|lpr|mail|news|syslog|user|uucp|local[0-7])\."
        + @"(?:emerg|alert|crit|err|error|warn|warning|notice|info|debug)>?\ ";

    private const string TagPattern = @"(?<program>[^\s:\[]{1,128})(?:\[(?<pid>[0-9]+)\])?:";

    // NUL bytes are left by crashes, byte order marks by concatenated files, and record separators by the `json-seq` format.
    private static readonly char[] Padding = [' ', '\t', '\r', '\0', '\u001e', '\ufeff'];

    /// <summary>Parses a line. Returns null if its format is unknown.</summary>
    /// <param name="referenceTime">A timestamp without a year is placed in the year before this time.</param>
    /// <param name="zone">The time zone for timestamps that do not specify one.</param>
    public static SyslogLine? Parse(string line, DateTimeOffset referenceTime, TimeZoneInfo zone)
    {
        line = line.Trim(Padding);
        if (line.StartsWith('{')) return ParseJournalEntry(line);
        if (LogTimestamp.Parse(line, referenceTime, zone) is not { } time || HeaderRegex.Match(line, time.Length) is not { Success: true } match)
            return null;
        var (groups, text) = (match.Groups, line[(match.Index + match.Length)..]);
        return Create(time.At, time.HasZone, groups["host"].Value, groups["program"].Value, groups["pid"].Value, text);
    }

    /// <summary>Returns whether a line is blank or is a <c>journalctl</c> notice such as <c>-- No entries --</c>.</summary>
    public static bool IsBlankOrNotice(string line) => line.AsSpan().Trim(Padding) is [] or ['-', '-', ' ', .., ' ', '-', '-'];

    private static SyslogLine Create(DateTimeOffset time, bool hasZone, string host, string program, string processId, string text)
    {
        // rsyslog escapes a trailing carriage return as #015.
        text = text.Trim(Padding);
        if (text.EndsWith("#015", StringComparison.Ordinal)) text = text[..^4];
        program = program[(program.LastIndexOf('/') + 1)..];
        // Old versions of PAM log under the tag "sshd(pam_unix)".
        if (program.Split('(') is [var service, "pam_unix)"]) (program, text) = (service, $"pam_unix({service}:session): {text}");
        return new(time, hasZone, host is "" or "-" ? UnnamedHost : host, program, processId == "-" ? "" : processId, text);
    }

    private static SyslogLine? ParseJournalEntry(string line)
    {
        try
        {
            using var document = JsonDocument.Parse(line);
            var entry = document.RootElement;
            if (!long.TryParse(GetField(entry, "__REALTIME_TIMESTAMP"), NumberStyles.None, CultureInfo.InvariantCulture, out var microseconds))
                return null;
            var at = DateTimeOffset.UnixEpoch.AddTicks(checked(microseconds * TimeSpan.TicksPerMicrosecond));
            var program = GetField(entry, "SYSLOG_IDENTIFIER") ?? GetField(entry, "_COMM") ?? "";
            var process = GetField(entry, "_PID") ?? GetField(entry, "SYSLOG_PID") ?? "";
            return Create(at, hasZone: true, GetField(entry, "_HOSTNAME") ?? "", program, process, GetField(entry, "MESSAGE") ?? "");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException or ArgumentException or OverflowException)
        {
            return null;
        }
    }

    // journalctl writes a field that is not printable UTF-8 as an array of bytes, and one that is too long as null.
    private static string? GetField(JsonElement entry, string name) => !entry.TryGetProperty(name, out var value) ? null : value.ValueKind switch
    {
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Number => value.GetRawText(),
        JsonValueKind.Array => Encoding.UTF8.GetString([.. value.EnumerateArray().Select(b => b.GetByte())]),
        _ => null,
    };

    private static BoundedRegex HeaderRegex => field ??= new(
        $$"""
        \G(?:
            (?:{{PriorityPattern}})?{{TagPattern}}\ (?!\S+\[[0-9]+\]:)                                     # no host: syslogd -S, OpenWrt
          | (?:{{PriorityPattern}})?(?<host>\S{1,255})\s+(?:{{PriorityPattern}})?{{TagPattern}}                   # traditional, BusyBox, BSD, journalctl
          | (?<host>\S{1,255})\ (?<program>\S{1,128})\ (?<pid>\S{1,128})\ \S+\               # RFC 5424
            (?:-|(?:\[(?:[^\]"]|"(?:[^"\\]|\\.)*")*\])+)(?:\ |$)
        )(?:\ ?\[ID\ [0-9]+\ [a-z0-9.]+\])?                                                  # Solaris
        """,
        RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace);
}

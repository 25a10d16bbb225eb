using System.Buffers.Text;
using System.Text.RegularExpressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>The output of <c>HostChangeScript</c> on one host. The host is not trusted, so a line of any other form is a failure.</summary>
internal sealed class HostReport
{
    private const int MaxContentLength = 512 * 1024;
    private readonly ILookup<string, string[]> _lines;
    private readonly Dictionary<string, byte[]> _contents = new(StringComparer.Ordinal);
    private readonly Dictionary<string, byte[]> _privateContents = new(StringComparer.Ordinal);

    internal HostReport(string output, StepExecutionResult result)
    {
        // The last part is empty, or a line that was cut off.
        var lines = output.Split('\n').SkipLast(1).Where(line => line.Length > 0).ToLookup(IsWellFormed);
        _lines = lines[true].Select(line => line.Split('\t')).ToLookup(fields => fields[0], fields => fields[1..], StringComparer.Ordinal);
        foreach (var content in _lines["content"].Select(fields => Convert.FromBase64String(fields[0])))
            _contents[HostFile.ComputeDigest(content)] = content;
        foreach (var content in _lines["private"].Select(fields => Convert.FromBase64String(fields[0])))
            _privateContents[HostFile.ComputeDigest(content)] = content;
        var problem = GetValue("error") ?? (Has("end") && !lines[false].Any() ? null : "the host's report is incomplete or malformed");
        Result = result.Outcome != StepOutcome.Succeeded || problem is null
            ? result
            : result with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, ExitCode = null, Detail = problem };
    }

    internal StepExecutionResult Result { get; }

    internal bool HasFailed => Result.Outcome != StepOutcome.Succeeded;

    internal bool Has(string tag) => _lines.Contains(tag);

    internal IEnumerable<string[]> GetLines(string tag) => _lines[tag];

    internal string? GetValue(string tag) => _lines[tag].FirstOrDefault()?[0];

    internal IEnumerable<(string Path, HostFile File)> ListFiles(string tag) => _lines[tag].Select(fields => (fields[0], ReadFile(fields)));

    /// <summary>Returns the last state that was reported for each path.</summary>
    internal Dictionary<string, HostFile> GetFiles(string tag) =>
        ListFiles(tag).GroupBy(entry => entry.Path).ToDictionary(group => group.Key, group => group.Last().File, StringComparer.Ordinal);

    /// <summary>Adds the content that the host has reported only for approvers, if there is any.</summary>
    internal HostFile AddPrivateContent(HostFile file) =>
        file is { Kind: HostFileKind.File, Digest: { } digest } && _privateContents.TryGetValue(digest, out var content)
            ? file with { Content = content }
            : file;

    internal static long ParseNumber(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static bool IsWellFormed(string line) => line.Split('\t', 2) is ["content" or "private", var content]
        ? line.Length <= MaxContentLength && !content.Contains('\t', StringComparison.Ordinal) && Base64.IsValid(content)
        : line.Length <= FileChangeRecord.MaxTextLength && !line.Contains('\0', StringComparison.Ordinal) && LineRegex.IsMatch(line);

    private static HostIdentity ReadIdentity(string id, string name) => new(ParseNumber(id), name == "UNKNOWN" ? id : name);

    private HostFile ReadFile(string[] fields)
    {
        var file = new HostFile(Enum.Parse<HostFileKind>(fields[1], ignoreCase: true));
        file = file with { Digest = fields[5] == "-" && file.Kind != HostFileKind.Link ? null : fields[5] };
        var names = fields[10].Split(':');
        return !file.Exists ? file : file with
        {
            Mode = (UnixFileMode)Convert.ToInt32(fields[2], 8),
            User = ReadIdentity(fields[3], names[0]),
            Group = ReadIdentity(fields[4], names[^1]),
            Content = file.Kind == HostFileKind.File ? _contents.GetValueOrDefault(fields[5]) : null,
            Privacy = file.Kind == HostFileKind.File && fields[11] != "yes" ? ContentPrivacy.Restricted : ContentPrivacy.Public,
            IsBusy = _lines["busy"].Any(line => line[0] == fields[0]),
            Attributes = fields[6],
            Stamp = fields[7],
            LinkCount = (int)ParseNumber(fields[8]),
            Inode = fields[7],
            Size = ParseNumber(fields[9]),
            Extras = ReadExtra("acl", fields[0], FileExtras.Acl)
                | ReadExtra("capabilities", fields[0], FileExtras.Capabilities)
                | ReadExtra("attributes", fields[0], FileExtras.UserAttributes),
        };
    }

    private FileExtras ReadExtra(string tag, string path, FileExtras extra) => _lines[tag].Any(line => line[0] == path) ? extra : FileExtras.None;

    private static BoundedRegex LineRegex => field ??= new(
        """
        ^( end | last | unchanged | reverted | (error|note|warning|acl|capabilities|attributes|uncertain|busy|tree|mounts|reload)\t.+
        | device\t[^\t]+\t[0-9]+ | space\t[^\t]+(\t[0-9]{1,18}){2} | (entry|interrupted)\t[0-9]{1,9} | token\t(-|[0-9a-f]{64})
        | verdict\t(none|confirmed|reverted|failed) | home\t.*
        | terminal | searched | offered | (nouser|stopped|unmerged)\t.+ | deletions\t[0-9]\t[0-9]{1,9} | deletes\t[0-9]\t.+
        | (nodiff|unsaved|unavailable|unguarded|refuse|credential)\t.+ | denied\t[0-9]{1,2}\t.+ | match\t[^\t]+\t/[^\t]*
        | reader\t[0-9]{1,10}\t[0-7]{1,4} | (container|left|unhealthy|starting|mounted|differs)\t.+ | (redeployed|health)(\t[^\t]+){2}
        | (clock|changed\t[^\t]+)\t[-0-9]{10}\ [.:0-9]{8,18}
        | (remove|create|rename)(\t[^\t]+){2} | (service|refusal|repeat)(\t[^\t]+){3} | conflict(\t[^\t]+){7}
        | host\t[0-9]{1,10}\t[0-7]{1,4}\t[^\t]*\t[a-z]+ | group\t[^\t]+\t[0-9]{1,10} | user\t[^\t]+(\t[0-9]{1,10}){2}\t[0-9\ ]*
        | (current|original|before|after)\t/[^\t]*\t( (absent|blocked)(\t-){3} | (file|directory|link|special)\t[0-7]{1,4}(\t[0-9]{1,10}){2} )
          (\t[^\t]+){3}\t[0-9]{1,9}\t[0-9]{1,18}(\t[^\t]+){2} )$
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture, limitMs: 5000);
}

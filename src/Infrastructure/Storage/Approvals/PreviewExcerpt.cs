using System.Text.RegularExpressions;
using Cavra.Actors.Approvals;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Builds an excerpt of a preview step's output. Hosts that report identical changes are grouped together.</summary>
internal static partial class PreviewExcerpt
{
    private const int MostNamed = 10;

    /// <summary>The indentation that precedes the detail lines of a playbook task.</summary>
    private const string Below = "            ";

    /// <summary>Returns the excerpt and whether it covers the entire preview output.</summary>
    /// <param name="payloads">The payloads of the output events, in order.</param>
    /// <param name="bytes">The total size of the step's output, in bytes.</param>
    public static (string Text, bool IsWhole) Of(IReadOnlyList<string> payloads, long bytes)
    {
        var (byHost, read) = (new SortedDictionary<string, StringBuilder>(StringComparer.Ordinal), 0L);
        foreach (var payload in payloads)
        {
            using var json = JsonDocument.Parse(payload);
            var data = json.RootElement.GetProperty("data").GetString()!;
            var host = json.RootElement.TryGetProperty("host", out var named) ? named.GetString() ?? "" : "";
            byHost.TryAdd(host, new());
            byHost[host].Append(data);
            read += Encoding.UTF8.GetByteCount(data);
        }

        var text = string.Join('\n', byHost.GroupBy(h => Changes(h.Value.ToString()), h => h.Key, StringComparer.Ordinal)
            .Select(same => same.All(h => h.Length == 0) ? same.Key : $"{Names([.. same])}:\n{same.Key}"));
        // Only the last chunks of a long output are read.
        text = read < bytes ? $"[truncated: the beginning of the output is not shown]\n{text}" : text;
        return text.Length <= ApprovalFindings.MaxPreview ? (text, read >= bytes) : (Cut(text), false);
    }

    private static string Names(IReadOnlyList<string> hosts) =>
        string.Join(", ", hosts.Take(MostNamed)) + (hosts.Count > MostNamed ? $" and {hosts.Count - MostNamed} more" : "");

    /// <summary>Returns the preview text without the playbook tasks that would change nothing.</summary>
    private static string Changes(string text)
    {
        var lines = ComparisonHeadings.WithoutTimes(text).TrimEnd('\n').Split('\n').Where(line => !Idle().IsMatch(line))
            .Select(line => line.StartsWith(Below, StringComparison.Ordinal) ? line[Below.Length..] : line).ToList();
        return lines.Count == 0 ? "nothing would change" : string.Join('\n', lines);
    }

    // Truncates the text without splitting a surrogate pair.
    private static string Cut(string text) =>
        text[..(char.IsHighSurrogate(text[ApprovalFindings.MaxPreview - 1]) ? ApprovalFindings.MaxPreview - 1 : ApprovalFindings.MaxPreview)];

    [GeneratedRegex("^((ok|skipped) {5,}|ok=[0-9]+ )", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Idle();
}

using System.Text.RegularExpressions;
using Cavra.Actors.Approvals;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Builds an excerpt of a preview step's output. Hosts that report identical changes are grouped together.</summary>
internal static class PreviewExcerptBuilder
{
    private const int MaxListedHosts = 10;

    /// <summary>The indentation that precedes the detail lines of a playbook task.</summary>
    private const string TaskDetailIndent = "            ";

    /// <summary>Returns the excerpt and whether it covers the entire preview output.</summary>
    /// <param name="payloads">The payloads of the output events, in order.</param>
    /// <param name="totalBytes">The total size of the step's output, in bytes.</param>
    /// <param name="isStart">Whether the payloads start at the beginning of the output, instead of ending at its end.</param>
    public static (string Text, bool IsWhole) BuildExcerpt(IReadOnlyList<string> payloads, long totalBytes, bool isStart = false)
    {
        var (byHost, bytesRead) = (new SortedDictionary<string, StringBuilder>(StringComparer.Ordinal), 0L);
        foreach (var payload in payloads)
        {
            using var json = JsonDocument.Parse(payload);
            var data = json.RootElement.GetProperty("data").GetString()!;
            var host = json.RootElement.TryGetProperty("host", out var hostElement) ? hostElement.GetString() ?? "" : "";
            byHost.TryAdd(host, new());
            byHost[host].Append(data);
            bytesRead += Encoding.UTF8.GetByteCount(data);
        }

        var text = string.Join('\n', byHost.GroupBy(h => ExtractChanges(h.Value.ToString()), h => h.Key, StringComparer.Ordinal)
            .Select(group => group.All(h => h.Length == 0) ? group.Key : $"{FormatHostList([.. group])}:\n{group.Key}"));
        text = bytesRead < totalBytes && !isStart ? $"[truncated: the beginning of the output is not shown]\n{text}" : text;
        return text.Length <= ApprovalFindings.MaxPreviewLength ? (text, bytesRead >= totalBytes) : (TruncateEnd(text), false);
    }

    private static string FormatHostList(IReadOnlyList<string> hosts) =>
        string.Join(", ", hosts.Take(MaxListedHosts)) + (hosts.Count > MaxListedHosts ? $" and {hosts.Count - MaxListedHosts} more" : "");

    /// <summary>Returns the preview text without the playbook tasks that would change nothing.</summary>
    private static string ExtractChanges(string text)
    {
        var lines = DiffOutputNormalizer.RemoveVolatileParts(text).TrimEnd('\n').Split('\n').Where(line => !UnchangedTaskRegex.IsMatch(line))
            .Select(line => line.StartsWith(TaskDetailIndent, StringComparison.Ordinal) ? line[TaskDetailIndent.Length..] : line).ToList();
        return lines.Count == 0 ? "nothing would change" : string.Join('\n', lines);
    }

    // Truncates the text without splitting a surrogate pair.
    private static string TruncateEnd(string text) =>
        text[..(char.IsHighSurrogate(text[ApprovalFindings.MaxPreviewLength - 1])
            ? ApprovalFindings.MaxPreviewLength - 1
            : ApprovalFindings.MaxPreviewLength)];

    private static BoundedRegex UnchangedTaskRegex => field ??= new("^((ok|skipped) {5,}|ok=[0-9]+ )", RegexOptions.ExplicitCapture);
}

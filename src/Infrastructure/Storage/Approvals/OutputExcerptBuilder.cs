using Cavra.Actors.Approvals;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Builds an excerpt from the last lines of a step's output, limited in both line count and length.</summary>
internal static class OutputExcerptBuilder
{
    /// <summary>Returns the excerpt and whether it contains the step's entire output.</summary>
    /// <param name="payloads">The payloads of the last output events, in order.</param>
    /// <param name="totalBytes">The total size of the step's output, in bytes.</param>
    public static (string Text, bool IsWhole) BuildExcerpt(IReadOnlyList<string> payloads, long totalBytes)
    {
        var (byHost, bytesRead) = (new OrderedDictionary<string, StringBuilder>(StringComparer.Ordinal), 0L);
        foreach (var payload in payloads)
        {
            using var json = JsonDocument.Parse(payload);
            var data = json.RootElement.GetProperty("data").GetString()!;
            var host = json.RootElement.TryGetProperty("host", out var hostElement) ? hostElement.GetString() ?? "" : "";
            // Remove and re-add the entry so that the host with the most recent output is listed last.
            byHost.Remove(host, out var hostOutput);
            byHost.Add(host, (hostOutput ?? new()).Append(data));
            bytesRead += Encoding.UTF8.GetByteCount(data);
        }

        var linesPerHost = Math.Max(1, ApprovalFindings.MaxLinesPerStep / Math.Max(1, byHost.Count));
        var lines = byHost.SelectMany(h => GetLastLines(h.Key, h.Value.ToString(), linesPerHost)).ToList();
        var text = TruncateStart(string.Join('\n', lines.TakeLast(ApprovalFindings.MaxLinesPerStep)));
        var totalLines = byHost.Values.Sum(t => t.ToString().TrimEnd('\n').Split('\n').Length);
        return (text, bytesRead >= totalBytes && lines.Count == totalLines && lines.Count <= ApprovalFindings.MaxLinesPerStep
            && text.Length < ApprovalFindings.MaxStepOutputLength);
    }

    private static IEnumerable<string> GetLastLines(string host, string text, int count) =>
        text.TrimEnd('\n').Split('\n').TakeLast(count).Select(line => host.Length == 0 ? line : $"{host}: {line}");

    // Keeps the end of the text without splitting a surrogate pair.
    private static string TruncateStart(string text)
    {
        if (text.Length <= ApprovalFindings.MaxStepOutputLength) return text;
        var start = text.Length - ApprovalFindings.MaxStepOutputLength;
        return text[(char.IsLowSurrogate(text[start]) ? start + 1 : start)..];
    }
}

using Cavra.Actors.Approvals;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Builds an excerpt from the last lines of a step's output, limited in both line count and length.</summary>
internal static class OutputExcerpt
{
    /// <summary>Returns the excerpt and whether it contains the step's entire output.</summary>
    /// <param name="payloads">The payloads of the last output events, in order.</param>
    /// <param name="bytes">The total size of the step's output, in bytes.</param>
    public static (string Text, bool IsWhole) Of(IReadOnlyList<string> payloads, long bytes)
    {
        var (byHost, read) = (new OrderedDictionary<string, StringBuilder>(StringComparer.Ordinal), 0L);
        foreach (var payload in payloads)
        {
            using var json = JsonDocument.Parse(payload);
            var data = json.RootElement.GetProperty("data").GetString()!;
            var host = json.RootElement.TryGetProperty("host", out var named) ? named.GetString() ?? "" : "";
            // Remove and re-add the entry so that the host with the most recent output is listed last.
            byHost.Remove(host, out var before);
            byHost.Add(host, (before ?? new()).Append(data));
            read += Encoding.UTF8.GetByteCount(data);
        }

        var share = Math.Max(1, ApprovalFindings.MaxLines / Math.Max(1, byHost.Count));
        var lines = byHost.SelectMany(h => Last(h.Key, h.Value.ToString(), share)).ToList();
        var text = Cut(string.Join('\n', lines.TakeLast(ApprovalFindings.MaxLines)));
        var printed = byHost.Values.Sum(t => t.ToString().TrimEnd('\n').Split('\n').Length);
        return (text, read >= bytes && lines.Count == printed && lines.Count <= ApprovalFindings.MaxLines && text.Length < ApprovalFindings.MaxText);
    }

    private static IEnumerable<string> Last(string host, string text, int count) =>
        text.TrimEnd('\n').Split('\n').TakeLast(count).Select(line => host.Length == 0 ? line : $"{host}: {line}");

    // Keeps the end of the text without splitting a surrogate pair.
    private static string Cut(string text)
    {
        if (text.Length <= ApprovalFindings.MaxText) return text;
        var from = text.Length - ApprovalFindings.MaxText;
        return text[(char.IsLowSurrogate(text[from]) ? from + 1 : from)..];
    }
}

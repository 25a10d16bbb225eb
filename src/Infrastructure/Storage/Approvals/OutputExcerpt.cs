using Cavra.Actors.Approvals;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>The last lines of a step's output, of which there are few and which are short, whatever it printed.</summary>
internal static class OutputExcerpt
{
    /// <summary>The lines, and whether they are all that was printed.</summary>
    /// <param name="payloads">Payloads of the last output events, in order.</param>
    /// <param name="bytes">How much the step printed.</param>
    public static (string Text, bool IsWhole) Of(IReadOnlyList<string> payloads, long bytes)
    {
        var (byHost, read) = (new OrderedDictionary<string, StringBuilder>(StringComparer.Ordinal), 0L);
        foreach (var payload in payloads)
        {
            using var json = JsonDocument.Parse(payload);
            var data = json.RootElement.GetProperty("data").GetString()!;
            var host = json.RootElement.TryGetProperty("host", out var named) ? named.GetString() ?? "" : "";
            // The host that printed last stands last.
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

    // Not in the middle of a character.
    private static string Cut(string text)
    {
        if (text.Length <= ApprovalFindings.MaxText) return text;
        var from = text.Length - ApprovalFindings.MaxText;
        return text[(char.IsLowSurrogate(text[from]) ? from + 1 : from)..];
    }
}

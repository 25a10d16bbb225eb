using System.Buffers;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>What a host printed for one call. <c>probe.sh</c> describes the lines.</summary>
internal sealed class ProbeOutput
{
    internal List<MatchEntry> Entries { get; } = [];

    internal List<(string Tag, string Text)> Messages { get; } = [];

    internal long OmittedCount { get; set; }

    internal long OmittedBytes { get; set; }

    internal bool IsComplete { get; set; }

    /// <summary>Whether an entry is in the step's temporary directory, and so has another inode when the command runs.</summary>
    internal bool HasSentFiles { get; set; }

    /// <summary>Whether an approved command may rewrite what the list depends on.</summary>
    internal bool IsNotKnownYet { get; set; }

    internal IEnumerable<string> GetMessages(string tag) =>
        Messages.Where(message => message.Tag == tag).Select(message => message.Text).Distinct(StringComparer.Ordinal);
}

/// <summary>Parses the output of a probe. The host is not trusted, so a line of any other form leaves its call without a list.</summary>
internal static class ProbeOutputReader
{
    private const int MaxKeyLength = 300;
    private const int MaxTextBytes = 8192;
    private const long MaxNumber = long.MaxValue / 2;

    internal static List<ProbeOutput> Read(ReadOnlySpan<byte> output, int callCount)
    {
        var calls = Enumerable.Range(0, callCount).Select(_ => new ProbeOutput()).ToList();
        ProbeOutput? current = null;
        foreach (var range in output.Split((byte)'\n'))
        {
            var line = output[range];
            var tag = TakeField(ref line);
            if (tag == "call")
                current = TakeNumber(ref line) is { } index && index < callCount ? calls[(int)index] : null;
            else if (current is null || current.IsComplete || !TryAddLine(current, tag, line))
                current = null;
        }

        return calls;
    }

    private static bool TryAddLine(ProbeOutput call, string tag, ReadOnlySpan<byte> fields)
    {
        switch (tag)
        {
            case "entry" when call.Entries.Count < MatchList.MaxEntries:
                var key = TakeField(ref fields);
                if (key.Length is 0 or > MaxKeyLength || TakeNumber(ref fields) is not { } bytes)
                    return false;
                var detail = TakeField(ref fields);
                call.Entries.Add(new(ToText(fields), bytes, detail, key));
                return true;
            case "more" when TakeNumber(ref fields) is { } count && TakeNumber(ref fields) is { } size:
                call.OmittedCount = count;
                call.OmittedBytes = size;
                return true;
            case "fact" or "note" or "state" or "estimate" or "unavailable" or "refuse" when call.Messages.Count < MatchList.MaxEntries:
                call.Messages.Add((tag, ToText(fields)));
                return true;
            case "listed":
                call.IsComplete = true;
                return true;
            default:
                return false;
        }
    }

    private static long? TakeNumber(ref ReadOnlySpan<byte> line) =>
        long.TryParse(TakeField(ref line), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? Math.Min(number, MaxNumber) : null;

    private static string TakeField(ref ReadOnlySpan<byte> line)
    {
        var end = line.IndexOf((byte)'\t');
        var text = ToText(end < 0 ? line : line[..end]);
        line = end < 0 ? [] : line[(end + 1)..];
        return text;
    }

    /// <summary>Escapes the bytes that are not UTF-8, and the characters with which a name could hide or imitate other text.</summary>
    private static string ToText(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxTextBytes)
            return ToText(bytes[..MaxTextBytes]) + "...";
        if (!bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~'))
            return Encoding.ASCII.GetString(bytes);
        var text = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var isPrintable = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done && IsPrintable(rune);
            text.Append(isPrintable ? rune.ToString() : @"\x" + Convert.ToHexStringLower(bytes[..1]));
            bytes = bytes[(isPrintable ? length : 1)..];
        }

        return text.ToString();
    }

    private static bool IsPrintable(Rune rune) => Rune.GetUnicodeCategory(rune)
        is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}

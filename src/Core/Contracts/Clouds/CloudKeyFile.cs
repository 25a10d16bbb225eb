namespace Cavra.Actors.Clouds;

/// <summary>A variable of a cloud's key file.</summary>
/// <param name="Line">The line that sets it, from 1.</param>
public sealed record CloudKeyEntry(string Name, ReadOnlyMemory<byte> Value, int Line)
{
    /// <summary>Whether it is a setting of an AWS profile, which a variable of the cloud overrides.</summary>
    public bool IsProfileSetting { get; init; }
}

/// <summary>Reads a <c>.env</c> file or one AWS profile. Values stay in the file's own memory, unless they have escapes.</summary>
public sealed class CloudKeyFile
{
    private const string TokenHint = "If the file is a single token, set the cloud's token variable";

    private readonly List<CloudKeyEntry> _entries = [];
    private ReadOnlyMemory<byte> _rest;
    private int _line;
    private bool _hasSection;
    private int? _nestedIndent;

    private CloudKeyFile(ReadOnlyMemory<byte> content) => _rest = content;

    private static ReadOnlySpan<byte> Blanks => " \t\r"u8;

    /// <summary>Returns the variables in the file's order. A later one replaces an earlier one of the same name.</summary>
    /// <exception cref="FormatException">The file cannot be used. The message names the line, and never quotes a value.</exception>
    public static IReadOnlyList<CloudKeyEntry> Parse(ReadOnlyMemory<byte> content)
    {
        if (content.Span.Contains((byte)0))
            throw CreateError(content.Span[..content.Span.IndexOf((byte)0)].Count((byte)'\n') + 1, "is not UTF-8 text. Save the file as UTF-8");

        var file = new CloudKeyFile(RemoveByteOrderMark(content));
        while (!file._rest.IsEmpty)
            file.ReadLine();
        var entries = AwsProfile.ToVariables(file._entries, file._hasSection);
        if (entries.Count == 0)
            throw CreateError(1, $"starts a file that sets no variable. {TokenHint}");
        foreach (var entry in entries)
        {
            if (CloudVariables.ValidateName(entry.Name) is { } problem)
                throw CreateError(entry.Line, $"sets {entry.Name}, which {problem}. Remove the line");
            if (CloudKeySecrets.IsTooShortToMask(entry))
                throw CreateError(entry.Line, $"sets {entry.Name} to a secret that is too short to mask in output");
        }

        return entries;
    }

    public static ReadOnlyMemory<byte> RemoveByteOrderMark(ReadOnlyMemory<byte> content) =>
        content.Span.StartsWith(Encoding.UTF8.Preamble) ? content[Encoding.UTF8.Preamble.Length..] : content;

    internal static FormatException CreateError(int line, string problem) => new(FormattableString.Invariant($"line {line} {problem}"));

    private static bool IsName(ReadOnlySpan<byte> text) =>
        text is [not (>= (byte)'0' and <= (byte)'9'), ..] && text.Length <= CloudVariables.MaxNameLength
        && Encoding.Latin1.GetString(text).All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    private static int GetLineLength(ReadOnlySpan<byte> text) => text.IndexOf((byte)'\n') is >= 0 and var end ? end : text.Length;

    private static bool IsEscape(ReadOnlySpan<byte> text) => text is [(byte)'\\', (byte)'"' or (byte)'\\' or (byte)'$' or (byte)'`', ..];

    private static ReadOnlyMemory<byte> RemoveEscapes(ReadOnlyMemory<byte> value)
    {
        if (!value.Span.Contains((byte)'\\'))
            return value;
        var plain = new byte[value.Length];
        var length = 0;
        for (var index = 0; index < value.Length; index++)
            plain[length++] = value.Span[IsEscape(value.Span[index..]) ? ++index : index];
        return plain.AsMemory(0, length);
    }

    private void ReadLine()
    {
        _line++;
        var indent = _rest.Length - _rest.TrimStart(Blanks).Length;
        _rest = _rest[indent..];
        var line = _rest.Span[..GetLineLength(_rest.Span)].TrimEnd(Blanks);
        if (line is [(byte)'[', ..])
        {
            if (_hasSection && _entries.Count > 0)
                throw CreateError(_line, "starts a second profile. Keep only one profile in the file");
            _hasSection = true;
        }
        // The nested settings of a profile, as under `s3 =`, have no variables.
        else if (line is not ([] or [(byte)'#' or (byte)';', ..]) && !(indent > _nestedIndent))
        {
            _nestedIndent = _hasSection && line is [.., (byte)'='] && line.TrimEnd(" ="u8).SequenceEqual("s3"u8) ? indent : null;
            ReadAssignment(line.StartsWith("export "u8) || line.StartsWith("export\t"u8) ? "export ".Length : 0, line);
        }

        _rest = _rest[Math.Min(_rest.Length, GetLineLength(_rest.Span) + 1)..];
    }

    private void ReadAssignment(int start, ReadOnlySpan<byte> line)
    {
        // A token in base64 can end in equals signs.
        var separator = line.IndexOf((byte)'=');
        if (separator < start || line[(separator + 1)..] is [(byte)'='])
            throw CreateError(_line, $"is not NAME=VALUE. {TokenHint}");
        var name = line[start..separator].Trim(Blanks);
        if (!IsName(name))
            throw CreateError(_line, $"has no valid variable name before its equals sign. {TokenHint}");

        var first = _line;
        _rest = _rest[(separator + 1)..];
        var value = _rest.Span.TrimStart(Blanks) is [(byte)'"' or (byte)'\'', ..] ? ReadQuoted() : Expand(ReadUnquoted());
        var variable = Encoding.ASCII.GetString(name);
        if (!value.IsEmpty)
            _entries.Add(new(variable, value, first));
    }

    private ReadOnlyMemory<byte> ReadUnquoted()
    {
        var value = _rest[..GetLineLength(_rest.Span)];
        for (var index = 1; index < value.Length; index++)
        {
            var isComment = value.Span[index] == '#' || (_hasSection && value.Span[index] == ';');
            if (isComment && Blanks.Contains(value.Span[index - 1]))
                return value[..index].Trim(Blanks);
        }

        return value.Trim(Blanks);
    }

    private ReadOnlyMemory<byte> ReadQuoted()
    {
        var text = _rest.TrimStart(Blanks);
        var quote = text.Span[0];
        var end = 1;
        while (end < text.Length && text.Span[end] != quote)
            end += quote == '"' && IsEscape(text.Span[end..]) ? 2 : 1;
        if (end >= text.Length)
            throw CreateError(_line, "opens a quote that is never closed");

        var value = text[1..end];
        _rest = text[(end + 1)..];
        if (_rest.Span.TrimStart(" \t\r;"u8) is not ([] or [(byte)'\n' or (byte)'#', ..]))
            throw CreateError(_line, "has text after its closing quote. Put the whole value in one pair of quotes");
        var result = quote == '"' ? RemoveEscapes(Expand(value)) : value;
        _line += value.Span.Count((byte)'\n');
        return result;
    }

    /// <summary>A dollar sign within a value is literal, because passwords contain them.</summary>
    private ReadOnlyMemory<byte> Expand(ReadOnlyMemory<byte> value)
    {
        if (value.Span is [(byte)'$', .. var reference])
        {
            var name = reference is [(byte)'{', .. var inner, (byte)'}'] ? inner : reference;
            for (var index = _entries.Count - 1; index >= 0; index--)
            {
                if (Ascii.Equals(name, _entries[index].Name))
                    return _entries[index].Value;
            }
        }

        var start = Math.Max(value.Span.IndexOf("$("u8), value.Span.IndexOf("${"u8));
        if (start == 0 || (start > 0 && value.Span[start - 1] != '\\' && value.Span[start..].ContainsAny((byte)')', (byte)'}')))
            throw CreateError(_line, "computes its value, but no shell reads the file. Write the value out, in single quotes");
        return value;
    }
}

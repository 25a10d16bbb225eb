using System.Buffers;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// Reads the fields of a YAML, INI or .env credential line by line. A full parser would copy secrets into strings, which cannot be zeroed.
/// If any line is outside the supported subset, the format is treated as unknown.
/// </summary>
internal sealed class LineBasedCredentialReader(CredentialFieldSelector fields)
{
    private const int NoIndent = int.MaxValue;

    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/"u8);

    /// <summary>Lines that are indented deeper than this continue the previous value.</summary>
    private int _valueIndent = NoIndent;

    /// <summary>Fields that are indented deeper than this belong to a map of secrets.</summary>
    private int _secretIndent = NoIndent;

    private bool _isSecretSection;
    private bool _isInArguments;
    private bool _isSecretArgument;

    /// <summary>Reads all fields. Returns false if any line has an unsupported format.</summary>
    internal bool TryReadFields(ReadOnlySpan<byte> text)
    {
        foreach (var range in text.Split((byte)'\n'))
        {
            var line = text[range].TrimEnd(" \t\r"u8);
            var content = line.TrimStart(" \t"u8);
            if (!content.IsEmpty && !TryReadLine(content, line.Length - content.Length)) return false;
        }

        return true;
    }

    private bool TryReadLine(ReadOnlySpan<byte> line, int indent)
    {
        if (indent > _valueIndent || line[0] is (byte)'#' or (byte)';')
        {
            // Mask continuation lines and comments verbatim. A comment can contain an old password.
            fields.AddSecretText(line);
            return true;
        }

        _valueIndent = NoIndent;
        if (line.SequenceEqual("---"u8)) return true;
        if (line is [(byte)'[', .. var section, (byte)']'])
        {
            _isSecretSection = CredentialFieldSelector.DecodeNameIfSafe(section) is not { } name || CredentialFieldClassifier.IsSecretGroup(name);
            return true;
        }

        var isItem = line.StartsWith("- "u8);
        var field = isItem ? line[1..].TrimStart((byte)' ') : line.StartsWith("export "u8) ? line["export ".Length..] : line;
        if (isItem) indent += line.Length - field.Length;
        if (indent <= _secretIndent) _secretIndent = NoIndent;
        if (isItem && _isInArguments) return TryReadArgument(field, line);
        _isInArguments = false;
        return TryReadField(field, indent)
            || (isItem && TryReadValue(indent > _secretIndent ? CredentialFieldKind.Secret : CredentialFieldKind.Unknown, field, line));
    }

    private bool TryReadField(ReadOnlySpan<byte> field, int indent)
    {
        var nameLength = field.IndexOfAnyExcept(NameBytes);
        if (nameLength <= 0 || CredentialFieldSelector.DecodeNameIfSafe(field[..nameLength]) is not { } name)
            return false;
        var rest = field[nameLength..].TrimStart(" \t"u8);
        var isYaml = rest is [(byte)':'] or [(byte)':', (byte)' ' or (byte)'\t', ..];
        // Two equals signs are base64 padding rather than an assignment.
        if (!isYaml && (rest[0] != '=' || rest is [_, (byte)'='])) return false;
        var value = rest[1..].TrimStart(" \t"u8);
        if (isYaml && value.IsEmpty)
        {
            if (CredentialFieldClassifier.IsSecretGroup(name)) _secretIndent = Math.Min(_secretIndent, indent);
            (_isInArguments, _isSecretArgument) = (name == "args", false);
            return true;
        }

        var kind = _isSecretSection || indent > _secretIndent ? CredentialFieldKind.Secret : CredentialFieldClassifier.ClassifyByName(name);
        if (isYaml) _valueIndent = indent;
        // This is either an empty variable or a base64 line that ends in one equals sign, so mask it whole.
        if (value.IsEmpty && kind == CredentialFieldKind.Unknown) fields.AddSecretText(field);
        return (isYaml && value is [(byte)'{', (byte)'}'] or [(byte)'[', (byte)']']) || TryReadValue(kind, value, field);
    }

    /// <summary>An argument of a kubeconfig's <c>exec</c> plugin is secret if its option has a secret name.</summary>
    private bool TryReadArgument(ReadOnlySpan<byte> argument, ReadOnlySpan<byte> line)
    {
        var isOption = argument.StartsWith("--"u8);
        var equalsIndex = isOption ? argument.IndexOf((byte)'=') : -1;
        var option = equalsIndex < 0 ? argument : argument[..equalsIndex];
        var isSecret = isOption
            ? CredentialFieldSelector.DecodeNameIfSafe(option) is not { } name || CredentialFieldClassifier.IsSecretGroup(name)
            : _isSecretArgument;
        _isSecretArgument = isOption && equalsIndex < 0 && isSecret;
        return (isOption && equalsIndex < 0)
            || TryReadValue(isSecret ? CredentialFieldKind.Secret : CredentialFieldKind.Unknown, argument[(equalsIndex + 1)..], line);
    }

    private bool TryReadValue(CredentialFieldKind kind, ReadOnlySpan<byte> value, ReadOnlySpan<byte> source)
    {
        if (value is [(byte)'"' or (byte)'\'', .. var quoted])
        {
            var end = quoted.LastIndexOf(value[0]);
            if (end < 0) return false;
            fields.AddField(kind, quoted[..end], source);
            fields.AddSecretText(quoted[(end + 1)..].TrimStart((byte)' '));
            return true;
        }

        fields.AddField(kind, value, source);
        // Formats disagree on whether ` #` starts a comment, so mask the value both with and without it.
        if (value.IndexOf(" #"u8) is var comment and > 0) fields.AddField(kind, value[..comment].TrimEnd((byte)' '), source);
        return true;
    }
}

using System.Buffers;
using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// Selects the parts of a structured credential (YAML, JSON, INI or .env) that must be masked, so that <c>kind: Config</c> stays readable. A field is
/// left out only if both its name and its value look public. The parts stay in pinned memory.
/// </summary>
internal sealed class CredentialFields : IDisposable
{
    /// <summary>Limits the size of the automaton, because each part is registered in every encoded form.</summary>
    private const int MaxParts = 256;

    private const int MinRandomRun = 20;
    private const int MinPassword = 8;
    private const int MaxNameLength = 64;

    private static readonly SearchValues<byte> NonNameBytes = SearchValues.Create("=?&;{}[]\n!#$"u8);

    private readonly PinnedBytes _bytes = new();
    private readonly List<Range> _parts = [];
    private bool _hasSecretField;

    /// <summary>Passes the secret fields of a credential to the sink, or the whole credential if its format is unknown.</summary>
    internal static void SelectSecrets(ReadOnlySpan<byte> credential, SecretForms.Sink sink)
    {
        using var fields = new CredentialFields();
        var text = credential.StartsWith(Encoding.UTF8.Preamble) ? credential[Encoding.UTF8.Preamble.Length..] : credential;
        var isMultiLine = text.Contains((byte)'\n');
        var isKnown = text.TrimStart(" \t\r\n"u8).StartsWith("{"u8) ? JsonFieldReader.TryRead(text, fields)
            : isMultiLine && new LineFieldReader(fields).TryRead(text);
        isKnown &= fields._hasSecretField && fields._parts.Count <= MaxParts;
        if (!isKnown || !isMultiLine) sink(credential);
        if (!isKnown) return;
        foreach (var part in fields._parts) sink(fields._bytes.Span[part]);
    }

    /// <summary>Decodes a field's name. Returns null if the name may itself be a secret.</summary>
    internal static string? ReadName(ReadOnlySpan<byte> name) =>
        name.Length > MaxNameLength || IsRandom(name) ? null : Encoding.UTF8.GetString(name);

    /// <summary>Adds a field to mask unless it is public.</summary>
    /// <param name="value">The field's value, without quotes.</param>
    /// <param name="source">The field's name and value as they appear in the credential.</param>
    internal void AddField(FieldKind kind, ReadOnlySpan<byte> value, ReadOnlySpan<byte> source)
    {
        if (value.IsEmpty || (kind == FieldKind.Public && IsPublicValue(value))) return;
        _hasSecretField |= kind == FieldKind.Secret;
        var isKeyword = Ascii.EqualsIgnoreCase(value, "true"u8) || Ascii.EqualsIgnoreCase(value, "false"u8) || value.SequenceEqual("null"u8);
        if (isKeyword && kind != FieldKind.Secret) return;
        // A plain word under an unknown name (`AWS_PROFILE: prod`) is masked only together with that name.
        var isWord = value.Length < MinPassword && !value.ContainsAnyExceptInRange((byte)'a', (byte)'z');
        Add(value.Length < SecretForms.Shortest || isKeyword || (isWord && kind != FieldKind.Secret) ? source : value);
        AddUrlPassword(value);
    }

    /// <summary>Adds text to be masked verbatim.</summary>
    internal void Add(ReadOnlySpan<byte> text)
    {
        if (text.Length < SecretForms.Shortest) return;
        _parts.Add(_bytes.Length..(_bytes.Length + text.Length));
        _bytes.Add(text);
    }

    public void Dispose() => _bytes.Dispose();

    private static bool IsRandom(ReadOnlySpan<byte> text) => RandomText.HasRun(text, MinRandomRun) && text.ContainsAnyInRange((byte)'0', (byte)'9');

    private static bool IsPublicValue(ReadOnlySpan<byte> value)
    {
        if (value.ContainsAny(NonNameBytes)) return false;
        var at = value.IndexOf((byte)'@');
        if (at >= 0 && value[..at].Contains((byte)':')) return false;
        // Check only the path: host names can be random (as in EKS), but a random path is a token.
        var scheme = value.IndexOf("://"u8);
        var path = scheme < 0 ? value : value[(scheme + "://".Length)..];
        if (scheme >= 0) path = path.IndexOf((byte)'/') is var slash and >= 0 ? path[slash..] : [];
        return !IsRandom(path);
    }

    private void AddUrlPassword(ReadOnlySpan<byte> value)
    {
        var (scheme, at) = (value.IndexOf("://"u8), value.LastIndexOf((byte)'@'));
        if (scheme < 0 || at < scheme) return;
        var login = value[(scheme + "://".Length)..at];
        _hasSecretField = true;
        Add(login[(login.IndexOf((byte)':') + 1)..]);
    }
}

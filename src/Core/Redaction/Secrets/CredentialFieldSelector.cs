using System.Buffers;
using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// Selects the parts of a structured credential (YAML, JSON, INI or .env) that must be masked, so that <c>kind: Config</c> stays readable. A field is
/// left out only if both its name and its value look public. The parts stay in pinned memory.
/// </summary>
internal sealed class CredentialFieldSelector : IDisposable
{
    /// <summary>Limits the size of the automaton, because each part is registered in every encoded form.</summary>
    private const int MaxParts = 256;

    private const int MinRandomRun = 20;
    private const int MinPasswordLength = 8;
    private const int MaxNameLength = 64;

    private static readonly SearchValues<byte> NonNameBytes = SearchValues.Create("=?&;{}[]\n!#$"u8);

    private readonly PinnedByteBuffer _bytes = new();
    private readonly List<Range> _parts = [];
    private bool _hasSecretField;

    /// <summary>Passes the secret fields of a credential to the sink, or the whole credential if its format is unknown.</summary>
    internal static void SelectSecrets(ReadOnlySpan<byte> credential, SecretFormGenerator.SecretFormHandler sink)
    {
        using var fields = new CredentialFieldSelector();
        var text = credential.StartsWith(Encoding.UTF8.Preamble) ? credential[Encoding.UTF8.Preamble.Length..] : credential;
        var isMultiLine = text.Contains((byte)'\n');
        var isKnownFormat = text.TrimStart(" \t\r\n"u8).StartsWith("{"u8) ? JsonCredentialReader.TryReadFields(text, fields)
            : isMultiLine && new LineBasedCredentialReader(fields).TryReadFields(text);
        isKnownFormat &= fields._hasSecretField && fields._parts.Count <= MaxParts;
        if (!isKnownFormat || !isMultiLine) sink(credential);
        if (!isKnownFormat) return;
        foreach (var part in fields._parts) sink(fields._bytes.Span[part]);
    }

    /// <summary>Decodes a field's name. Returns null if the name may itself be a secret.</summary>
    internal static string? DecodeNameIfSafe(ReadOnlySpan<byte> name) =>
        name.Length > MaxNameLength || LooksRandom(name) ? null : Encoding.UTF8.GetString(name);

    /// <summary>Adds a field to mask unless it is public.</summary>
    /// <param name="value">The field's value, without quotes.</param>
    /// <param name="source">The field's name and value as they appear in the credential.</param>
    internal void AddField(CredentialFieldKind kind, ReadOnlySpan<byte> value, ReadOnlySpan<byte> source)
    {
        if (value.IsEmpty || (kind == CredentialFieldKind.Public && IsPublicValue(value))) return;
        _hasSecretField |= kind == CredentialFieldKind.Secret;
        var isKeyword = Ascii.EqualsIgnoreCase(value, "true"u8) || Ascii.EqualsIgnoreCase(value, "false"u8) || value.SequenceEqual("null"u8);
        if (isKeyword && kind != CredentialFieldKind.Secret) return;
        // A plain word under an unknown name (`AWS_PROFILE: prod`) is masked only together with that name.
        var isWord = value.Length < MinPasswordLength && !value.ContainsAnyExceptInRange((byte)'a', (byte)'z');
        AddSecretText(value.Length < SecretFormGenerator.MinFormLength || isKeyword || (isWord && kind != CredentialFieldKind.Secret)
            ? source
            : value);
        AddUrlPassword(value);
    }

    /// <summary>Adds text to be masked verbatim.</summary>
    internal void AddSecretText(ReadOnlySpan<byte> text)
    {
        if (text.Length < SecretFormGenerator.MinFormLength) return;
        _parts.Add(_bytes.Length..(_bytes.Length + text.Length));
        _bytes.Append(text);
    }

    public void Dispose() => _bytes.Dispose();

    private static bool LooksRandom(ReadOnlySpan<byte> text) =>
        RandomTextDetector.HasAlphanumericRun(text, MinRandomRun) && text.ContainsAnyInRange((byte)'0', (byte)'9');

    internal static bool IsPublicValue(ReadOnlySpan<byte> value)
    {
        if (value.ContainsAny(NonNameBytes)) return false;
        var atSignIndex = value.IndexOf((byte)'@');
        if (atSignIndex >= 0 && value[..atSignIndex].Contains((byte)':')) return false;
        // Check only the path: host names can be random (as in EKS), but a random path is a token.
        var scheme = value.IndexOf("://"u8);
        var path = scheme < 0 ? value : value[(scheme + "://".Length)..];
        if (scheme >= 0) path = path.IndexOf((byte)'/') is var slash and >= 0 ? path[slash..] : [];
        return !LooksRandom(path);
    }

    private void AddUrlPassword(ReadOnlySpan<byte> value)
    {
        var (scheme, atSignIndex) = (value.IndexOf("://"u8), value.LastIndexOf((byte)'@'));
        if (scheme < 0 || atSignIndex < scheme) return;
        var login = value[(scheme + "://".Length)..atSignIndex];
        _hasSecretField = true;
        AddSecretText(login[(login.IndexOf((byte)':') + 1)..]);
    }
}

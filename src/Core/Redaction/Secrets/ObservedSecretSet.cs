using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// The search patterns for values that a step reads while it runs. There can be thousands, so each value gets only its common forms. Many
/// are ordinary words, such as <c>true</c> or a user name, which are masked only when they are encoded or follow their name.
/// </summary>
internal sealed class ObservedSecretSet : IDisposable
{
    /// <summary>The automaton needs about 40 bytes of memory for each byte of a pattern.</summary>
    internal const int MaxPatternBytes = 3 * 1024 * 1024;

    private const int MaxBytesForAllForms = 128 * 1024;
    private const int MinPasswordLength = 8;
    private const int MaxValueBytesForAllForms = 4096;
    private const int MaxPortLength = 5;
    private static readonly string[] NameSeparators = ["=", ": ", "\":\""];
    private static readonly SearchValues<byte> WordBytes = SearchValues.Create("abcdefghijklmnopqrstuvwxyz-"u8);
    private readonly PinnedByteBuffer _bytes = new();
    private readonly List<Range> _patterns = [];
    private readonly HashSet<string> _hashes = new(StringComparer.Ordinal);

    /// <summary>Whether a pattern did not fit.</summary>
    internal bool IsFull { get; set; }

    /// <summary>Adds a value, and returns whether that added a pattern.</summary>
    internal bool Add(string name, ReadOnlySpan<byte> value)
    {
        var count = _patterns.Count;
        var encoded = new byte[Base64.GetMaxEncodedToUtf8Length(value.Length)];
        Base64.EncodeToUtf8(value, encoded, out _, out _);
        AddPattern(encoded);
        CryptographicOperations.ZeroMemory(encoded);
        var text = value.Trim("\r\n"u8);
        if (IsOrdinaryWord(name, text))
        {
            foreach (var separator in text.IsEmpty ? [] : NameSeparators)
                AddPattern([.. Encoding.UTF8.GetBytes(name + separator), .. text]);
        }
        else
        {
            using var forms = new SecretFormGenerator(AddPattern);
            AddPattern(text);
            CredentialFieldSelector.SelectSecrets(text, secret =>
            {
                forms.EmitCommonForms(secret);

                // A chart can encode a value as part of a whole file, and so does `env | base64`.
                if (secret.Length >= MinPasswordLength && HasRoomForAllForms(secret))
                    forms.EmitBase64Forms(secret);
            });
        }

        return _patterns.Count > count;
    }

    /// <summary>Adds a value whatever it looks like. The first ones get every form, because most steps have only a few.</summary>
    internal bool AddPrivate(ReadOnlySpan<byte> value)
    {
        var count = _patterns.Count;
        using var forms = new SecretFormGenerator(AddPattern);
        if (HasRoomForAllForms(value))
            forms.EmitAllForms(value);
        else
            forms.EmitCommonForms(value);
        return _patterns.Count > count;
    }

    internal void EmitPatterns(SecretFormGenerator.SecretFormHandler sink)
    {
        foreach (var pattern in _patterns)
            sink(_bytes.Span[pattern]);
    }

    public void Dispose() => _bytes.Dispose();

    private static bool IsOrdinaryWord(string name, ReadOnlySpan<byte> value)
    {
        if (value.Length < SecretFormGenerator.MinFormLength || Ascii.EqualsIgnoreCase(value, "true"u8) || Ascii.EqualsIgnoreCase(value, "false"u8))
            return true;
        // The Secret of a service account token repeats its own namespace.
        if (name == "namespace")
            return true;
        var kind = CredentialFieldClassifier.ClassifyByName(name);
        var isWord = !value.ContainsAnyExcept(WordBytes) && (kind == CredentialFieldKind.Public || value.Length < MinPasswordLength);
        var isSmallNumber = value.Length <= MaxPortLength && !value.ContainsAnyExceptInRange((byte)'0', (byte)'9');
        return kind != CredentialFieldKind.Secret && (isWord || isSmallNumber);
    }

    private bool HasRoomForAllForms(ReadOnlySpan<byte> value) => _bytes.Length < MaxBytesForAllForms && value.Length < MaxValueBytesForAllForms;

    private void AddPattern(ReadOnlySpan<byte> pattern)
    {
        if (IsFull || pattern.Length < SecretFormGenerator.MinFormLength || !_hashes.Add(Convert.ToBase64String(SHA256.HashData(pattern))))
            return;
        IsFull = _bytes.Length + pattern.Length > MaxPatternBytes;
        if (IsFull)
            return;
        _patterns.Add(_bytes.Length..(_bytes.Length + pattern.Length));
        _bytes.Append(pattern);
    }
}

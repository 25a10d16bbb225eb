namespace Cavra.Actors.Simulation;

/// <summary>Detects secrets in text, both in plain form and in the encodings that must be masked (E02).</summary>
internal sealed class SecretLeakDetector
{
    private readonly ImmutableArray<(string Name, string Form)> _forms;

    public SecretLeakDetector(IEnumerable<string> secrets) => _forms = [.. secrets.SelectMany(GetEncodedForms)];

    /// <summary>Returns the name of the first encoding in which the text contains a secret, or null if there is none.</summary>
    public string? FindLeakedEncoding(string text)
    {
        foreach (var (name, form) in _forms)
            if (text.Contains(form, name.StartsWith("hex", StringComparison.Ordinal) ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal))
                return name;
        return null;
    }

    /// <summary>Encodes a secret in one of the ways that a program might print it.</summary>
    public static string EncodeSecret(string secret, int kind)
    {
        var bytes = Encoding.UTF8.GetBytes(secret);
        return kind switch
        {
            0 => Convert.ToBase64String(bytes),
            1 => Convert.ToBase64String(Encoding.UTF8.GetBytes("user:" + secret + "@host")),
            2 => Convert.ToHexStringLower(bytes),
            3 => Convert.ToHexString(bytes),
            4 => Uri.EscapeDataString(secret),
            5 => secret.ToUpperInvariant(),
            _ => JsonSerializer.Serialize(secret),
        };
    }

    private static IEnumerable<(string Name, string Form)> GetEncodedForms(string secret)
    {
        var bytes = Encoding.UTF8.GetBytes(secret);
        yield return ("plain", secret);
        yield return ("upper case", secret.ToUpperInvariant());
        yield return ("lower case", secret.ToLowerInvariant());
        yield return ("hex", Convert.ToHexString(bytes));
        yield return ("url", Uri.EscapeDataString(secret));
        yield return ("json", JsonSerializer.Serialize(secret)[1..^1]);

        // For each of the three Base64 alignments, use only the characters that do not depend on adjacent bytes.
        for (var shift = 0; shift < 3; shift++)
        {
            var text = Convert.ToBase64String([.. new byte[shift], .. bytes]);
            var start = shift == 0 ? 0 : shift + 1;
            var length = (bytes.Length + shift) / 3 * 4;
            if (length <= start + 4) continue;
            yield return ($"base64 at {shift}", text[start..length]);
            yield return ($"base64url at {shift}", text[start..length].Replace('+', '-').Replace('/', '_'));
        }
    }
}

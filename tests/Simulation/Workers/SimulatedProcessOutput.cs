namespace Cavra.Actors.Simulation;

/// <summary>
/// The output of one simulated process: lines that sometimes contain a secret, split into chunks at arbitrary positions (E01).
/// </summary>
internal sealed class SimulatedProcessOutput
{
    private SimulatedProcessOutput(IReadOnlyList<string> chunks) => Chunks = chunks;

    public IReadOnlyList<string> Chunks { get; }

    public bool HasSecret { get; private init; }

    /// <summary>Whether the secret is printed in an encoded form (E02).</summary>
    public bool IsEncoded { get; private init; }

    /// <summary>Whether the secret spans a chunk boundary.</summary>
    public bool IsSplit { get; private init; }

    public static SimulatedProcessOutput Generate(SeededRandom random, IReadOnlyList<string> secrets, int chunkCount)
    {
        if (chunkCount == 0) return new([]);
        var lines = string.Concat(Enumerable.Range(1, chunkCount).Select(n => $"line {n}\n"));
        if (!random.NextBool(0.3)) return new(SplitAt(lines, [.. Enumerable.Range(1, chunkCount - 1).Select(n => n * (lines.Length / chunkCount))]));
        var encoded = random.NextBool(0.4);
        var secret = secrets[random.NextInt(0, secrets.Count - 1)];
        if (encoded) secret = SecretLeakDetector.EncodeSecret(secret, random.NextInt(0, 6));
        var insertIndex = random.NextInt(0, lines.Length);
        var text = lines[..insertIndex] + (random.NextBool(0.5) ? "password=" : "") + secret + lines[insertIndex..];
        var secretStart = text.IndexOf(secret, StringComparison.Ordinal);
        int[] cuts =
        [
            .. Enumerable
                .Range(1, chunkCount - 1)
                .Select(_ => random.NextBool(0.6) ? random.NextInt(secretStart, secretStart + secret.Length) : random.NextInt(0, text.Length))
                .Order(),
        ];
        return new(SplitAt(text, cuts))
        {
            HasSecret = true,
            IsEncoded = encoded,
            IsSplit = cuts.Any(c => c > secretStart && c < secretStart + secret.Length),
        };
    }

    private static List<string> SplitAt(string text, int[] cuts)
    {
        var chunks = new List<string>();
        var start = 0;
        foreach (var cut in cuts)
        {
            chunks.Add(text[start..cut]);
            start = cut;
        }

        chunks.Add(text[start..]);
        return chunks;
    }
}

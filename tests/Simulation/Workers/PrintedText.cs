namespace Cavra.Actors.Simulation;

/// <summary>
/// The output of one simulated process: lines that sometimes contain a secret, split into chunks at arbitrary positions (E01).
/// </summary>
internal sealed class PrintedText
{
    private PrintedText(IReadOnlyList<string> pieces) => Pieces = pieces;

    public IReadOnlyList<string> Pieces { get; }

    public bool HasSecret { get; private init; }

    /// <summary>Whether the secret is printed in an encoded form (E02).</summary>
    public bool IsEncoded { get; private init; }

    /// <summary>Whether the secret spans a chunk boundary.</summary>
    public bool IsSplit { get; private init; }

    public static PrintedText Draw(Dice dice, IReadOnlyList<string> secrets, int pieces)
    {
        if (pieces == 0) return new([]);
        var lines = string.Concat(Enumerable.Range(1, pieces).Select(n => $"line {n}\n"));
        if (!dice.Chance(0.3)) return new(Cut(lines, [.. Enumerable.Range(1, pieces - 1).Select(n => n * (lines.Length / pieces))]));
        var encoded = dice.Chance(0.4);
        var secret = secrets[dice.Between(0, secrets.Count - 1)];
        if (encoded) secret = SecretForms.Encode(secret, dice.Between(0, 6));
        var at = dice.Between(0, lines.Length);
        var text = lines[..at] + (dice.Chance(0.5) ? "password=" : "") + secret + lines[at..];
        var from = text.IndexOf(secret, StringComparison.Ordinal);
        int[] cuts =
        [
            .. Enumerable
                .Range(1, pieces - 1)
                .Select(_ => dice.Chance(0.6) ? dice.Between(from, from + secret.Length) : dice.Between(0, text.Length))
                .Order(),
        ];
        return new(Cut(text, cuts))
        {
            HasSecret = true,
            IsEncoded = encoded,
            IsSplit = cuts.Any(c => c > from && c < from + secret.Length),
        };
    }

    private static List<string> Cut(string text, int[] cuts)
    {
        var pieces = new List<string>();
        var from = 0;
        foreach (var cut in cuts)
        {
            pieces.Add(text[from..cut]);
            from = cut;
        }

        pieces.Add(text[from..]);
        return pieces;
    }
}

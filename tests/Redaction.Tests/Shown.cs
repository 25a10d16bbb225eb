namespace Cavra.Actors.Redaction;

/// <summary>Creates redactors and streams text through them in chunks.</summary>
internal static class Shown
{
    internal static Redactor With(params string[] secrets) => With(RedactionRules.BuiltIn, secrets);

    internal static Redactor With(RedactionRules rules, params string[] secrets)
    {
        var redactor = new Redactor(rules);
        foreach (var (index, secret) in secrets.Index())
            redactor.RegisterSecret($"c{index}", Encoding.UTF8.GetBytes(secret));
        return redactor;
    }

    internal static string Of(Redactor redactor, string text, params int[] cuts) => Of(redactor, Encoding.UTF8.GetBytes(text), cuts);

    internal static string Of(Redactor redactor, byte[] text, params int[] cuts)
    {
        using var stream = redactor.OpenStream();
        var shown = new List<byte>();
        var from = 0;
        foreach (var cut in cuts.Append(text.Length))
        {
            shown.AddRange(stream.Append(text.AsSpan(from..cut)));
            from = cut;
        }

        shown.AddRange(stream.Complete());
        return Encoding.UTF8.GetString([.. shown]);
    }

    /// <summary>Returns the offsets that split a text of the given length into chunks of <paramref name="size"/> bytes.</summary>
    internal static int[] Every(int size, int length) => [.. Enumerable.Range(1, Math.Max(0, (length - 1) / size)).Select(i => i * size)];
}

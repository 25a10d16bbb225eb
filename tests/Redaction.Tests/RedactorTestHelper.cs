namespace Cavra.Actors.Redaction;

/// <summary>Creates redactors and streams text through them in chunks.</summary>
internal static class RedactorTestHelper
{
    internal static Redactor CreateRedactor(params string[] secrets) => CreateRedactor(RedactionRules.BuiltIn, secrets);

    internal static Redactor CreateRedactor(RedactionRules rules, params string[] secrets)
    {
        var redactor = new Redactor(rules);
        foreach (var (index, secret) in secrets.Index())
            redactor.RegisterSecret($"c{index}", Encoding.UTF8.GetBytes(secret));
        return redactor;
    }

    internal static string RedactInChunks(Redactor redactor, string text, params int[] splitOffsets) =>
        RedactInChunks(redactor, Encoding.UTF8.GetBytes(text), splitOffsets);

    internal static string RedactInChunks(Redactor redactor, byte[] text, params int[] splitOffsets)
    {
        using var stream = redactor.OpenStream();
        var output = new List<byte>();
        var start = 0;
        foreach (var end in splitOffsets.Append(text.Length))
        {
            output.AddRange(stream.Append(text.AsSpan(start..end)));
            start = end;
        }

        output.AddRange(stream.Complete());
        return Encoding.UTF8.GetString([.. output]);
    }

    /// <summary>Returns the offsets that split a text of the given length into chunks of <paramref name="chunkSize"/> bytes.</summary>
    internal static int[] GetSplitOffsets(int chunkSize, int length) =>
        [.. Enumerable.Range(1, Math.Max(0, (length - 1) / chunkSize)).Select(i => i * chunkSize)];
}

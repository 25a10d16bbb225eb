using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

/// <summary>
/// Mutates a valid JSON body by changing the type or size of values and adding members. It occasionally truncates the text so that it is
/// invalid JSON.
/// </summary>
internal sealed class JsonBodyMutator(Random random)
{
    private static readonly string[] EdgeCaseValues =
    [
        "null",
        "true",
        "false",
        "0",
        "-1",
        "1e400",
        "1e5",
        "2147483648",
        "0.5",
        "\"\"",
        "\" \"",
        "\"all\"",
        "\"slack\"",
        "\"\\u0000\"",
        "\"\\ud800\"",
        "\"\\u202e\"",
        "[]",
        "[null]",
        "[[[]]]",
        "{}",
        "{\"a\":{}}",
        "\"2026-01-31T12:00:00Z\"",
        "\"9999-12-31T23:59:59Z\"",
        "\"😀\"",
        "\"a\\nb\"",
        "\"' OR 1=1 --\"",
    ];

    public string Mutate(string example)
    {
        var body = JsonNode.Parse(example)!.AsObject();
        var text = body.ToJsonString();
        for (var change = random.Next(4); change > 0; change--) text = MutateRandomMember(text);
        return random.Next(20) == 0 ? text[..random.Next(text.Length)] : text;
    }

    private string MutateRandomMember(string text)
    {
        // Pick by position in the text so that nested members are mutated too.
        var colons = Enumerable.Range(0, text.Length).Where(i => text[i] == ':' && text[i - 1] == '"').ToArray();
        if (colons.Length == 0) return text;
        var start = colons[random.Next(colons.Length)] + 1;
        var end = FindValueEnd(text, start);
        var value = random.Next(10) switch
        {
            0 => "\"" + new string('x', random.Next(5000)) + "\"",
            1 => "[" + string.Join(',', Enumerable.Repeat(text[start..end], random.Next(150))) + "]",
            2 => text[start..end] + ",\"" + EdgeCaseValues.Length + random.Next(9) + "\":" + PickEdgeCaseValue(),
            _ => PickEdgeCaseValue(),
        };
        return text[..start] + value + text[end..];
    }

    private string PickEdgeCaseValue() => EdgeCaseValues[random.Next(EdgeCaseValues.Length)];

    private static int FindValueEnd(string text, int start)
    {
        var (depth, quoted) = (0, false);
        for (var i = start; i < text.Length; i++)
        {
            if (text[i] == '\\') i++;
            else if (text[i] == '"') quoted = !quoted;
            else if (!quoted && text[i] is '{' or '[') depth++;
            else if (!quoted && text[i] is '}' or ']' && depth-- == 0) return i;
            else if (!quoted && text[i] == ',' && depth == 0) return i;
        }

        return text.Length;
    }
}

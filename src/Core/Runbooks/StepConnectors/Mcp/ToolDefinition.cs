using System.Security.Cryptography;

namespace Cavra.Actors.Runbooks.StepConnectors.Mcp;

/// <summary>
/// What a tool says of itself, as one digest: its name, description and the schema of its arguments. A runbook names it, so that an approval is for
/// this tool and not for what its server calls so later.
/// </summary>
public static class ToolDefinition
{
    private const string Prefix = "sha256:";

    /// <summary>The digest of a tool.</summary>
    public static string Of(string name, string? description, JsonElement schema)
    {
        var text = new StringBuilder();
        Add(text, JsonSerializer.SerializeToElement(name));
        Add(text, JsonSerializer.SerializeToElement(description ?? ""));
        Add(text, schema);
        return Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString())));
    }

    /// <summary>Whether a text has the form of a digest.</summary>
    public static bool IsDigest(string text) =>
        text.Length == Prefix.Length + 64
        && text.StartsWith(Prefix, StringComparison.Ordinal)
        && text.Skip(Prefix.Length).All(c => char.IsAsciiHexDigitLower(c) || char.IsAsciiDigit(c));

    // Members in the order of their names: a server may write them in any.
    private static void Add(StringBuilder text, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                text.Append('{');
                foreach (var member in value.EnumerateObject().OrderBy(m => m.Name, StringComparer.Ordinal))
                {
                    text.Append(JsonSerializer.Serialize(member.Name)).Append(':');
                    Add(text, member.Value);
                }

                text.Append('}');
                break;
            case JsonValueKind.Array:
                text.Append('[');
                foreach (var item in value.EnumerateArray())
                    Add(text, item);
                text.Append(']');
                break;
            case JsonValueKind.String:
                text.Append(JsonSerializer.Serialize(value.GetString())).Append(',');
                break;
            default:
                text.Append(value.GetRawText()).Append(',');
                break;
        }
    }
}

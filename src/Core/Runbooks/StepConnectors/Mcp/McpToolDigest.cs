using System.Security.Cryptography;

namespace Cavra.Actors.Runbooks.StepConnectors.Mcp;

/// <summary>
/// Computes a digest of an MCP tool's name, description and input schema. A runbook pins this digest, so that an approval does not carry
/// over if the server later redefines the tool.
/// </summary>
public static class McpToolDigest
{
    private const string Prefix = "sha256:";

    public static string ComputeDigest(string name, string? description, JsonElement schema)
    {
        var text = new StringBuilder();
        AppendCanonicalJson(text, JsonSerializer.SerializeToElement(name));
        AppendCanonicalJson(text, JsonSerializer.SerializeToElement(description ?? ""));
        AppendCanonicalJson(text, schema);
        return Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString())));
    }

    public static bool IsWellFormed(string text) =>
        text.Length == Prefix.Length + 64
        && text.StartsWith(Prefix, StringComparison.Ordinal)
        && text.Skip(Prefix.Length).All(c => char.IsAsciiHexDigitLower(c) || char.IsAsciiDigit(c));

    // Sort object members by name, because a server may return them in any order.
    private static void AppendCanonicalJson(StringBuilder text, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                text.Append('{');
                foreach (var member in value.EnumerateObject().OrderBy(m => m.Name, StringComparer.Ordinal))
                {
                    text.Append(JsonSerializer.Serialize(member.Name)).Append(':');
                    AppendCanonicalJson(text, member.Value);
                }

                text.Append('}');
                break;
            case JsonValueKind.Array:
                text.Append('[');
                foreach (var item in value.EnumerateArray())
                    AppendCanonicalJson(text, item);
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

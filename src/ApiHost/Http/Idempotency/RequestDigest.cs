using System.Security.Cryptography;

namespace Cavra.Actors.ApiHost.Http.Idempotency;

/// <summary>Identifies a JSON body, so that a repeated request can be told from another request with the same idempotency key.</summary>
internal static class RequestDigest
{
    /// <summary>
    /// Returns the hex SHA-256 hash of the body with its properties sorted and <c>idempotency_key</c> omitted. Equivalent bodies have the
    /// same digest.
    /// </summary>
    public static string Compute(JsonElement body)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer)) WriteCanonicalJson(body, json, isRoot: true);
        return Convert.ToHexStringLower(SHA256.HashData(buffer.GetBuffer().AsSpan(0, (int)buffer.Length)));
    }

    private static void WriteCanonicalJson(JsonElement element, Utf8JsonWriter json, bool isRoot = false)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                json.WriteStartObject();
                foreach (var property in element.EnumerateObject().OrderBy(p => p.Name, StringComparer.Ordinal))
                {
                    if (isRoot && property.Name == "idempotency_key") continue;
                    json.WritePropertyName(property.Name);
                    WriteCanonicalJson(property.Value, json);
                }

                json.WriteEndObject();
                break;
            case JsonValueKind.Array:
                json.WriteStartArray();
                foreach (var item in element.EnumerateArray()) WriteCanonicalJson(item, json);
                json.WriteEndArray();
                break;
            default:
                element.WriteTo(json);
                break;
        }
    }
}

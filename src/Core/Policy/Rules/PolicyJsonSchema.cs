using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Policy.Rules;

/// <summary>The JSON Schema of a policy file, for editors.</summary>
public static class PolicyJsonSchema
{
    /// <summary>The URL path at which the schema is served.</summary>
    public const string UrlPath = "/schemas/policy.schema.json";

    private static readonly Lazy<byte[]> Bytes = new(() => JsonSchemaWriter.SerializeDocument(PolicyFileSchema.Root, UrlPath));

    /// <summary>The schema as UTF-8 JSON.</summary>
    public static ReadOnlyMemory<byte> Document => Bytes.Value;
}

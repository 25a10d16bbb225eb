using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>The JSON schema of a runbook, served at <c>/schemas/runbook.schema.json</c>.</summary>
public static class RunbookSchema
{
    /// <summary>The URL path at which the schema is served.</summary>
    public const string UrlPath = "/schemas/runbook.schema.json";

    private static readonly Lazy<byte[]> Bytes = new(() => JsonSchemaWriter.SerializeDocument(RunbookSchemaDefinition.Runbook, UrlPath));

    /// <summary>The schema as UTF-8 JSON.</summary>
    public static ReadOnlyMemory<byte> Document => Bytes.Value;
}

using System.IO.Compression;
using System.Text.Json.Serialization;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>The record of one transaction's changes. Later releases must read its JSON.</summary>
internal sealed record SavedRows(IReadOnlyList<TableChange> Changes, UndoExemptions Exemptions) : ISavedChange
{
    /// <summary>The transaction's ID until its commit is confirmed, and then null.</summary>
    public string? PendingTransaction { get; init; }

    /// <summary>For each table, a hash of what the undo finds when the change is not in effect.</summary>
    public Dictionary<string, string> OriginalHashes { get; init; } = [];

    string ISavedChange.Path => "rows";

    internal IEnumerable<TableChange> RestoredChanges => Changes.Where(change => !Exemptions.HistoryTables.Contains(change.Table.Root));

    internal static SavedRows Deserialize(byte[] content)
    {
        using var json = new BrotliStream(new MemoryStream(content), CompressionMode.Decompress);
        return JsonSerializer.Deserialize(json, RowJsonContext.Default.SavedRows)!;
    }

    public byte[] Serialize()
    {
        using var content = new MemoryStream();
        using (var json = new BrotliStream(content, CompressionLevel.Optimal))
            JsonSerializer.Serialize(json, this, RowJsonContext.Default.SavedRows);
        return content.ToArray();
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(SavedRows))]
internal sealed partial class RowJsonContext : JsonSerializerContext;

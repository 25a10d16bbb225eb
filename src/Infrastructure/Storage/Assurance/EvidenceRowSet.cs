using Cavra.Actors.Assurance;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Assurance;

/// <summary>Evidence rows that are inserted atomically with a <see cref="Connections.FencedWriter"/>.</summary>
internal sealed class EvidenceRowSet : SqlRowSet<EvidenceRow>
{
    internal EvidenceRowSet(IEnumerable<EvidenceRow> rows)
    {
        AddTextColumn("kind", r => r.Kind);
        AddTextColumn("record_id", r => r.Id);
        AddTimestampColumn("created_at", r => r.CreatedAt);
        // Joining with commas is safe because provider names cannot contain one.
        AddTextColumn("providers", r => string.Join(',', r.Providers));
        AddTextColumn("pending", r => string.Join(',', r.PendingProviders));
        AddTextColumn("record", r => r.Json);
        foreach (var row in rows) Add(row);
    }

    /// <summary>Returns the SQL common table expression that inserts the rows, or an empty string if <paramref name="rows"/> is null.</summary>
    internal static string BuildInsertCte(EvidenceRowSet? rows, int tenantParameter, ref int nextParameter) => rows is null ? "" : $"""
        , evidence AS (
            INSERT INTO assurance_records (tenant_id, kind, record_id, created_at, providers, pending, record)
            SELECT ${tenantParameter}, r.kind, r.record_id, r.created_at, string_to_array(r.providers, ','), string_to_array(r.pending, ','), r.record::json
            FROM {rows.BuildUnnestSql("r", ref nextParameter)} WHERE EXISTS (SELECT FROM won)
        )
        """;
}

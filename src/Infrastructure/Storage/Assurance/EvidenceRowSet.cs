using Cavra.Actors.Assurance;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Assurance;

/// <summary>Evidence rows that are inserted atomically with a <see cref="Connections.FencedWrite"/>.</summary>
internal sealed class EvidenceRowSet : RowSet<EvidenceRow>
{
    internal EvidenceRowSet(IEnumerable<EvidenceRow> rows)
    {
        Text("kind", r => r.Kind);
        Text("record_id", r => r.Id);
        Instant("created_at", r => r.At);
        // Joining with commas is safe because provider names cannot contain one.
        Text("providers", r => string.Join(',', r.Providers));
        Text("pending", r => string.Join(',', r.Pending));
        Text("record", r => r.Json);
        foreach (var row in rows) Add(row);
    }

    /// <summary>Returns the SQL common table expression that inserts the rows, or an empty string if <paramref name="rows"/> is null.</summary>
    internal static string Statement(EvidenceRowSet? rows, int tenant, ref int next) => rows is null ? "" : $"""
        , evidence AS (
            INSERT INTO assurance_records (tenant_id, kind, record_id, created_at, providers, pending, record)
            SELECT ${tenant}, r.kind, r.record_id, r.created_at, string_to_array(r.providers, ','), string_to_array(r.pending, ','), r.record::json
            FROM {rows.Unnest("r", ref next)} WHERE EXISTS (SELECT FROM won)
        )
        """;
}

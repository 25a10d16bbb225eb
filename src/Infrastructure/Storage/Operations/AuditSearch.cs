using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Operations;

/// <summary>
/// Searches the audit log, newest first. There is no text index, so each page scans a limited number of entries and returns a cursor to
/// continue from.
/// </summary>
internal sealed class AuditSearch(DatabaseReads database, int mostLooked = 100_000) : IAuditSearch
{
    private const string Order = "ORDER BY at DESC, audit_id DESC";

    public async Task<Page<AuditEntry>> Search(
        TenantId tenant, AuditFilter filter, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var after = Place.Read(cursor);
        var found = new Statement(tenant, filter, after, mostLooked);
        var isFiltered = found.Filter(filter);
        var rows = await database.AsTenantAsync(
            tenant, found.Select(limit + 1), (reader, token) => ReadAsync(tenant, reader, token), cancellationToken);
        if (rows.Count > limit) return new([.. rows.Take(limit).Select(r => r.Entry)], rows[limit - 1].Place.Cursor);
        var last = isFiltered
            ? await database.AsTenantAsync(tenant, new Statement(tenant, filter, after, mostLooked).Last(), ReadPlaceAsync, cancellationToken)
            : null;
        return new([.. rows.Select(r => r.Entry)], last?.Cursor);
    }

    private static async Task<List<(Place Place, AuditEntry Entry)>> ReadAsync(
        TenantId tenant, NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new List<(Place, AuditEntry)>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add((new(reader.GetDateTime(0), reader.GetInt64(1)), new(
                new(reader.GetDateTime(0)), reader.GetString(2), tenant, reader.GetString(3), reader.GetString(4), reader.GetString(5),
                reader.TextOrNull(6), reader.TextOrNull(7), reader.TextOrNull(8))));
        return rows;
    }

    private static async Task<Place?> ReadPlaceAsync(NpgsqlDataReader reader, CancellationToken cancellationToken) =>
        await reader.ReadAsync(cancellationToken) ? new(reader.GetDateTime(0), reader.GetInt64(1)) : null;

    /// <summary>An entry's position in the audit log's sort order.</summary>
    private sealed record Place(DateTime At, long Id)
    {
        public string Cursor => Cursors.Of(At.Ticks, Id);

        public static Place? Read(string? cursor)
        {
            if (Cursors.Read(cursor, 2) is not [var ticks, var id]) return null;
            var at = Cursors.Number(ticks);
            return at >= 0 && at <= DateTime.MaxValue.Ticks ? new(new(at, DateTimeKind.Utc), Cursors.Number(id)) : throw new BadCursorException();
        }
    }

    /// <summary>Builds the search query: an inner query limits the entries scanned, and an outer query applies the filter.</summary>
    private sealed class Statement
    {
        private readonly NpgsqlBatchCommand _command = DatabaseReads.Sql("");
        private readonly StringBuilder _looked = new("SELECT * FROM audit_log WHERE true");
        private readonly StringBuilder _conditions = new("true");

        public Statement(TenantId tenant, AuditFilter filter, Place? after, int mostLooked)
        {
            _looked.Append(" AND tenant_id = ").Append(Parameter(tenant.Value));
            if (filter.Since is { } since) _looked.Append(" AND at >= ").Append(Parameter(since.UtcDateTime));
            if (filter.Until is { } until) _looked.Append(" AND at < ").Append(Parameter(until.UtcDateTime));
            if (after is not null) _looked.Append($" AND (at, audit_id) < ({Parameter(after.At)}, {Parameter(after.Id)})");
            _looked.Append(' ').Append(Order).Append(" LIMIT ").Append(Parameter(mostLooked));
            MostLooked = mostLooked;
        }

        private int MostLooked { get; }

        /// <summary>Adds the filter's conditions, and returns whether there were any.</summary>
        public bool Filter(AuditFilter filter)
        {
            Named("actor", filter.Actor);
            Named("action", filter.Action);
            Named("object", filter.Object);
            if (filter.ByPrograms)
                _conditions.Append($" AND (actor LIKE '{ServiceAccount.SubjectPrefix}%' OR action LIKE '{AgentCall.Prefix}%')");
            if (filter.Refused is { } refused) _conditions.Append(refused ? " AND outcome <> 'ok'" : " AND outcome = 'ok'");
            if (filter.Text is { } text)
                _conditions.Append(
                    $" AND concat_ws(' ', actor, action, object, outcome, ip, trace_id, detail) ILIKE {Parameter($"%{Escaped(text)}%")}"
                );
            return _conditions.Length > "true".Length;
        }

        public NpgsqlBatchCommand Select(int limit)
        {
            var most = Parameter(limit);
            _command.CommandText = $"""
                SELECT at, audit_id, actor, action, object, outcome, ip, trace_id, detail FROM ({_looked}) looked WHERE {_conditions} {Order} LIMIT {most}
                """;
            return _command;
        }

        /// <summary>
        /// Builds a query for the last scanned entry. It returns a row only if the scan limit was reached, so more entries may follow.
        /// </summary>
        public NpgsqlBatchCommand Last()
        {
            _command.CommandText = $"SELECT at, audit_id FROM ({_looked}) looked {Order} OFFSET {Parameter(MostLooked - 1)}";
            return _command;
        }

        private void Named(string column, string? name)
        {
            if (name is null) return;
            _conditions.Append(" AND ").Append(column);
            if (name.EndsWith('*')) _conditions.Append(" LIKE ").Append(Parameter(Escaped(name[..^1]) + "%"));
            else _conditions.Append(" = ").Append(Parameter(name));
        }

        private string Parameter(object value)
        {
            _command.Parameters.Add(new() { Value = value });
            return $"${_command.Parameters.Count}";
        }

        // Escapes LIKE wildcards so that user input is matched literally.
        private static string Escaped(string text) => text.Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("%", "\\%", StringComparison.Ordinal).Replace("_", "\\_", StringComparison.Ordinal);
    }
}

using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.BreakGlass;

/// <summary>Stores break-glass requests as versioned rows. Serves both the break-glass grain and API queries.</summary>
internal sealed class BreakGlassStore(DatabaseExecutor database) : IBreakGlassStore, IBreakGlassReader
{
    private const string InsertSql = """
        INSERT INTO break_glass (break_glass_id, tenant_id, version, state, undecided, requested_at, item) VALUES ($1, $2, $3, $4, $5, $6, $7::json)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateSql = """
        UPDATE break_glass SET version = $3, state = $4, undecided = $5, requested_at = $6, item = $7::json
        WHERE break_glass_id = $1 AND tenant_id = $2 AND version = $3 - 1 RETURNING 1
        """;

    private const string SelectPageSql = """
        SELECT item FROM break_glass WHERE tenant_id = $1 AND ($2::timestamptz IS NULL OR (requested_at, break_glass_id) < ($2, $3::text))
        ORDER BY requested_at DESC, break_glass_id DESC LIMIT $4
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<IReadOnlyList<StoredBreakGlass>> ListOpenItemsAsync(TenantId tenant) =>
        await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                "SELECT item, version FROM break_glass WHERE tenant_id = $1 AND undecided ORDER BY break_glass_id", tenant.Value),
            DatabaseExecutor.CreateListReader(reader => new StoredBreakGlass(DeserializeItem(reader.GetString(0)), reader.GetInt64(1))));

    public Task<StoredBreakGlass?> LoadItemAsync(TenantId tenant, string id) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("SELECT item, version FROM break_glass WHERE tenant_id = $1 AND break_glass_id = $2", tenant.Value, id),
            async (reader, token) => await reader.ReadAsync(token)
                ? new StoredBreakGlass(DeserializeItem(reader.GetString(0)), reader.GetInt64(1))
                : null
        );

    public ValueTask<AppendOutcome> SaveItemAsync(StoredBreakGlass row, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox)
    {
        var item = row.Item;
        return _write.ExecuteWriteAsync(
            item.TenantId.Value,
            row.Version == 1 ? InsertSql : UpdateSql,
            [
                item.BreakGlassId,
                item.TenantId.Value,
                row.Version,
                WireNames<BreakGlassState>.GetName(item.State),
                row.IsOpen,
                item.RequestedAt.UtcDateTime,
                JsonSerializer.Serialize(item, WireJson.Options),
            ],
            audit,
            outbox
        );
    }

    public async Task<Page<BreakGlassItem>> ListGrantsAsync(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var key = PageCursorCodec.DecodeCursor(cursor, 2);
        var before = key is null ? (DateTime?)null : ParseCursorTimestamp(key[0]);
        var command = DatabaseExecutor.CreateCommand(
            SelectPageSql, tenant.Value, new Npgsql.NpgsqlParameter<DateTime?> { TypedValue = before }, key?[1], limit + 1);
        var items = await database.QueryAsTenantAsync(
            tenant, command, DatabaseExecutor.CreateListReader(reader => DeserializeItem(reader.GetString(0))), cancellationToken);
        return PageCursorCodec.CreatePage(items, limit, i => i, i => PageCursorCodec.EncodeCursor(i.RequestedAt.UtcTicks, i.BreakGlassId));
    }

    public Task<BreakGlassItem?> FindByIdAsync(TenantId tenant, string id, CancellationToken cancellationToken)
        => database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand("SELECT item FROM break_glass WHERE tenant_id = $1 AND break_glass_id = $2", tenant.Value, id),
            async (reader, token) => await reader.ReadAsync(token) ? DeserializeItem(reader.GetString(0)) : null, cancellationToken);

    public async Task<IReadOnlyDictionary<string, BreakGlassItem>> FindByIdsAsync(
        TenantId tenant, IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        if (ids.Count == 0) return ImmutableDictionary<string, BreakGlassItem>.Empty;
        var command = DatabaseExecutor.CreateCommand(
            "SELECT break_glass_id, item FROM break_glass WHERE tenant_id = $1 AND break_glass_id = ANY ($2)", tenant.Value, ids.ToArray());
        var rows = await database.QueryAsTenantAsync(
            tenant, command, DatabaseExecutor.CreateListReader(row => (row.GetString(0), DeserializeItem(row.GetString(1)))), cancellationToken);
        return rows.ToDictionary(StringComparer.Ordinal);
    }

    private static DateTime ParseCursorTimestamp(string part)
    {
        var ticks = PageCursorCodec.ParseNumber(part);
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new(ticks, DateTimeKind.Utc) : throw new BadCursorException();
    }

    private static BreakGlassItem DeserializeItem(string json) => JsonSerializer.Deserialize<BreakGlassItem>(json, WireJson.Options)!;
}

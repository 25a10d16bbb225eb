using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Reads approval tasks for the approval inbox and for individual sessions.</summary>
internal sealed class ApprovalReader(DatabaseReads database) : IApprovalReader
{
    private const string Columns = """
        SELECT a.task, (SELECT s.approval_id FROM approval_tasks s WHERE s.escalated_from = a.approval_id AND s.tenant_id = a.tenant_id LIMIT 1)
        FROM approval_tasks a WHERE a.tenant_id = $1
        """;

    private const string Paged = $"{Columns} AND ($5::bigint IS NULL OR a.session_id = $5)";

    // Open tasks are sorted by earliest expiry. All other lists are sorted newest first.
    private const string Open = $"""
        {Paged} AND a.undecided AND ($2::timestamptz IS NULL OR (a.expires_at, a.approval_id) > ($2, $3::text))
        ORDER BY a.expires_at, a.approval_id LIMIT $4
        """;

    private const string Rest = $"""
        {Paged} AND ($6 OR NOT a.undecided) AND ($2::timestamptz IS NULL OR (a.requested_at, a.approval_id) < ($2, $3::text))
        ORDER BY a.requested_at DESC, a.approval_id DESC LIMIT $4
        """;

    private const string OfOneSession = $"{Columns} AND a.session_id = $2 ORDER BY a.ordinal";

    private readonly EarlierSteps _earlier = new(database);

    public async Task<Page<ApprovalItem>> List(TenantId tenant, ApprovalFilter filter, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var key = Cursors.Read(cursor, 2);
        var at = key is null ? (DateTime?)null : InstantOf(key[0]);
        List<object?> parameters =
        [
            tenant.Value, new NpgsqlParameter<DateTime?> { TypedValue = at }, key?[1], limit + 1,
            new NpgsqlParameter<long?> { TypedValue = filter.Session?.Value },
        ];
        var isOpen = filter.State == "open";
        if (!isOpen) parameters.Add(filter.State == "all");
        var items = await database.AsTenantAsync(tenant, DatabaseReads.Sql(isOpen ? Open : Rest, parameters), ReadAsync, cancellationToken);
        var next = items.Count > limit ? CursorAfter(items[limit - 1], isOpen) : null;
        ImmutableArray<ApprovalItem> page = [.. items.Take(limit)];
        return new(filter.WithFindings ? await _earlier.AddTo(tenant, page, cancellationToken) : page, next);
    }

    private static string CursorAfter(ApprovalItem last, bool isOpen) =>
        Cursors.Of((isOpen ? last.ExpiresAt!.Value : last.RequestedAt).UtcTicks, last.ApprovalId);

    public async Task<IReadOnlyList<ApprovalItem>> OfSession(TenantId tenant, SessionId session, CancellationToken cancellationToken)
        => await database.AsTenantAsync(tenant, DatabaseReads.Sql(OfOneSession, tenant.Value, session.Value), ReadAsync, cancellationToken);

    private static DateTime InstantOf(string part)
    {
        var ticks = Cursors.Number(part);
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new(ticks, DateTimeKind.Utc) : throw new BadCursorException();
    }

    private static async Task<List<ApprovalItem>> ReadAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var items = new List<ApprovalItem>();
        while (await reader.ReadAsync(cancellationToken))
            items.Add(new(ApprovalRows.Parse(reader.GetString(0)), reader.TextOrNull(1) is { } id ? new ApprovalId(id) : null));
        return items;
    }
}

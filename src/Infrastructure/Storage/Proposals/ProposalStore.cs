using Cavra.Actors.Domain.Proposals;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Proposals;

/// <summary>Stores proposals as JSON documents. A decision applies only while the <c>state</c> column is <c>open</c>.</summary>
internal class ProposalStore<T>(DatabaseExecutor database, string table) : IProposalStore<T>
    where T : Proposal
{
    protected DatabaseExecutor Database => database;

    protected FencedWriter Writer { get; } = new(database);

    /// <summary>Additional columns for large texts, so that listing proposals does not read them.</summary>
    protected virtual IReadOnlyList<string> TextColumns => [];

    public virtual async Task<Page<T>> ListAsync(
        TenantId tenant, ProposalState? state, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            $"""
            SELECT proposal::text, proposal_seq FROM {table}
            WHERE tenant_id = $1 AND ($2::text IS NULL OR state = $2) AND ($3::bigint IS NULL OR proposal_seq < $3)
            ORDER BY proposal_seq DESC LIMIT $4
            """,
            tenant.Value, WireNames<ProposalState>.GetName(state), PageCursorCodec.DecodeNumberCursor(cursor), limit + 1);
        var rows = await database.QueryAsTenantAsync(
            tenant, command, DatabaseExecutor.CreateListReader(r => (Proposal: ReadDocument(r, 0), Seq: r.GetInt64(1))), cancellationToken);
        return PageCursorCodec.CreatePage(rows, limit, r => r.Proposal, r => PageCursorCodec.EncodeCursor(r.Seq));
    }

    public virtual async Task<T?> FindAsync(TenantId tenant, string id, CancellationToken cancellationToken)
    {
        var columns = string.Join(", ", TextColumns.Prepend("proposal::text"));
        var command = DatabaseExecutor.CreateCommand($"SELECT {columns} FROM {table} WHERE tenant_id = $1 AND proposal_id = $2", tenant.Value, id);
        var matches = await database.QueryAsTenantAsync(
            tenant, command, DatabaseExecutor.CreateListReader(r => WithTexts(ReadDocument(r, 0), i => r.GetString(i + 1))), cancellationToken);
        return matches.SingleOrDefault();
    }

    public Task<bool> TryAddAsync(T proposal, AuditEntry audit)
    {
        var columns = string.Concat(TextColumns.Select(name => $", {name}"));
        var values = string.Concat(TextColumns.Select((_, i) => $", ${i + 5}"));
        var insert = $"""
            INSERT INTO {table} (tenant_id, proposal_id, state, proposal{columns})
            SELECT $1, $2, $3, $4::jsonb{values}
            WHERE (SELECT count(*) FROM {table} WHERE tenant_id = $1 AND state = 'open') < {ProposalTraits.For(proposal).MaxOpen}
            RETURNING 1
            """;
        return Writer.TrySaveAsync(
            audit.Tenant.Value, insert, [.. CreateParameters(proposal, audit), .. GetTexts(proposal)], [audit],
            outbox: [ProposalNotificationBuilder.BuildOpenedRow(audit.Tenant, proposal)]);
    }

    public virtual Task<bool> TrySaveDecisionAsync(T decided, AuditEntry audit) => Writer.TrySaveAsync(
        audit.Tenant.Value,
        $"UPDATE {table} SET state = $3, proposal = $4::jsonb WHERE tenant_id = $1 AND proposal_id = $2 AND state = 'open' RETURNING 1",
        CreateParameters(decided, audit),
        [audit]);

    /// <summary>Returns the values of <see cref="TextColumns"/>.</summary>
    protected virtual IReadOnlyList<string?> GetTexts(T proposal) => [];

    /// <summary>
    /// Returns a copy of the proposal with its large texts replaced. <paramref name="getText"/> returns the value for each index of
    /// <see cref="TextColumns"/>.
    /// </summary>
    protected virtual T WithTexts(T proposal, Func<int, string?> getText) => proposal;

    /// <summary>Creates the SQL parameters $1 to $4: tenant, ID, state and document.</summary>
    protected object?[] CreateParameters(T proposal, AuditEntry audit) =>
    [
        audit.Tenant.Value, proposal.ProposalId, proposal.State.ToWireName(),
        JsonSerializer.Serialize(WithTexts(proposal, _ => null), WireJson.Options),
    ];

    protected static T ReadDocument(NpgsqlDataReader row, int column) => JsonSerializer.Deserialize<T>(row.GetString(column), WireJson.Options)!;
}

using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Runbooks;

/// <summary>Proposals as documents; the state stands beside them as the fence of a decision.</summary>
internal sealed class RunbookProposalStore(DatabaseReads database) : IRunbookProposals
{
    private const string Select = "SELECT proposal_seq, proposal::text FROM runbook_proposals WHERE tenant_id = $1";

    private static readonly string Insert = $"""
        INSERT INTO runbook_proposals (tenant_id, proposal_id, state, proposal)
        SELECT $1, $2, $3, $4::jsonb
        WHERE (SELECT count(*) FROM runbook_proposals WHERE tenant_id = $1 AND state = 'open') < {RunbookProposal.MaxOpen}
        RETURNING 1
        """;

    private const string Update = """
        UPDATE runbook_proposals SET state = $3, proposal = $4::jsonb WHERE tenant_id = $1 AND proposal_id = $2 AND state = 'open' RETURNING 1
        """;

    private readonly FencedWrite _write = new(database);

    public async Task<Page<RunbookProposal>> List(
        TenantId tenant,
        ProposalState? state,
        int limit,
        string? cursor,
        CancellationToken cancellationToken
    )
    {
        var command = DatabaseReads.Sql(
            $"{Select} AND ($2::text IS NULL OR state = $2) AND ($3::bigint IS NULL OR proposal_seq < $3) ORDER BY proposal_seq DESC LIMIT $4",
            tenant.Value, WireNames<ProposalState>.Name(state), Cursors.Single(cursor), limit + 1);
        var rows = await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(Read), cancellationToken);
        return Cursors.Page(rows, limit, r => r.Proposal, r => Cursors.Of(r.Seq));
    }

    public async Task<RunbookProposal?> Find(TenantId tenant, string id, CancellationToken cancellationToken) =>
        (await database.AsTenantAsync(
            tenant, DatabaseReads.Sql(Select + " AND proposal_id = $2", tenant.Value, id), DatabaseReads.ListOf(Read), cancellationToken))
            .SingleOrDefault().Proposal;

    public Task<bool> Add(RunbookProposal proposal, AuditEntry audit) => Write(Insert, proposal, audit);

    public Task<bool> Decide(RunbookProposal decided, AuditEntry audit) => Write(Update, decided, audit);

    private Task<bool> Write(string fence, RunbookProposal proposal, AuditEntry audit) => _write.SaveAsync(
        audit.Tenant.Value, fence,
        [audit.Tenant.Value, proposal.ProposalId, proposal.State.WireName(), JsonSerializer.Serialize(proposal, WireJson.Options)], [audit]);

    private static (long Seq, RunbookProposal Proposal) Read(NpgsqlDataReader row) =>
        (row.GetInt64(0), JsonSerializer.Deserialize<RunbookProposal>(row.GetString(1), WireJson.Options)!);
}

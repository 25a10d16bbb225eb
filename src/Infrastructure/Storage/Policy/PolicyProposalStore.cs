using System.Collections.Frozen;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Policy;

/// <summary>Proposed changes of policy, and the accepted one of each tenant.</summary>
internal sealed class PolicyProposalStore(DatabaseReads database) : IPolicyProposals, IRegistryReader<AcceptedPolicy>
{
    private static readonly string Insert = $"""
        INSERT INTO policy_proposals (tenant_id, proposal_id, state, proposal, data, former)
        SELECT $1, $2, $3, $4::jsonb, $5, $6
        WHERE (SELECT count(*) FROM policy_proposals WHERE tenant_id = $1 AND state = 'open') < {PolicyProposal.MaxOpen}
        RETURNING 1
        """;

    private const string Decline = """
        UPDATE policy_proposals SET state = $3, proposal = $4::jsonb WHERE tenant_id = $1 AND proposal_id = $2 AND state = 'open' RETURNING 1
        """;

    // The proposal is locked first: of a decline at the same moment, one finds it decided. Of two proposals that replace one text, one is stored.
    private const string Accept = """
        INSERT INTO policies AS p (tenant_id, revision, proposal_id, digest)
        SELECT $1, 1, proposal_id, $5 FROM (
            SELECT proposal_id FROM policy_proposals WHERE tenant_id = $1 AND proposal_id = $2 AND state = 'open' FOR UPDATE
        ) open
        ON CONFLICT (tenant_id) DO UPDATE SET revision = p.revision + 1, proposal_id = excluded.proposal_id, digest = excluded.digest
        WHERE p.digest = $6
        RETURNING 1
        """;

    private const string Accepted = """
        , decided AS (
            UPDATE policy_proposals SET state = $3, proposal = $4::jsonb WHERE tenant_id = $1 AND proposal_id = $2 AND EXISTS (SELECT FROM won)
        )
        """;

    private const string SelectSourceChanges = $"""
        SELECT a.at, a.action, a.actor, coalesce(a.detail, ''), s.owner
        FROM audit_log a LEFT JOIN directory_subjects s ON s.tenant_id = a.tenant_id AND s.subject = a.actor
        WHERE a.tenant_id = $1 AND a.object = $2 AND a.action IN ('{SourceChange.PutAction}', '{SourceChange.RemoveAction}')
        ORDER BY a.audit_id
        """;

    private readonly FencedWrite _write = new(database);

    public async Task<Page<PolicyProposal>> List(
        TenantId tenant, ProposalState? state, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(
            """
            SELECT proposal_seq, proposal::text FROM policy_proposals
            WHERE tenant_id = $1 AND ($2::text IS NULL OR state = $2) AND ($3::bigint IS NULL OR proposal_seq < $3)
            ORDER BY proposal_seq DESC LIMIT $4
            """,
            tenant.Value, WireNames<ProposalState>.Name(state), Cursors.Single(cursor), limit + 1);
        var rows = await database.AsTenantAsync(
            tenant, command, DatabaseReads.ListOf(r => (Seq: r.GetInt64(0), Proposal: Read(r, 1))), cancellationToken);
        var page = Cursors.Page(rows, limit, r => r.Proposal, r => Cursors.Of(r.Seq));
        return page with { Items = await AddSourceEditorsAsync(tenant, page.Items, cancellationToken) };
    }

    public async Task<PolicyProposal?> Find(TenantId tenant, string id, CancellationToken cancellationToken)
    {
        var found = await database.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(
                "SELECT proposal::text, data, former FROM policy_proposals WHERE tenant_id = $1 AND proposal_id = $2", tenant.Value, id),
            DatabaseReads.ListOf(r => Read(r, 0) with { Data = r.GetString(1), Former = r.GetString(2) }),
            cancellationToken);
        return (await AddSourceEditorsAsync(tenant, found, cancellationToken)).SingleOrDefault();
    }

    public Task<bool> Add(PolicyProposal proposal, AuditEntry audit) =>
        _write.SaveAsync(audit.Tenant.Value, Insert, [.. Row(proposal, audit), proposal.Data, proposal.Former], [audit]);

    public Task<bool> Decide(PolicyProposal decided, AuditEntry audit) => decided.State == ProposalState.Accepted
        ? _write.SaveAsync(audit.Tenant.Value, Accept, [.. Row(decided, audit), decided.Revision, decided.Replaces], [audit], Accepted)
        : _write.SaveAsync(audit.Tenant.Value, Decline, Row(decided, audit), [audit]);

    public Task<IReadOnlyDictionary<TenantId, long>> Revisions(CancellationToken cancellationToken) =>
        database.RevisionsAsync("SELECT tenant_id, revision FROM policies", cancellationToken);

    public Task<Registry<AcceptedPolicy>> Load(TenantId tenant, CancellationToken cancellationToken) => database.AsSystemAsync(
        DatabaseReads.Sql(
            """
            SELECT p.revision, q.data, q.proposal::text FROM policies p JOIN policy_proposals q USING (tenant_id, proposal_id) WHERE p.tenant_id = $1
            """,
            tenant.Value),
        async (rows, token) =>
        {
            await rows.ReadAsync(token);
            var policy = new AcceptedPolicy(rows.GetString(1), Read(rows, 2));
            return new Registry<AcceptedPolicy>(
                tenant, rows.GetInt64(0), new Dictionary<string, AcceptedPolicy> { [AcceptedPolicy.Name] = policy }.ToFrozenDictionary());
        },
        cancellationToken);

    // A decision stores the editors with the proposal. Open proposals, and those that an earlier release decided, get them from the audit log.
    private async Task<ImmutableArray<PolicyProposal>> AddSourceEditorsAsync(
        TenantId tenant, IReadOnlyList<PolicyProposal> proposals, CancellationToken cancellationToken)
    {
        var changes = new Dictionary<string, IReadOnlyList<SourceChange>>(StringComparer.Ordinal);
        foreach (var source in proposals.Where(p => p.SourceEditors is null).Select(p => p.GetSourceName()).OfType<string>().Distinct())
        {
            changes[source] = await database.AsTenantAsync(
                tenant,
                DatabaseReads.Sql(SelectSourceChanges, tenant.Value, source),
                DatabaseReads.ListOf(r => new SourceChange(new(r.GetDateTime(0)), r.GetString(1), r.GetString(2), r.GetString(3), r.TextOrNull(4))),
                cancellationToken);
        }

        return
        [
            .. proposals.Select(p => p.SourceEditors is null && p.GetSourceName() is { } source
                ? p with { SourceEditors = SourceChange.FindEditors(p, changes[source]) }
                : p),
        ];
    }

    // The texts stand in columns of their own, so that lists need not read them.
    private static object?[] Row(PolicyProposal proposal, AuditEntry audit) =>
    [
        audit.Tenant.Value, proposal.ProposalId, proposal.State.WireName(),
        JsonSerializer.Serialize(proposal with { Data = null, Former = null }, WireJson.Options),
    ];

    private static PolicyProposal Read(NpgsqlDataReader row, int column) =>
        JsonSerializer.Deserialize<PolicyProposal>(row.GetString(column), WireJson.Options)!;
}

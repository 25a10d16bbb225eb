using System.Collections.Frozen;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Proposals;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Policy;

/// <summary>Stores policy proposals and each tenant's accepted policy.</summary>
internal sealed class PostgresPolicyProposalStore(DatabaseExecutor database)
    : ProposalStore<PolicyProposal>(database, "policy_proposals"), IRegistryReader<AcceptedPolicy>, IInitialPresetStore
{
    // Locks the proposal first, so only one of a concurrent accept and decline succeeds. If two proposals replace the same policy text,
    // only one is stored.
    private const string UpsertPolicySql = """
        INSERT INTO policies AS p (tenant_id, revision, proposal_id, digest)
        SELECT $1, 1, proposal_id, $5 FROM (
            SELECT proposal_id FROM policy_proposals WHERE tenant_id = $1 AND proposal_id = $2 AND state = 'open' FOR UPDATE
        ) open
        ON CONFLICT (tenant_id) DO UPDATE SET revision = p.revision + 1, proposal_id = excluded.proposal_id, digest = excluded.digest
        WHERE p.digest = $6
        RETURNING 1
        """;

    private const string MarkAcceptedSql = """
        , decided AS (
            UPDATE policy_proposals SET state = $3, proposal = $4::jsonb, data = coalesce($7::text, data), former = coalesce($8::text, former),
                predates_whole_preset = predates_whole_preset AND data = coalesce($7::text, data)
            WHERE tenant_id = $1 AND proposal_id = $2 AND EXISTS (SELECT FROM won)
        )
        """;

    private const string IsTenantNewSql = """
        NOT EXISTS (SELECT FROM policies WHERE tenant_id = $1)
        AND NOT EXISTS (SELECT FROM established_tenants WHERE tenant_id = $1)
        AND NOT EXISTS (SELECT FROM execution_sessions WHERE tenant_id = $1 AND environment = 'prod')
        """;

    // The primary key lets only one of several concurrent choices succeed.
    private const string InsertFirstPolicySql = $"""
        INSERT INTO policies (tenant_id, revision, proposal_id, digest) SELECT $1, 1, $2, $5 WHERE {IsTenantNewSql}
        ON CONFLICT (tenant_id) DO NOTHING
        RETURNING 1
        """;

    private const string InsertAcceptedProposalSql = """
        , recorded AS (
            INSERT INTO policy_proposals (tenant_id, proposal_id, state, proposal, data, former) SELECT $1, $2, $3, $4::jsonb, $6, $7 FROM won
        )
        """;

    private const string SelectSourceChangesSql = $"""
        SELECT a.at, a.action, a.actor, coalesce(a.detail, ''), s.owner
        FROM audit_log a LEFT JOIN directory_subjects s ON s.tenant_id = a.tenant_id AND s.subject = a.actor
        WHERE a.tenant_id = $1 AND a.object = $2 AND a.action IN ('{SourceAuditChange.PutAction}', '{SourceAuditChange.RemoveAction}')
        ORDER BY a.audit_id
        """;

    protected override IReadOnlyList<string> TextColumns { get; } = ["data", "former"];

    public override async Task<Page<PolicyProposal>> ListAsync(
        TenantId tenant, ProposalState? state, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var page = await base.ListAsync(tenant, state, limit, cursor, cancellationToken);
        return page with { Items = await AddSourceEditorsAsync(tenant, page.Items, cancellationToken) };
    }

    public override async Task<PolicyProposal?> FindAsync(TenantId tenant, string id, CancellationToken cancellationToken)
    {
        var proposal = await base.FindAsync(tenant, id, cancellationToken);
        return proposal is null ? null : (await AddSourceEditorsAsync(tenant, [proposal], cancellationToken))[0];
    }

    public override Task<bool> TrySaveDecisionAsync(PolicyProposal decided, AuditEntry audit) => decided.State == ProposalState.Accepted
        ? Writer.TrySaveAsync(
            audit.Tenant.Value, UpsertPolicySql, [.. CreateParameters(decided, audit), decided.Revision, decided.Replaces, .. GetTexts(decided)],
            [audit], MarkAcceptedSql)
        : base.TrySaveDecisionAsync(decided, audit);

    public Task<bool> IsTenantNewAsync(TenantId tenant, CancellationToken cancellationToken) => Database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand($"SELECT {IsTenantNewSql}", tenant.Value),
        async (rows, token) => await rows.ReadAsync(token) && rows.GetBoolean(0),
        cancellationToken);

    public Task<bool> TryActivateAsync(PolicyProposal accepted, AuditEntry audit) => Writer.TrySaveAsync(
        audit.Tenant.Value, InsertFirstPolicySql, [.. CreateParameters(accepted, audit), accepted.Revision, .. GetTexts(accepted)], [audit],
        InsertAcceptedProposalSql);

    public Task<IReadOnlyDictionary<TenantId, long>> GetRevisionsAsync(CancellationToken cancellationToken) =>
        Database.QueryRevisionsAsync("SELECT tenant_id, revision FROM policies", cancellationToken);

    public Task<Registry<AcceptedPolicy>> LoadRegistryAsync(TenantId tenant, CancellationToken cancellationToken) => Database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(
            """
            SELECT p.revision, q.data, q.proposal::text, q.predates_whole_preset
            FROM policies p JOIN policy_proposals q USING (tenant_id, proposal_id) WHERE p.tenant_id = $1
            """,
            tenant.Value),
        async (rows, token) =>
        {
            await rows.ReadAsync(token);
            var policy = new AcceptedPolicy(rows.GetString(1), ReadDocument(rows, 2)) { PredatesWholePreset = rows.GetBoolean(3) };
            return new Registry<AcceptedPolicy>(
                tenant, rows.GetInt64(0), new Dictionary<string, AcceptedPolicy> { [AcceptedPolicy.Name] = policy }.ToFrozenDictionary());
        },
        cancellationToken);

    protected override IReadOnlyList<string?> GetTexts(PolicyProposal proposal) => [proposal.Data, proposal.Former];

    protected override PolicyProposal WithTexts(PolicyProposal proposal, Func<int, string?> getText) =>
        proposal with { Data = getText(0), Former = getText(1) };

    // Deciding a proposal stores its source editors. For open proposals, and those decided by an earlier release, derive the editors from
    // the audit log.
    private async Task<ImmutableArray<PolicyProposal>> AddSourceEditorsAsync(
        TenantId tenant, IReadOnlyList<PolicyProposal> proposals, CancellationToken cancellationToken)
    {
        var changes = new Dictionary<string, IReadOnlyList<SourceAuditChange>>(StringComparer.Ordinal);
        foreach (var source in proposals.Where(p => p.SourceEditors is null).Select(p => p.GetSourceName()).OfType<string>().Distinct())
        {
            changes[source] = await Database.QueryAsTenantAsync(
                tenant,
                DatabaseExecutor.CreateCommand(SelectSourceChangesSql, tenant.Value, source),
                DatabaseExecutor.CreateListReader(
                    r => new SourceAuditChange(new(r.GetDateTime(0)), r.GetString(1), r.GetString(2), r.GetString(3), r.GetStringOrNull(4))),
                cancellationToken);
        }

        return
        [
            .. proposals.Select(p => p.SourceEditors is null && p.GetSourceName() is { } source
                ? p with { SourceEditors = SourceAuditChange.FindEditors(p, changes[source]) }
                : p),
        ];
    }
}

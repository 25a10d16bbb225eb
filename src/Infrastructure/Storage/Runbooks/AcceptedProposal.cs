using System.Text.Json.Nodes;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Runbooks;

/// <summary>
/// Builds the SQL that accepts a proposal in the same statement that stores its runbook version. The proposal is locked first, so a
/// concurrent decline either wins and no version is stored, or finds the proposal already accepted.
/// </summary>
internal static class AcceptedProposal
{
    private static readonly string Accepted = WireNames<ProposalState>.Name(ProposalState.Accepted);

    /// <summary>
    /// Returns the common table expressions that lock and accept the proposal. Returns null and an empty string if there is no proposal.
    /// </summary>
    public static (string? Open, string Decide) Statements(
        ProposalAcceptance? accepts, RunbookDocument document, NpgsqlParameterCollection parameters, ref int next)
    {
        if (accepts is null) return (null, "");
        var decision = new JsonObject
        {
            ["state"] = Accepted,
            ["decided_by"] = document.CreatedBy,
            ["decided_at"] = JsonSerializer.SerializeToNode(document.CreatedAt, WireJson.Options),
            ["notes"] = accepts.Notes,
        };
        parameters.Add(new() { Value = accepts.ProposalId });
        parameters.Add(new() { Value = decision.ToJsonString() });
        var (id, decided) = (next++, next++);
        return (
            $"""
            open AS MATERIALIZED (SELECT 1 FROM runbook_proposals WHERE tenant_id = $1 AND proposal_id = ${id} AND state = 'open' FOR UPDATE),
            """,
            $"""
            decided AS (UPDATE runbook_proposals SET state = '{Accepted}', proposal = proposal || ${decided}::jsonb
            WHERE tenant_id = $1 AND proposal_id = ${id} AND EXISTS (SELECT FROM head)),
            """
        );
    }

    /// <summary>Creates the audit entry for the acceptance, which accompanies the entry for the stored version.</summary>
    public static AuditEntry Audit(AuditEntry stored, RunbookDocument document, ProposalAcceptance accepts) =>
        stored with { Action = "runbook.proposal.accept", Object = document.RunbookId, Detail = accepts.ProposalId };
}

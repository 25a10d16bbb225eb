using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Stores proposed runbooks, and the admins' decisions on them.</summary>
public sealed class RunbookProposalService(
    IGrainFactory grains, IProposalStore<RunbookProposal> store, IRemovedSubjects removals, TimeProvider time)
    : ProposalService<RunbookProposal>(store, removals, time)
{
    /// <summary>Stores a validated proposal.</summary>
    public async Task<EditResult<RunbookProposal>> ProposeRunbookAsync(ChangeAuthor author, RunbookProposal request)
    {
        var now = Time.GetUtcNow();
        var proposal = request with { ProposedBy = author.Actor.Subject, ProposedAt = now };
        return await Store.TryAddAsync(proposal, author.CreateAuditEntry(now, "runbook.propose", proposal.RunbookId, proposal.ProposalId))
            ? new(proposal) { IsNew = true }
            : RefuseTooManyProposals(RunbookProposal.MaxOpenPerTenant);
    }

    /// <inheritdoc/>
    protected override AuditEntry CreateDecisionEntry(ChangeAuthor author, RunbookProposal decided, DateTimeOffset now)
    {
        var action = decided.State == ProposalState.Accepted ? "runbook.proposal.accept" : "runbook.proposal.decline";
        return author.CreateAuditEntry(now, action, decided.RunbookId, decided.ProposalId);
    }

    /// <summary>Stores the runbook and the acceptance in one transaction. Returns null if the same text is already stored.</summary>
    protected override async Task<EditResult<RunbookProposal>?> BeginAcceptanceAsync(
        ChangeAuthor author, RunbookProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        var request = new PutRunbook(author.Actor, proposal.RunbookId, proposal.Source, "application/yaml", null, author.TraceId)
        {
            Accepts = new(proposal.ProposalId, notes) { IsSelfApproved = author.IsConfirmedByOwner },
        };
        var reply = await grains.GetGrain<IRunbookCatalog>(author.Actor.Tenant.Value).SaveRunbookAsync(request);
        if (reply.Unchanged) return null;
        if (reply.Problems is [var problem, ..])
            return EditResult<RunbookProposal>.ForInvalidField("source", $"line {problem.Line}: {problem.Message}");

        var current = await Store.FindAsync(author.Actor.Tenant, proposal.ProposalId, cancellationToken);
        if (current is null) return EditResult<RunbookProposal>.FromRefusal(ApiError.NotFound, "The proposal was not found.");
        if (reply.Refusal is null) return new(current);
        return new(null, current.State == ProposalState.Open ? reply.Refusal : AlreadyDecidedRefusal);
    }
}

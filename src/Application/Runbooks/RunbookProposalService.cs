using Cavra.Actors.Application.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Stores proposed runbooks, and the admins' decisions on them.</summary>
public sealed class RunbookProposalService(IGrainFactory grains, IRunbookProposals proposals, TimeProvider time)
{
    private static readonly Refusal AlreadyDecided = Refusal.Of(ApiError.ProposalDecided, "This proposal has already been accepted or declined.");

    /// <summary>Stores a validated proposal.</summary>
    public async Task<Edit<RunbookProposal>> ProposeAsync(Author author, RunbookProposal request)
    {
        var now = time.GetUtcNow();
        var proposal = request with { ProposedBy = author.Actor.Subject, ProposedAt = now };
        return await proposals.Add(proposal, author.CreateAuditEntry(now, "runbook.propose", proposal.RunbookId, proposal.ProposalId))
            ? new(proposal) { IsNew = true }
            : Edit<RunbookProposal>.Refused(ApiError.TooManyProposals, $"{RunbookProposal.MaxOpen} proposals are already waiting for an admin.");
    }

    /// <summary>Accepts or declines an open proposal. Accepting it stores the runbook as a new version.</summary>
    public async Task<Edit<RunbookProposal>> DecideAsync(
        Author author, RunbookProposal proposal, ProposalState state, string? notes, CancellationToken cancellationToken)
    {
        var accepts = state == ProposalState.Accepted;
        if (proposal.State != ProposalState.Open) return new(null, AlreadyDecided);
        if (accepts && await StoreRunbookAsync(author, proposal, notes, cancellationToken) is { } outcome) return outcome;

        var now = time.GetUtcNow();
        var decided = proposal with { State = state, DecidedBy = author.Actor.Subject, DecidedAt = now, Notes = notes };
        var entry = author.CreateAuditEntry(
            now, accepts ? "runbook.proposal.accept" : "runbook.proposal.decline", proposal.RunbookId, proposal.ProposalId);
        return await proposals.Decide(decided, entry) ? new(decided) : new(null, AlreadyDecided);
    }

    /// <summary>Stores the runbook and the acceptance in one transaction. Returns null if the same text is already stored.</summary>
    private async Task<Edit<RunbookProposal>?> StoreRunbookAsync(
        Author author, RunbookProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        var request = new PutRunbook(author.Actor, proposal.RunbookId, proposal.Source, "application/yaml", null, author.TraceId)
        {
            Accepts = new(proposal.ProposalId, notes),
        };
        var reply = await grains.GetGrain<IRunbookCatalog>(author.Actor.Tenant.Value).Put(request);
        if (reply.Unchanged) return null;
        if (reply.Problems is [var problem, ..]) return Edit<RunbookProposal>.Invalid("source", $"line {problem.Line}: {problem.Message}");

        var current = await proposals.Find(author.Actor.Tenant, proposal.ProposalId, cancellationToken);
        if (current is null) return Edit<RunbookProposal>.Refused(ApiError.NotFound, "The proposal was not found.");
        if (reply.Refusal is null) return new(current);
        return new(null, current.State == ProposalState.Open ? reply.Refusal : AlreadyDecided);
    }
}

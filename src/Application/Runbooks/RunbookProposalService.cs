using Cavra.Actors.Access;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sources;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Validates proposed runbooks, and saves the accepted ones.</summary>
public sealed class RunbookProposalService(
    IGrainFactory grains, IProposalStore<RunbookProposal> store, AccessMapProvider access, ProposedRunbookAuthorizer authorizer,
    IRemovedSubjects removals, TimeProvider time) : ProposalService<RunbookProposal>(store, removals, time)
{
    private const string MediaType = "application/yaml";

    /// <summary>Opens a proposal if the runbook is valid and its author may read it.</summary>
    /// <param name="errors">The errors that the request is already known to have.</param>
    public async Task<EditResult<RunbookProposal>> ProposeRunbookAsync(
        ChangeAuthor author, string runbookId, string source, string reason, FieldErrors errors)
    {
        var actor = author.Actor;
        var map = await access.GetMapAsync(actor.Tenant);
        var scope = AccessScope.ForRunbook(runbookId);
        if (!map.CanReadDefinition(actor, scope)) return new(null, map.Check(actor, AccessPermission.View, scope));
        if (!errors.Contains("source")) await ValidateAsync(actor.Tenant, runbookId, source, errors);
        if (errors.HasErrors) return new(null, errors.ToRefusal());
        return await Store.OpenAsync(author, new RunbookProposal
        {
            ProposalId = ProposalOpener.CreateId("prop"),
            RunbookId = runbookId,
            Source = source,
            Reason = reason,
            ProposedBy = actor.Subject,
            ProposedAt = Time.GetUtcNow(),
        });
    }

    /// <inheritdoc/>
    public override async Task<RunbookProposal?> PresentAsync(Actor reader, RunbookProposal proposal, CancellationToken cancellationToken) =>
        authorizer.CanRead(await access.GetMapAsync(reader.Tenant), reader, proposal) ? proposal : null;

    /// <inheritdoc/>
    public override (string Title, string Change) DescribeChange(RunbookProposal proposal) =>
        ($"Save the runbook {proposal.RunbookId}", proposal.Source);

    /// <summary>The catalog stores a new version and the acceptance in one transaction.</summary>
    protected override async Task<EditResult<RunbookProposal>> AcceptAsync(
        ChangeAuthor admin, RunbookProposal proposal, string? notes, CancellationToken cancellationToken)
    {
        var request = new PutRunbook(admin.Actor, proposal.RunbookId, proposal.Source, MediaType, null, admin.TraceId)
        {
            Accepts = new(proposal.ProposalId, notes) { IsSelfApproved = admin.IsConfirmedByOwner },
        };
        var reply = await grains.GetGrain<IRunbookCatalog>(admin.Actor.Tenant.Value).SaveRunbookAsync(request);
        if (reply.Unchanged) return await SaveDecisionAsync(admin, proposal, ProposalState.Accepted, notes);
        if (reply.Problems is [var problem, ..])
            return EditResult<RunbookProposal>.ForInvalidField("source", $"line {problem.Line}: {problem.Message}");

        var current = await Store.FindAsync(admin.Actor.Tenant, proposal.ProposalId, cancellationToken);
        if (current is null) return EditResult<RunbookProposal>.FromRefusal(ApiError.NotFound, "The proposal was not found.");
        if (reply.Refusal is null) return new(current);
        return new(null, current.State == ProposalState.Open ? reply.Refusal : AlreadyDecidedRefusal);
    }

    private async Task ValidateAsync(TenantId tenant, string runbookId, string source, FieldErrors errors)
    {
        foreach (var secret in HardcodedSecretFinding.FindSecrets(source).Take(FileProblem.MaxPerCommit))
            errors.Fail("source", secret.ToString());
        if (errors.Contains("source")) return;
        foreach (var problem in await grains.GetGrain<IRunbookCatalog>(tenant.Value).ValidateRunbookAsync(source, MediaType))
            errors.Fail("source", RunbookProblemFormatter.Format(problem));
        if (errors.Contains("source") || errors.Contains("runbook_id")) return;
        if (RunbookLoader.ReadRunbookId(source) is { } statedId && statedId != runbookId)
            errors.Fail("runbook_id", $"does not match the ID in the runbook source ({statedId})");
    }
}

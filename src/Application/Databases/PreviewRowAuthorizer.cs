using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Approvals;
using Cavra.Actors.Databases;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Databases;

/// <summary>Keeps a preview from serving as a query that nobody has approved.</summary>
public sealed class PreviewRowAuthorizer(
    IApprovalReader approvals, VoteAuthorizer votes, IGrantStore grants, IRegistryDirectory<InventoryDatabase> databases, PolicyDataProvider policies,
    TimeProvider time)
{
    public const string Notice =
        "Queries on this database need approval, so you see a preview's rows and database messages only after the approval, or under a read grant.";

    private const int MaxGrants = 100;

    /// <summary>Returns a preview's first page with only its counts. A message can quote a value, as a failed cast does.</summary>
    public static SqlResultPage WithholdRows(SqlResultPage page) =>
        new(1, HasMore: false, page.Tables.RemoveAll(table => !table.IsSummary), [Notice]) { FailedStatement = page.FailedStatement };

    /// <summary>Returns whether an actor who may see the database's results may already see those of this step.</summary>
    public async Task<bool> CanSeeRowsAsync(Actor actor, SessionView run, StepView step, CancellationToken cancellationToken)
    {
        var unnumbered = SqlResultService.FindShownPreview(step);
        if (step.Database is not { } database || (step.ServesStep ?? unnumbered?.StepNumber) is not { } change)
            return true;
        if (step.Command.Argv is [SqlScript.PrecheckCommand])
            return true;
        if (actor.HasRole(Roles.Auditor) && actor.Person != (run.RequestedByOwner ?? run.RequestedBy))
            return true;
        var policy = policies.GetForTenant(actor.Tenant);
        var allowsReads = databases.GetItems(actor.Tenant).GetValueOrDefault(database.Name) is { AutoApproveReads: true };
        return !policy.AsksForQueries(run.Environment, allowsReads)
            || await IsApprovedOrApproverAsync(actor, run, unnumbered?.StartedAt ?? step.StartedAt, change, cancellationToken)
            || await HasReadGrantAsync(actor, run, database.Name, policy, cancellationToken);
    }

    private async Task<bool> IsApprovedOrApproverAsync(
        Actor actor, SessionView run, DateTimeOffset? previewedAt, int change, CancellationToken cancellationToken)
    {
        // A standing approval leaves no request.
        if (run.Steps.Any(step => step.StepNumber == change && step.State is StepState.Succeeded or StepState.RolledBack))
            return true;
        foreach (var request in await approvals.ListBySessionAsync(actor.Tenant, run.SessionId, cancellationToken))
        {
            // An earlier approval does not cover the rows of a repeated preview.
            if (request.State == ApprovalState.Approved && request.StepNumbers.Contains(change) && request.RequestedAt >= previewedAt)
                return true;
            if (DatabaseAccessRules.IsApprover(actor, request) || await votes.GetVoteErrorCodeAsync(request, actor) is null)
                return true;
        }

        return false;
    }

    private async Task<bool> HasReadGrantAsync(Actor actor, SessionView run, string database, PolicyData policy, CancellationToken cancellationToken)
    {
        var isOnCall = !actor.IsProgram && actor.Roles.Any(OnCallRole.IsOnCallRole);
        if (policy.Settings is { ShouldOfferReadGrants: true, GrantsReadsOnCall: true } && isOnCall)
            return true;
        var now = time.GetUtcNow();
        var isAgent = actor.Source == SessionSource.Agent;
        var filter = new GrantFilter { Holder = isAgent ? actor.Person : actor.Subject, OpenAt = now };
        var page = await grants.ListAsync(actor.Tenant, filter, MaxGrants, null, cancellationToken);
        return page.Items.Where(grant => grant.GetState(now, policy.ReadGrantRevision) == GrantState.Active).Select(grant => grant.Scope)
            .Where(scope => scope is { Kind: GrantKind.Reads, Ticket: null or { Command: null } } && scope.Environment == run.Environment)
            .Where(scope => !isAgent || (scope.Ticket is { IncludesAgents: true } ticket && ticket.TicketId == run.TicketId))
            .Any(scope => scope.Targets.Any(target => target.Kind == TargetKindNames.Database && target.Name == database));
    }
}

using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Approvals;

/// <summary>How much of each approval a list contains.</summary>
/// <param name="IsBrief">Whether a repeated step is listed once.</param>
public sealed record ApprovalDetail(bool IsBrief, bool HasSteps, bool HasAllHosts);

/// <summary>Lists the approvals that a caller may see, by time until expiry, and reports whether the caller may vote on each.</summary>
public sealed class ApprovalInbox(
    IApprovalReader reader, ISubjectDirectory directory, VoteAuthorizer voteAuthorizer, ServiceAccountAuthorizer accountLimits,
    IRemovedSubjects removals,
    ShellStateProtector shellState, RunAuthorizer access, PolicyDataProvider policy, IRegistryDirectory<BuiltInUser> users,
    SinglePersonMode singlePerson, TeamOfTwoRule pair, PrivateDiffReader diffs, RunPrivacy privacy, TimeProvider time)
{
    private const int MaxHostsPerStep = 20;

    public async Task<Page<ApprovalItem>> ListAsync(
        Actor actor, ApprovalFilter filter, ApprovalDetail detail, int limit, string? cursor, CancellationToken cancellationToken)
    {
        filter = filter with { VisibleScopes = await access.ListVisibleScopesAsync(actor, cancellationToken), IncludesPrivateOutput = true };
        var page = await reader.ListInboxAsync(actor.Tenant, filter, limit, cursor, cancellationToken);
        var permissions = await access.LoadAsync(actor.Tenant, page.Items.Select(item => item.SessionId), cancellationToken);
        var items = await Task.WhenAll(page.Items.Select(item => BuildCallerViewAsync(item, actor, permissions)));
        return page with { Items = [.. items.Zip(page.Items, (item, stored) => Shorten(item, stored, detail))] };
    }

    private static ApprovalItem Shorten(ApprovalItem item, ApprovalItem stored, ApprovalDetail detail)
    {
        if (detail.IsBrief) item = ToBrief(item, stored);
        if (!detail.HasSteps) return item with { Steps = [], Commands = [] };
        return detail.HasAllHosts ? item : TruncateHostLists(item);
    }

    /// <summary>
    /// Limits the hosts listed per step to keep the response small. Otherwise, every poll would return each host name twice (as a host and
    /// as a lock target), and repeated steps would return their commands once per repetition.
    /// </summary>
    private static ApprovalItem TruncateHostLists(ApprovalItem item) => CollapseRepeatedSteps(item) with
    {
        Steps =
        [
            .. item.Steps.Select(s =>
            {
                if (s.Hosts.IsDefaultOrEmpty || s.Hosts.Length <= MaxHostsPerStep) return s;
                var hostLockTargets = s.Hosts.Select(TargetLockNames.ForHost).ToHashSet(StringComparer.Ordinal);
                return s with
                {
                    Hosts = s.Hosts[..MaxHostsPerStep],
                    Logins = s.Logins.IsDefault ? default : s.Logins[..MaxHostsPerStep],
                    HostCount = s.Hosts.Length,
                    Targets = [.. s.Targets.Where(t => !hostLockTargets.Contains(t))],
                };
            }),
        ],
    };

    /// <summary>Collapses repeated steps. A redacted item has no steps, so its step numbers are taken from the stored item.</summary>
    private static ApprovalItem ToBrief(ApprovalItem item, ApprovalItem stored)
    {
        var collapsed = CollapseRepeatedSteps(stored);
        return collapsed.StepCount is null ? item : item with
        {
            StepNumbers = collapsed.StepNumbers,
            Commands = item.Commands.IsEmpty ? [] : collapsed.Commands,
            StepCount = collapsed.StepCount,
            Covers = CoveredSteps.FromStepNumbers(stored.StepNumbers),
        };
    }

    private static ApprovalItem CollapseRepeatedSteps(ApprovalItem item)
    {
        if (item.Steps.IsEmpty || item.Steps.Length == item.StepNumbers.Length) return item;
        var shownSteps = item.Steps.Select(s => s.StepNumber).ToHashSet();
        return item with
        {
            StepNumbers = [.. item.StepNumbers.Where(shownSteps.Contains)],
            Commands = [.. item.Commands.Where((_, index) => shownSteps.Contains(item.StepNumbers[index]))],
            StepCount = item.StepNumbers.Length,
        };
    }

    private async Task<ApprovalItem> BuildCallerViewAsync(ApprovalItem item, Actor actor, RunPermissions permissions)
    {
        var hasPrivateOutput = item.Findings?.Steps.Any(step => step.IsPrivate) == true;
        if (hasPrivateOutput && !await privacy.CanReadOutputAsync(actor, item.SessionId, CancellationToken.None))
            item = PrivateOutput.Withhold(item);
        var isOpen = item.State.IsOpen();
        var ineligibleReason = await voteAuthorizer.GetVoteErrorCodeAsync(item, actor) ?? permissions.CheckApproval(actor, item.SessionId)?.Code;
        var approvers = isOpen ? permissions.FilterApprovers(directory.GetSubjects(actor.Tenant), item.SessionId) : [];
        if (isOpen && !await singlePerson.IsActiveAsync(actor.Tenant))
            approvers = approvers.RemoveAll(person => users.HasInvitedAlone(actor.Tenant, person.Person, item.RequestedByOwner ?? item.RequestedBy));
        var visible = accountLimits.CanViewEnvironment(actor, item.Environment)
            ? item with { Steps = await shellState.DecryptStepsAsync(actor.Tenant, item.Steps) }
            : OutOfScopeRedactor.RedactApproval(item);
        if (ineligibleReason is null)
            visible = await diffs.AddDiffsAsync(visible, actor, CancellationToken.None);
        // A requester can confirm, but does not get a private diff before the colleague has agreed.
        if (await pair.CanConfirmAsync(actor, item)) ineligibleReason = null;
        return visible with
        {
            SecondsLeft = isOpen && item.ExpiresAt is { } expiresAt ? Math.Max(0, (long)(expiresAt - time.GetUtcNow()).TotalSeconds) : 0,
            Eligible = ineligibleReason is null,
            IneligibleReason = ineligibleReason,
            RequesterProblem = isOpen
                ? accountLimits.GetBlockedReason(actor.Tenant, item.RequestedBy)
                    ?? removals.DescribeRemoval(actor.Tenant, item.RequestedBy, item.RequestedByOwner)
                : null,
            ReadOnlySuggestion = isOpen ? ReadDeclarationAdvisor.Advise(visible, policy.GetForTenant(actor.Tenant)) : null,
            MayDecide = ApprovalEligibilityEvaluator.GetEligibleVoters(item, approvers),
        };
    }
}

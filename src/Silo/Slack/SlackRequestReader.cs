using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Silo.Slack;

/// <summary>Loads an approval request and its run for one channel.</summary>
internal sealed class SlackRequestReader(
    IApprovalReader approvals, IGrainFactory grains, UndoHistoryReader undos, RunAudience audience, ShellStateProtector shellState,
    PolicyDataProvider policy, SinglePersonMode singlePerson, ServiceAccountAuthorizer accounts, PrivateEditReader privateEdits,
    IRemovedSubjects removals,
    SlackButtonChecker buttons)
{
    /// <summary>Returns the request or its latest renewal, or null if its run is gone.</summary>
    public async Task<SlackRequest?> ReadAsync(TenantId tenant, NotificationProviderSettings app, ApprovalId id, CancellationToken cancellationToken)
    {
        ApprovalItem? item = null;
        for (ApprovalId? next = id; next is not null; next = item?.Successor)
            item = (await approvals.ListInboxAsync(tenant, new("all") { Approval = next }, 1, null, cancellationToken)).Items.FirstOrDefault();
        if (item is null || await grains.GetGrain<ISessionViewer>(item.SessionId.Value).GetBriefViewAsync(tenant) is not { } run) return null;

        item = item with
        {
            Steps = await shellState.DecryptStepsAsync(tenant, item.Steps),
            RequesterProblem = accounts.GetBlockedReason(tenant, item.RequestedBy)
                ?? removals.DescribeRemoval(tenant, item.RequestedBy, item.RequestedByOwner),
        };
        var isVisible = await audience.CanViewAsync(tenant, run.SessionId, app.Teams, cancellationToken);
        return new(item, await undos.MarkIfUndoneAsync(run, cancellationToken))
        {
            IsVisible = isVisible,
            PrivateSteps = await privateEdits.ListStepsAsync(tenant, run.SessionId, item.ApprovalId, cancellationToken) ?? [.. item.StepNumbers],
            ShowsDetails = isVisible && app.IncludesDetails && !await audience.IsPrivateAsync(tenant, run.SessionId, cancellationToken),
            IsVotingEnabled = policy.GetForTenant(tenant).Settings.AllowsSlackApprovals
                && !await singlePerson.IsActiveAsync(tenant)
                && await buttons.AreButtonsWorkingAsync(app, cancellationToken),
        };
    }
}

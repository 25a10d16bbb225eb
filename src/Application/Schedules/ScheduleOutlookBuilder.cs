using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Schedules;

/// <summary>Predicts a schedule's next run from the plan that it would use and the channels that its events would be routed to.</summary>
internal sealed class ScheduleOutlookBuilder(IGrainFactory grains, INotificationChannelDirectory channels)
{
    private const string SuggestedChannelName = "alerts";

    public async Task<ScheduleOutlook> BuildAsync(TenantId tenant, Schedule schedule)
    {
        var reply = await grains.GetGrain<IRunbookCatalog>(tenant.Value).PlanSessionAsync(ScheduleRecordFactory.CreatePlanRequest(tenant, schedule));
        var environment = reply.Plan?.Environment
            ?? (schedule.EnvironmentProfile is { } profile ? EnvironmentProfileCatalog.GetRules(profile).Environment : null);
        var runbookId = reply.Plan?.RunbookId ?? schedule.RunbookId;
        var subject = new NotificationSubject(environment, runbookId) { SourceRunbooks = SourceRunbook.ListIds(reply.Plan?.Steps ?? []) };
        await channels.RefreshAsync(CancellationToken.None);
        var all = channels.DescribeAll(tenant);
        var recipients = await ChannelRecipientFinder.CreateAsync(grains, tenant, all, subject);
        ImmutableArray<string> approvals = [.. reply.Plan?.Gates.Where(gate => !gate.Automatic).Select(gate => gate.Quorum) ?? []];
        var approvalChannels = recipients.Find(NotificationEventTypes.ApprovalRequested);
        var failureChannels = recipients.Find(NotificationEventTypes.SessionFailed);
        var needsChannel = failureChannels.IsEmpty || (!approvals.IsEmpty && approvalChannels.IsEmpty);
        return new()
        {
            Environment = environment,
            Approvals = approvals,
            TimeLimit = TimeLimitFormatter.Format(reply.Plan?.Steps ?? []),
            ApprovalChannels = approvalChannels,
            FailureChannels = failureChannels,
            Problem = reply.Problems.FirstOrDefault()?.Detail,
            NeedsTicket = reply.Problems.Any(problem => problem.Code == ApiError.TicketRequired),
            NextCommand = needsChannel ? $"cavra notification channel add {FindUnusedName(all)}" : null,
        };
    }

    private static string FindUnusedName(IReadOnlyList<ConnectorDescription> existing) => Enumerable.Range(1, existing.Count + 1)
        .Select(number => number == 1 ? SuggestedChannelName : string.Create(CultureInfo.InvariantCulture, $"{SuggestedChannelName}-{number}"))
        .First(name => !existing.Any(channel => channel.Name == name));
}

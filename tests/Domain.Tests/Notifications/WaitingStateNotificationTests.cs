using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Credentials;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Proposals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Grants;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Notifications;

/// <summary>Tests that every state that needs a person tells one. A new state fails these tests until it is listed here.</summary>
public class WaitingStateNotificationTests
{
    /// <summary>The states that can wait for a person. Each function enters the state and returns the event types that are sent.</summary>
    private static readonly Dictionary<Enum, Func<IEnumerable<string>>> WaitingStates = new()
    {
        [SessionState.Queued] = () => NotifyOfHistory(new(Steps(1))),
        [SessionState.Paused] = () => NotifyOfHistory(CreatePausedRun()),
        [SessionState.WaitingForApproval] = () => NotifyOfApproval(expires: false),
        [SessionState.Rollback] = () => NotifyOfHistory(SessionTableTests.Situations.Single(s => s.Name == "a rollback waits for a worker").Make())
            .Where(type => type == NotificationEventTypes.SessionQueued),
        [StepState.AwaitingApproval] = () => NotifyOfApproval(expires: false),
        [ApprovalState.Pending] = () => NotifyOfApproval(expires: false),
        [ApprovalState.Notified] = () => NotifyOfApproval(expires: false),
        [ApprovalState.Expired] = () => NotifyOfApproval(expires: true),
        [BreakGlassState.Requested] = () => NotifyOfBreakGlass(BreakGlassState.Requested, BreakGlassChange.Requested),
        [BreakGlassState.Expired] = () => NotifyOfBreakGlass(BreakGlassState.Expired, BreakGlassChange.Expired),
        [WorkerState.Errored] = () => NotifyOfRunWaitingFor(WorkerState.Errored),
        [WorkerState.Offline] = () => NotifyOfRunWaitingFor(WorkerState.Offline),
        [WorkerState.Draining] = () => NotifyOfRunWaitingFor(WorkerState.Draining),
        [ProposalState.Open] = () => [ProposalNotificationBuilder.BuildOpenedRow(Demo, CreateProposal()).EventType],
    };

    /// <summary>The states that are final, end by themselves, or are part of a run whose own state says whether it waits.</summary>
    private static readonly Enum[] OtherStates =
    [
        SessionState.AssigningWorker, SessionState.Executing, SessionState.Completed, SessionState.Failed, SessionState.Cancelled,
        StepState.Pending, StepState.Approved, StepState.Running, StepState.Succeeded, StepState.Failed, StepState.RolledBack, StepState.Skipped,
        ApprovalState.Approved, ApprovalState.Rejected,
        BreakGlassState.Active, BreakGlassState.Reviewed,
        WorkerState.Idle, WorkerState.Assigned, WorkerState.Executing,
        ProposalState.Accepted, ProposalState.Declined,
        // A read that its grant no longer covers asks for approval.
        GrantState.Active, GrantState.Suspended, GrantState.Expired, GrantState.Revoked, GrantState.Ended,
        // The admin delivers an invitation, because its link is a secret.
        UserState.Invited, UserState.Active, UserState.Disabled,
        // The result of a request. A proposed preset waits as an open proposal.
        PresetChoiceState.Unchanged, PresetChoiceState.Active, PresetChoiceState.Proposed,
        LeaseState.Granted, LeaseState.Leased, LeaseState.Revoked, LeaseState.Failed, LeaseState.Expired, LeaseState.RevocationAsked,
        // The person who works through a notebook is present.
        CommandBlockState.Pending, CommandBlockState.Skipped, CommandBlockState.Running, CommandBlockState.Succeeded, CommandBlockState.Failed,
    ];

    [Fact]
    public void States_OfEveryStateMachine_AreClassified() =>
        new[] { typeof(SessionState).Assembly, typeof(Session).Assembly }.SelectMany(assembly => assembly.GetTypes())
            .Where(type => type.IsEnum && type.Name.EndsWith("State", StringComparison.Ordinal))
            .SelectMany(type => Enum.GetValues(type).Cast<Enum>()).Except(WaitingStates.Keys).Except(OtherStates).Select(FormatState)
            .ShouldBeEmpty("a state that waits for a person needs a notification; list each state in WaitingStates or OtherStates");

    [Fact]
    public void WaitingStates_WhenEntered_SendAnEventThatProvidersCanSubscribeTo() =>
        WaitingStates.Where(state => !state.Value().Any(NotificationEventTypes.All.Contains)).Select(state => FormatState(state.Key)).ShouldBeEmpty();

    [Fact]
    public void RunStateTable_EveryTransitionIntoAWait_NotifiesOnce()
    {
        var waits = 0;
        foreach (var (name, before, after, rows) in ListRunTransitions())
        {
            var expected = after switch
            {
                { State: SessionState.Paused } when after.PausedSeq > before.LastSeq =>
                    QuestionTracker.FindOpenQuestion(after) is null ? NotificationEventTypes.SessionPaused : NotificationEventTypes.QuestionAsked,
                { Placement.Kind: PlacementKind.Seeking } when after.Placement != before.Placement => NotificationEventTypes.SessionQueued,
                _ => null,
            };
            rows.Select(row => row.EventType).Where(type => type is "session.paused" or "question.asked" or "session.queued")
                .ShouldBe(expected is null ? [] : [expected], name);
            rows.Select(row => row.Key).ShouldBeUnique(name);
            if (expected is not null) waits++;
        }

        waits.ShouldBeGreaterThan(20);
    }

    [Fact]
    public void RunStateTable_EveryTransitionOutOfAPause_ResolvesTheIncidentUnlessTheRunFails()
    {
        var exits = ListRunTransitions().Where(t => t.Before.State == SessionState.Paused && t.After.State != SessionState.Paused).ToList();

        exits.Count.ShouldBeGreaterThan(10);
        foreach (var (name, _, after, rows) in exits)
            rows.Count(row => !row.Resolves.IsEmpty).ShouldBe(after.State == SessionState.Failed ? 0 : 1, name);
    }

    [Fact]
    public void Pause_ForEveryReason_NotifiesAndReachesFailureSubscribersUnlessAPersonChoseIt()
    {
        var running = new SessionScenario(Steps(1)).Current;
        foreach (var reason in Enum.GetValues<SessionReason>().Cast<SessionReason?>().Append(null))
        {
            var paused = new SessionPaused { To = SessionState.Paused, Reason = reason, Detail = "why" };

            var row = SessionNotificationBuilder.BuildOutboxRows(running, SessionFold.ApplyEvent(running, paused), [paused], [])
                .ShouldHaveSingleItem();

            row.EventType.ShouldBe("session.paused");
            row.AlsoSentAs.ShouldBe(reason is null or SessionReason.Rejected or SessionReason.RolledBack ? null : "session.failed");
            row.PayloadJson.ShouldContain("\"detail\":\"why\"");
            row.PayloadJson.ShouldContain("\"next_command\":\"cavra run ");
        }
    }

    [Fact]
    public void Pause_DetailQuotesThePolicy_OmitsTheQuote()
    {
        var running = new SessionScenario(Steps(1)).Current;
        var paused = new SessionPaused
        {
            To = SessionState.Paused,
            Reason = SessionReason.PolicyDenied,
            Detail = "the policy changed: rm -r /srv is denied",
        };

        SessionNotificationBuilder.BuildOutboxRows(running, SessionFold.ApplyEvent(running, paused), [paused], []).Single().PayloadJson
            .ShouldContain("\"detail\":\"the policy changed\"");
    }

    [Theory]
    [InlineData(59, 0)]
    [InlineData(60, 1)]
    public void Assignment_AfterWaitInQueue_ResolvesOnlyAWaitThatWasAnnounced(int seconds, int expected)
    {
        var scenario = new SessionScenario(Steps(1));
        var queued = scenario.Current;
        scenario.Now += TimeSpan.FromSeconds(seconds);
        scenario.OfferWorker();

        SessionNotificationBuilder.BuildOutboxRows(queued, scenario.Current, [scenario.Events[^1]], [])
            .Count(row => row.EventType == NotificationEventTypes.IncidentResolved).ShouldBe(expected);
    }

    [Theory]
    [InlineData(WorkerState.Idle, 0)]
    [InlineData(WorkerState.Executing, 4)]
    public void QueuedRun_WorkerIsFreeOrOnlyBusy_NeedsNobody(WorkerState state, int load) => NotifyOfRunWaitingFor(state, load).ShouldBeEmpty();

    private static IEnumerable<(string Name, Session Before, Session After, ImmutableArray<OutboxRow> Rows)> ListRunTransitions()
    {
        foreach (var (situation, createScenario) in SessionTableTests.Situations)
        {
            foreach (var (input, createInput) in SessionTableTests.Inputs)
            {
                var scenario = createScenario();
                var before = scenario.Current;
                scenario.ApplyInput(SessionTableTests.AdvanceClockIfNeeded(scenario, input, createInput(scenario)));
                List<SessionEvent> events = [.. scenario.Events.Skip((int)before.LastSeq)];
                if (events.Count == 0) continue;
                var rows = SessionNotificationBuilder.BuildOutboxRows(before, scenario.Current, events, []);
                yield return ($"{input} in {situation}", before, scenario.Current, rows);
            }
        }
    }

    private static string FormatState(Enum state) => $"{state.GetType().Name}.{state}";

    private static SessionScenario CreatePausedRun() =>
        new SessionScenario(Steps(1, s => s with { OnFailure = OnFailure.Pause })).AssignWorker().FailStep();

    private static IEnumerable<string> NotifyOfHistory(SessionScenario scenario) =>
        SessionNotificationBuilder.BuildOutboxRows(null, scenario.Current, scenario.Events, []).Select(row => row.EventType);

    private static IEnumerable<string> NotifyOfApproval(bool expires)
    {
        var approval = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker().Current.OpenApproval!;
        ApprovalEvent change = expires ? new ApprovalEvent.Expired(ApprovalMachine.SlaReason, "", T0) : new ApprovalEvent.Opened(approval.Request);
        return ApprovalProjection.BuildOutboxRows(approval, [change]).Select(row => row.EventType);
    }

    private static IEnumerable<string> NotifyOfBreakGlass(BreakGlassState state, BreakGlassChange change)
    {
        var items = BreakGlass.BreakGlassTestData.Situations.SelectMany(s => s.Items.Values);
        var item = items.First(i => i.State == state && (state != BreakGlassState.Expired || i.IsAwaitingReview));
        return BreakGlassProjection.BuildOutboxRows(item, change).Select(row => row.EventType);
    }

    /// <summary>A worker that cannot work needs a person once a run waits for it.</summary>
    private static IEnumerable<string> NotifyOfRunWaitingFor(WorkerState state, int load = 0)
    {
        var scenario = new SessionScenario(Steps(1));
        var worker = Dispatch.DispatchTestData.CreateWorkerView() with { State = state, CurrentLoad = load };
        var unmet = WorkerMatcher.FindUnmetRuleIncludingCapacity(worker, SessionFrameFactory.CreateDispatchRequest(scenario.Current), T0);
        var explanation = new DispatchExplanation(1, [new(worker.WorkerId, state, unmet is null, unmet?.Rule, unmet?.Detail)]);
        var why = SessionWaitExplainer.BuildWhyView(scenario.Current, T0, explanation, [], [], isQueuedOnWorker: false);
        return QueuedRunExplainer.DescribeObstacle(why) is null ? [] : NotifyOfHistory(scenario);
    }

    private static RunbookProposal CreateProposal() =>
        new() { ProposalId = "prop-1", RunbookId = "rb-a", Source = "", Reason = "needed", ProposedBy = "otto", ProposedAt = T0 };
}

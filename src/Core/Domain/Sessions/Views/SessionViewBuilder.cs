using Cavra.Actors.Access;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Builds the API representation of a session from its state.</summary>
internal static class SessionViewBuilder
{
    /// <summary>
    /// Builds the session view. Step output has only its size and truncation flag; callers add the head and tail of the text.
    /// </summary>
    public static SessionView BuildSessionView(Session session) => BuildViewWithoutSteps(session) with
    {
        Steps = BuildStepViews(session),
        Approvals = BuildApprovalViews(session),
        Outputs = BuildOutputViews(session),
    };

    /// <summary>Builds the session view without steps, approvals or output.</summary>
    public static SessionView BuildViewWithoutSteps(Session session) => BuildFields(session) with
    {
        QuestionId = QuestionTracker.FindOpenQuestion(session) is null ? null : session.PausedSeq,
        Recap = RunRecapBuilder.Build(session),
    };

    private static SessionView BuildFields(Session session)
    {
        var plan = session.Plan;
        return new()
        {
            SessionId = session.Id,
            TenantId = session.Tenant,
            TicketId = session.TicketId,
            RunbookId = plan.RunbookId,
            RunbookVersion = plan.RunbookVersion,
            RunbookDigest = plan.RunbookDigest,
            RunbookOrigin = plan.Origin,
            State = session.State,
            Reason = session.Reason,
            ValidationMode = plan.ValidationMode,
            EffectiveApprovalMode = GetEffectiveApprovalMode(plan),
            Environment = plan.Environment,
            EnvironmentProfile = plan.EnvironmentProfile,
            SandboxProfile = plan.SandboxProfile,
            TransportChannel = GetLatestTransport(session),
            WorkerId = GetDisplayedWorker(session),
            CurrentStep = session.CurrentStep,
            LastEventSeq = session.LastSeq,
            AssignmentRetryCount = session.AssignmentRetries,
            IdempotencyKey = session.IdempotencyKey,
            RequestedBy = session.RequestedBy,
            RequestedByOwner = session.RequestedByOwner,
            CreatedAt = session.CreatedAt,
            StartedAt = session.StartedAt,
            CompletedAt = session.CompletedAt,
            Steps = [],
            Title = plan.Title,
            Targets = RunTargets.FromScope(AccessScope.ForPlan(plan)),
            Detail = GetDetail(session),
            WaitsForLock = IsWaitingForLock(session),
            ScheduledFor = WindowRules.GetScheduledTime(session),
            BreakGlass = session.BreakGlass,
            Grant = session.Grant,
            Origin = session.Origin,
            Inputs = session.Inputs,
            Facts = session.Facts,
            ParentId = session.ParentId,
            UndoableUntil = UndoableChangeFinder.GetExpiry(session),
            Stopping = PauseMessages.DescribePendingStop(session),
            StoppedBy = GetStoppedBy(session),
            Directives = DirectiveRules.GetAvailableDirectives(session),
            TakeoverWarning = LockTakeoverRules.FormatWarning(session),
            PauseEventId = session.State == SessionState.Paused ? session.PausedSeq : null,
            LocksKeptFor = session.LocksKeptFor,
            HasUnknownOutcome = session.State == SessionState.Paused && session.Steps.Any(LockTakeoverRules.MayStillBeRunning),
        };
    }

    private static string? GetDetail(Session session) =>
        session.State == SessionState.Executing && IsWaitingForLock(session) ? PhraseFallback.LockWait + session.TargetsWaitFor : session.Detail;

    private static TransportChannel? GetLatestTransport(Session session) =>
        session.Placement.HasWorker ? session.Placement.Transport : session.Former?.Placement.Transport;

    private static bool IsWaitingForLock(Session session) =>
        session is { State: SessionState.Queued or SessionState.Executing, TargetsWaitSince: not null, IsLockHeldByOther: true };

    // A plan keeps its environment's default mode even if a preset or a single approval placed the gates.
    private static string? GetEffectiveApprovalMode(SessionPlan plan)
    {
        if (plan.Gates.Any(gate => gate.Rules.Any(rule => rule.Id == "gate.once"))) return "once";
        var hasDefaultMode = (plan.Environment, plan.ValidationMode)
            is (TargetEnvironment.Prod, ValidationMode.PerStep) or (TargetEnvironment.Staging, ValidationMode.PerPhase);
        return plan.PolicyPreset == "team" && hasDefaultMode && plan.Gates.All(gate => gate.Automatic) ? "automatic" : null;
    }

    /// <summary>Returns the user who paused or cancelled the session or requested a pause, or null if no user did.</summary>
    public static string? GetStoppedBy(Session session)
    {
        if (session.Run?.Stop is { Cancels: true } stop) return stop.RequestedBy;
        if (session.PauseRequested is not null) return session.PauseRequestedBy;
        var isStopped = session.State == SessionState.Cancelled
            || (session is { State: SessionState.Paused, Reason: null } && QuestionTracker.FindOpenQuestion(session) is null);
        return isStopped && session.MovedBy is { } actor && actor != "system" && !actor.StartsWith("worker:", StringComparison.Ordinal)
            ? actor
            : null;
    }

    /// <summary>Returns the assigned worker or, for a finished session, its last worker.</summary>
    public static Cavra.Actors.Identity.WorkerId? GetDisplayedWorker(Session session) =>
        session.Placement.HasWorker ? session.Placement.Worker : session.Ended ? session.Former?.Placement.Worker : null;

    /// <summary>Returns the number of attempts started or requested, which is 0 for a step that was not reached.</summary>
    public static int GetDisplayedAttempt(StepProgress step) => step is { Dispatched: false, Attempt: 1 } ? 0 : step.Attempt;

    private static ImmutableArray<StepView> BuildStepViews(Session session)
    {
        var views = ImmutableArray.CreateBuilder<StepView>(session.Steps.Length);
        var labels = session.Labels;
        for (var index = 0; index < session.Steps.Length; index++) views.Add(BuildStepView(session, index + 1, labels));
        return views.MoveToImmutable();
    }

    public static StepView BuildStepView(Session session, int number, StepLabeler labels)
    {
        var planned = session.Plan.Steps[number - 1];
        var step = session.Steps[number - 1];
        var preview = RunChangeAnalyzer.GetPreviewCoverage(session, planned);
        var view = StepViewBuilder.BuildStepView(planned, SessionRowBuilder.BuildStepRow(step), labels, preview);
        return view with
        {
            Detail = step.Detail,
            Targets = NamespaceLockRules.GetTargets(session, planned),
            Effect = RefusedUndoRules.Apply(view.Effect!, session, planned),
            Fields = PreviewFold.AddPrivateList(RefusedUndoRules.Apply(view.Fields, session, planned), session, planned),
            Inspection = PreviewFold.BuildView(session, planned),
            Probe = PreviewFold.WithEstimate(session, planned).HostChange?.Probe,
            Shell = PromptStateFold.BuildView(session, planned),
            IsUnchanged = step.IsUnchanged,
            Hosts = StepHostFold.GetAllHostProgress(planned, step.Hosts),
            Items = step.Items.IsEmpty ? default : [.. ItemFold.ListAll(step).Select(item => MarkRolledBack(step, item))],
            Outputs = step.Outputs.IsEmpty ? default : step.Outputs,
            KeptFiles = step.KeptFiles.IsEmpty ? default : step.KeptFiles,
            ShellChanges = planned.Terminal?.Scope is null ? default : step.ShellChanges,
            Suppliers = planned.Terminal?.Suppliers ?? default,
            Rollback = view.Rollback is not { } rollback ? null : rollback with
            {
                State = step.RollbackState,
                Outcome = step.RollbackOutcome,
                ExitCode = step.RollbackExitCode,
            },
        };
    }

    private static ItemResult MarkRolledBack(StepProgress step, ItemResult item)
    {
        var state = item.Host is null ? step.State : step.Hosts.GetValueOrDefault(item.Host)?.State;
        return item.State == StepState.Succeeded && state == StepState.RolledBack ? item with { State = StepState.RolledBack } : item;
    }

    // Automatic approvals appear only as `approval.resolved` events, not in lists or the inbox.
    private static ImmutableArray<ApprovalView> BuildApprovalViews(Session session) =>
        [.. session.Approvals.Where(a => !a.Request.Automatic).Select(a => new ApprovalView(a))];

    private static ImmutableSortedDictionary<int, StepOutputView> BuildOutputViews(Session session)
    {
        var outputs = ImmutableSortedDictionary<int, StepOutputView>.Empty;
        foreach (var step in session.Steps)
        {
            var bytes = session.Run is { } execution && execution.Key.Step == step.Number && !execution.Key.IsRollback
                ? execution.Bytes
                : step.OutputBytes;
            if (bytes > 0) outputs = outputs.Add(step.Number, new("", "", bytes, step.OutputTruncated));
        }

        return outputs;
    }
}

using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Lists and describes the directives that a paused session accepts.</summary>
internal static class DirectiveRules
{
    /// <summary>Returns the available directives, most likely first, or a default array if the session is not paused.</summary>
    public static ImmutableArray<DirectiveView> GetAvailableDirectives(Session session)
    {
        if (session.State != SessionState.Paused) return default;
        var question = QuestionTracker.FindOpenQuestion(session);
        var isManualRollback = question is { IsRollback: true };
        var rollbackFailed = session.Reason == SessionReason.RollbackFailed;
        var prefix = rollbackFailed ? "skip the rollback and " : "";
        ImmutableArray<int> retrySteps = isManualRollback ? [] : GetStepsToRetry(session);
        ImmutableArray<int> rollbackSteps = isManualRollback ? [] : RollbackStepSelector.SelectAllSteps(session);

        var retry = retrySteps.IsEmpty ? null : new DirectiveView(DirectiveKind.Retry, prefix + DescribeRetry(session, retrySteps), retrySteps);
        if (retry is not null && FindStepBeforeRefusal(session) is { } pending)
            retry = retry with { Effect = $"{retry.Effect}, after {session.Labels.Mention(pending)} and any other pending steps before it" };
        if (retrySteps is [var only] && HealthRules.NeedsDecision(session, only))
        {
            var effect = $"check the health of {session.Labels.Mention(only)} again, and continue if it passes";
            retry = retry! with { Effect = effect, IsHealthCheck = true };
        }

        var resume = question is not null ? null : CreateResumeDirective(session, prefix, retrySteps);
        var rollback = rollbackSteps.IsEmpty ? null : CreateRollbackDirective(session, rollbackSteps, rollbackFailed ? "retry the rollback: " : "");
        DirectiveView?[] all = rollbackFailed
            ? [rollback, retry, resume]
            : session.Reason is null ? [resume, retry, rollback] : [retry, resume, rollback];
        return [.. all.OfType<DirectiveView>(), new(DirectiveKind.Cancel, "end the run without rolling back", [])];
    }

    private static DirectiveView CreateRollbackDirective(Session session, ImmutableArray<int> steps, string prefix)
    {
        var barrier = RollbackBarrier.Find(session, steps);
        var effect = barrier is null
            ? $"roll back {session.Labels.Mention(steps)}, then mark the run as failed"
            : RollbackBarrierFormatter.FormatDirective(session, barrier);
        if (barrier is { IsReached: false })
            steps = barrier.Allowed;
        var conflicting = RollbackConflictRules.FindConflictingStep(session, steps);
        return new(DirectiveKind.Rollback, prefix + effect, steps)
        {
            ConflictId = conflicting?.RollbackConflictId,
            ConflictStep = conflicting?.Number,
            IrreversibleStep = barrier?.Irreversible[^1],
        };
    }

    private static string DescribeRetry(Session session, ImmutableArray<int> retrySteps)
    {
        var step = session.Steps[retrySteps[0] - 1];
        var restarted = LoopRetryRules.ListRestarted(session);
        var items = retrySteps.OrderBy(number => number != session.Cursor)
            .Select(number => ItemFormatter.FormatRetry(session, number, restarted.Contains(number)))
            .FirstOrDefault(text => text.Length > 0);
        if (retrySteps.Length > 1) return $"run {session.Labels.Mention(retrySteps)} again{items}";
        if (step.Reason == StepReason.Rejected) return $"request approval for {session.Labels.Mention(step.Number)} again";
        return $"run {session.Labels.Mention(step.Number)} again{FormatRemainingHosts(session, step.Number)}{items}"
            + (step is { State: StepState.Failed, Outcome: StepOutcome.Unknown } ? "; it may have already run" : "");
    }

    private static DirectiveView CreateResumeDirective(Session session, string prefix, ImmutableArray<int> retrySteps)
    {
        var next = (session with { Cursor = GetResumeCursor(session) }).GetNextStepNumber();
        if (CleanupRules.ListReversed(session).Any())
            prefix += "without the preparation that the cleanup removed, ";
        var firstKept = (session with { Cursor = GetCursorAfterSkipping(session) }).GetNextStepNumber();
        var skippedSteps = retrySteps.RemoveAll(number => number >= firstKept || session.Steps[number - 1].State == StepState.Succeeded);
        var action = next > session.Steps.Length
            ? "finish the run"
            : $"continue with {session.Labels.Mention(next)}{FormatRemainingHosts(session, next)}";
        var skipping = skippedSteps.IsEmpty ? "" : $", skipping {session.Labels.Mention(skippedSteps)}";
        if (!skippedSteps.IsEmpty && LoopSchedule.FindLoop(session, session.Cursor) is not null)
            skipping += " and the rest of its loop";
        return new(DirectiveKind.Resume, prefix + action + skipping + DescribeSkippedPreview(session, skippedSteps, next), skippedSteps);
    }

    private static string DescribeSkippedPreview(Session session, ImmutableArray<int> skippedSteps, int next)
    {
        var skippedIds = skippedSteps.Select(number => session.Plan.Steps[number - 1].StepId).ToHashSet(StringComparer.Ordinal);
        var blocked = session.Plan.Steps.Skip(next - 1).FirstOrDefault(step =>
            step is { Preview: { } preview, Template: { } template }
            && skippedIds.Contains(preview.PreviewStepId)
            && template.Needs.Contains(preview.Found));
        return blocked is null ? "" : $"; {session.Labels.Mention(blocked.Number)} cannot run without its preview";
    }

    public static bool WouldResumeSkipRejection(Session session) => session.Reason == SessionReason.Rejected
        || CreateResumeDirective(session, "", GetStepsToRetry(session)).Steps.Any(number => session.Steps[number - 1].Reason == StepReason.Rejected);

    /// <summary>Formats the step's remaining hosts if it has succeeded on some of them; otherwise returns an empty string.</summary>
    private static string FormatRemainingHosts(Session session, int number)
    {
        var (step, hosts) = (session.Plan.Steps[number - 1], session.Steps[number - 1].Hosts);
        var remaining = step.HostNames.Where(name => !StepHostFold.IsDone(hosts.GetValueOrDefault(name))).ToList();
        return remaining.Count == 0 || remaining.Count == step.Hosts.Length ? "" : $" on {PauseMessages.FormatNameList(remaining)}";
    }

    /// <summary>Returns the step number from which a resumed session searches for its next step.</summary>
    public static int GetResumeCursor(Session session) => FindStepBeforeRefusal(session) ?? GetCursorAfterSkipping(session);

    /// <summary>
    /// Returns the first step that has yet to run before the current one, if that was refused. An inspection can refuse a step before its turn.
    /// </summary>
    public static int? FindStepBeforeRefusal(Session session)
    {
        if (GetCurrentStep(session) is not { State: StepState.Failed, Outcome: StepOutcome.NotRun })
            return null;
        var refused = LoopSchedule.FindLoop(session, session.Cursor)?.First ?? session.Cursor;
        return session.Steps.Take(refused - 1).FirstOrDefault(step => step.IsAhead)?.Number;
    }

    /// <summary>Returns the current step if it is still to run, and otherwise the step after it or after its loop.</summary>
    public static int GetCursorAfterSkipping(Session session) => (GetCurrentStep(session), LoopSchedule.FindLoop(session, session.Cursor)) switch
    {
        (null or { IsAhead: true }, _) or ({ State: StepState.Skipped }, not null) => session.Cursor,
        (_, var loop) => (loop?.Last ?? session.Cursor) + 1,
    };

    public static StepProgress? GetCurrentStep(Session session) => session.Cursor <= session.Steps.Length ? session.Steps[session.Cursor - 1] : null;

    /// <summary>
    /// Returns the steps that a retry runs, in order: the failed or rejected step and any rolled-back steps before it. Running the failed
    /// step without those would deviate from the plan.
    /// </summary>
    public static ImmutableArray<int> GetStepsToRetry(Session session)
    {
        var last = Math.Min(session.Cursor, session.Steps.Length);
        if (HealthRules.NeedsDecision(session, last)) return [last];
        SortedSet<int> retrySteps = [];
        for (var number = last; number >= 1; number--)
        {
            var state = session.Steps[number - 1].State;
            if (state == StepState.RolledBack || (number == last && (state == StepState.Failed || WasFinalGateRejected(session))))
                retrySteps.Add(number);
        }

        // Include steps that continued without some failed hosts, so that they run on those hosts too.
        retrySteps.UnionWith(WaveRules.GetIncompleteSteps(session, last));

        retrySteps.UnionWith(CleanupRules.ListReversed(session));
        retrySteps.UnionWith(LoopRetryRules.ListRestarted(session));
        retrySteps.UnionWith(LoopRetryRules.ListUnfinished(session));
        // Run previews again: the changes that approvers saw may be partly applied or out of date.
        retrySteps.UnionWith(retrySteps.Select(number => FindPreviewStepNumber(session, number)).OfType<int>().ToList());
        return [.. retrySteps];
    }

    private static int? FindPreviewStepNumber(Session session, int number) => session.Plan.Steps[number - 1].Preview is { } preview
        ? session.Plan.Steps.First(s => s.StepId == preview.PreviewStepId).Number
        : null;

    /// <summary>
    /// Returns the approval that a retry requires. A risky step that has already run needs manual approval. A step that was only rejected
    /// uses the planned gates.
    /// </summary>
    public static RetryGate GetRetryGate(PlannedStep step, StepProgress progress) =>
        ApprovalGateEvaluator.RequiresApprovalOnRetry(step) && (progress.Dispatched || progress.Gate == RetryGate.Human)
            ? RetryGate.Human
            : RetryGate.AsPlanned;

    /// <summary>
    /// Returns whether the gate after the last step was rejected. A retry then runs the last step again before requesting approval.
    /// </summary>
    private static bool WasFinalGateRejected(Session session) => session.Reason == SessionReason.Rejected && session.Cursor > session.Steps.Length;
}

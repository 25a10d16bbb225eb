using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>
    /// Advances the session. This is the only place that chooses the next action: pause, open a gate, complete, queue for a worker or
    /// dispatch a command.
    /// </summary>
    private static void GoOn(SessionTurn turn, bool dueNow = false)
    {
        while (true)
        {
            var session = turn.Session;
            var next = NextStep(session);
            if (Waves.FailedBefore(session, next) is { } left)
            {
                Fail(turn, left, SessionReason.StepFailed);
                return;
            }

            if (session.PauseRequested is { } words && !(session.PausesAfterHost && Waves.IsAmidHosts(session, next)))
            {
                turn.Emit(new SessionPaused { To = SessionState.Paused, Detail = words + PauseWords.Left(session, next) }, session.PauseRequestedBy);
                return;
            }

            if (next <= session.Steps.Length && Prepare(turn, next) is not Readiness.Ready and var readiness)
            {
                if (readiness == Readiness.Failed) return;
                continue;
            }

            if (next <= session.Steps.Length && session.Plan.Steps[next - 1] is { Ask: not null } manual)
            {
                Ask(turn, manual);
                return;
            }

            if (next <= session.Steps.Length && session.Steps[next - 1].AwaitsOpinion) return;
            if (next <= session.Steps.Length && Redecided.Denies(session, next, turn.DecisionContext.Policy) is { } denied)
            {
                DenyStep(turn, next, denied);
                return;
            }

            if (Gates.Next(session, next) is { } gate)
            {
                // The worker was released while approval was pending. Acquire another one before opening the next gate.
                if (session.Placement.Kind == PlacementKind.None && next <= session.Steps.Length)
                {
                    Seek(turn);
                    return;
                }

                if (FillAhead(turn, gate.Gate)) continue;
                if (!OpenGate(turn, gate)) return;
                continue;
            }

            if (next > session.Steps.Length)
            {
                turn.Emit(new SessionCompleted { To = SessionState.Completed, Detail = PassedOver(session) });
                return;
            }

            var planned = session.Plan.Steps[next - 1].Decision;
            if ((planned.Verdict == Verdict.Deny ? planned : Redecided.Closed(session, next, turn.DecisionContext)) is { } refused)
            {
                DenyStep(turn, next, refused);
                return;
            }

            if (!session.Placement.Ready)
            {
                if (session.Placement.Kind is PlacementKind.None or PlacementKind.Held) Seek(turn);
                return;
            }

            if (!dueNow && session.Steps[next - 1].RetryAt > turn.Now) return;
            if (!CheckChangeRecord(turn, next) || !TargetsReady(turn, next)) return;
            Dispatch(turn, next);
            return;
        }
    }

    /// <summary>Describes the failed or rolled-back steps that the session continued without, or returns null if there are none.</summary>
    private static string? PassedOver(Session session)
    {
        var failed = session.Steps.Where(s => s.State == StepState.Failed).ToArray();
        var undone = session.Steps.Where(s => s.State == StepState.RolledBack).Select(s => s.Number).ToArray();
        var words = failed.Select(s => $"step {s.Number} {(s.Reason == StepReason.Rejected ? "was rejected" : "failed")}"
            + (s.Dispatched && StepHostFold.NotBegun(session.Plan.Steps[s.Number - 1], s.Hosts) is { } hosts ? $" and was {hosts}" : "")).ToList();
        if (undone.Length > 0) words.Add($"{StepWords.Of(undone)} {(undone.Length == 1 ? "was" : "were")} rolled back and not rerun");
        if (words.Count == 0) return null;
        return $"{string.Join(", ", words)}; the run continued without {(failed.Length + undone.Length == 1 ? "it" : "them")}";
    }

    /// <summary>Returns the first pending step at or after the cursor, or the last step number plus one if none remains.</summary>
    private static int NextStep(Session session)
    {
        for (var number = session.Cursor; number <= session.Steps.Length; number++)
            if (session.Steps[number - 1].IsAhead) return number;
        return session.Steps.Length + 1;
    }

    /// <summary>Emits the event that records the step's command. The grain sends the command after the event is committed.</summary>
    private static void Dispatch(SessionTurn turn, int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        var attempt = session.Steps[number - 1].Attempt;
        var approvals = Gates.Behind(session, number, attempt);
        turn.Emit(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = step.Decision.Rules,
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = attempt,
            Approvals = approvals.IsEmpty ? null : approvals,
            AssignmentId = session.Placement.Assignment,
            ResultBy = turn.Now + RunTimes.Longest(step, step.TimeoutSeconds) + turn.Options.ResultSlack,
            Targets = step.Targets.IsDefaultOrEmpty ? null : step.Targets,
        });
    }

    private static void DenyStep(SessionTurn turn, int number, PolicyDecision decision)
    {
        var step = turn.Session.Plan.Steps[number - 1];
        var attempt = turn.Session.Steps[number - 1].Attempt;
        turn.Emit(
            new PolicyDecided
            {
                Step = number,
                To = SessionState.Executing,
                Verdict = Verdict.Deny,
                Rules = decision.Rules,
                Revision = decision.Revision,
                Digest = step.Digest,
                Attempt = attempt,
            }
        );
        turn.Emit(
            new StepFailed
            {
                Step = number,
                Attempt = attempt,
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.PolicyDenied,
                Detail = decision.Reason,
            }
        );
        AfterFailure(turn, number, SessionReason.PolicyDenied);
    }

    /// <summary>Retries the step if the runbook allows it; otherwise applies the step's <c>on_failure</c> setting.</summary>
    private static void AfterFailure(SessionTurn turn, int number, SessionReason reason)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        var progress = session.Steps[number - 1];
        if (progress.AutomaticRetries < step.MaxRetries && MayRetry(progress.Reason))
        {
            turn.Emit(new StepRetrying
            {
                Step = number,
                Attempt = progress.Attempt + 1,
                Reason = progress.Reason,
                Approval = Gates.NeedsHuman(step) ? RetryGate.Human : RetryGate.None,
                Automatic = true,
                NextTryAt = turn.Now + TimeSpan.FromSeconds(step.RetryBackoffSeconds),
            });
            GoOn(turn);
            return;
        }

        if (step.OnFailure == OnFailure.Continue || (reason == SessionReason.StepFailed && Waves.GoOn(session, step))) GoOn(turn);
        else Fail(turn, step, reason);
    }

    /// <summary>Rolls back, fails or pauses the session according to the step's <c>on_failure</c> setting.</summary>
    private static void Fail(SessionTurn turn, PlannedStep step, SessionReason reason)
    {
        var (session, number) = (turn.Session, step.Number);
        var targets = step.OnFailure == OnFailure.Rollback ? Rollbacks.OfFailure(session, number) : [];
        if (!targets.IsEmpty) StartRollback(turn, targets, AfterRollback.Fail, reason);
        else if (step.OnFailure == OnFailure.Fail || (step.OnFailure == OnFailure.Rollback && session.Plan.Environment == TargetEnvironment.Dev))
            turn.Emit(new SessionFailed { To = SessionState.Failed, Reason = reason, Detail = $"step {number} ({step.Name}) failed" });
        else turn.Emit(new SessionPaused { To = SessionState.Paused, Reason = reason, Detail = $"step {number} ({step.Name}) failed" });
    }

    private static bool MayRetry(StepReason? reason) => reason is StepReason.ExitCode or StepReason.Timeout or StepReason.ExpectationFailed
        or StepReason.CredentialError or StepReason.SandboxError or StepReason.Unreachable;
}

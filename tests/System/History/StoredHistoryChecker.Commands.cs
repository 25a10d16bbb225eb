using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.SystemTests.History;

internal sealed partial class StoredHistoryChecker
{
    /// <summary>
    /// Invariant I2: every command that ran has a policy decision and, where required, an approval bound to that exact command.
    /// </summary>
    private void CheckCommandsAuthorized(Session initialState, List<SessionEvent> events)
    {
        HashSet<(int Step, int Attempt)> approved = [];
        Dictionary<(int Step, int Attempt, bool IsRollback), PolicyDecided> decided = [];
        // Tracks the plan as the outputs of earlier steps are substituted into its commands.
        var current = initialState;
        for (var i = 0; i < events.Count; i++)
        {
            if (i > 1 && events[i - 1] is StepFilled or StepSkipped)
                current = current with { Plan = ReplayEvents(initialState, events.Take(i)).Plan };
            switch (events[i])
            {
                case ApprovalResolved { Approved: true } approval:
                    if (approval.StepNumbers.All(number => CanRecomputeDigest(current.Plan.Steps[number - 1]))
                        && approval.Digest != ApprovalGateEvaluator.ComputeApprovalDigest(
                            current, approval.StepNumbers, approval.Attempts, approval.AssignedWorker))
                        ReportViolation("I2", $"event {i + 1}: {approval.ApprovalId} is bound to something else than the plan's steps");
                    foreach (var covered in approval.StepNumbers.Zip(approval.Attempts))
                        approved.Add(covered);
                    break;
                case PolicyDecided { AssignmentId: not null, Step: { } step } decision:
                    decided[(step, decision.Attempt, decision.IsRollback)] = decision;
                    CheckPolicyDecision(current.Plan, decision, step, approved, i + 1);
                    break;
                case StepStarted { Step: { } step } started when !decided.ContainsKey((step, started.Attempt, false)):
                    ReportViolation("I2", $"event {i + 1}: step {step} attempt {started.Attempt} started without a decision");
                    break;
                case RollbackCompleted { Step: { } step, ExitCode: not null } ended when !decided.ContainsKey((step, ended.Attempt, true)):
                    ReportViolation("I2", $"event {i + 1}: the rollback of step {step} ran without a decision");
                    break;
            }
        }
    }

    // A digest covers the step's shell state, which is stored encrypted. This checker reads the database without the installation key.
    private static bool CanRecomputeDigest(PlannedStep step) => step.Terminal is null;

    private void CheckPolicyDecision(SessionPlan plan, PolicyDecided decision, int step, HashSet<(int, int)> approved, int eventNumber)
    {
        var planned = plan.Steps[step - 1];
        if (decision.Verdict == Verdict.Deny)
            ReportViolation("I2", $"event {eventNumber}: a denied command was given to {decision.AssignmentId}");
        if (CanRecomputeDigest(planned) && decision.Digest != (decision.IsRollback ? planned.RollbackDigest : planned.Digest))
            ReportViolation("I2", $"event {eventNumber}: what was decided is not what the plan runs as step {step}");
        if (decision.IsRollback || approved.Contains((step, decision.Attempt)))
            return;
        var needsApproval =
            decision.Attempt == 1
                ? planned.Decision.Verdict == Verdict.RequireApproval || plan.Gates.Any(g => g.BeforeStep <= step && g.StepNumbers.Contains(step))
                : ApprovalGateEvaluator.RequiresApprovalOnRetry(planned);
        if (needsApproval)
            ReportViolation("I2", $"event {eventNumber}: step {step} attempt {decision.Attempt} was sent without its approval");
    }

    /// <summary>
    /// Invariant I5: each attempt starts once and ends once, its output has no gaps, and a rollback never completes more often than it
    /// starts.
    /// </summary>
    private void CheckAttemptsRunOnce(List<SessionEvent> events)
    {
        HashSet<(int?, int)> started = [], ended = [];
        Dictionary<(int?, int, bool), long> output = [];
        Dictionary<int, int> rollbacks = [];
        for (var i = 0; i < events.Count; i++)
        {
            switch (events[i])
            {
                case StepStarted e when !started.Add((e.Step, e.Attempt)):
                    ReportViolation("I5", $"event {i + 1}: step {e.Step} attempt {e.Attempt} started twice");
                    break;
                case StepOutput e:
                    CheckOutputSequence(i, (e.Step, e.Attempt, e.IsRollback), e.StreamSeq);
                    break;
                case StepHosts e:
                    CheckOutputSequence(i, (e.Step, e.Attempt, e.IsRollback), e.StreamSeq);
                    break;
                case StepFileChanged e:
                    CheckOutputSequence(i, (e.Step, e.Attempt, e.IsRollback), e.StreamSeq);
                    break;
                case StepRowsChanged e:
                    CheckOutputSequence(i, (e.Step, e.Attempt, e.IsRollback), e.StreamSeq);
                    break;
                case StepKubernetesRequest e:
                    CheckOutputSequence(i, (e.Step, e.Attempt, e.IsRollback), e.StreamSeq);
                    break;
                case RollbackStarted e:
                    rollbacks[e.Step!.Value] = rollbacks.GetValueOrDefault(e.Step!.Value) + 1;
                    break;
                case RollbackCompleted e
                    when --System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(rollbacks, e.Step!.Value, out _) < 0:
                    ReportViolation("I5", $"event {i + 1}: the rollback of step {e.Step} ended more often than it began");
                    break;
                case StepFailed { Reason: StepReason.PolicyDenied or StepReason.Rejected, ExitCode: null }:
                    // Nothing ran, so the same attempt may be requested again.
                    break;
                case RunEnded e and not RollbackCompleted:
                    if (!ended.Add((e.Step, e.Attempt)))
                        ReportViolation("I5", $"event {i + 1}: a second result of step {e.Step} attempt {e.Attempt} was applied");
                    if (e.ExitCode is not null && !started.Contains((e.Step, e.Attempt)))
                        ReportViolation("I5", $"event {i + 1}: step {e.Step} attempt {e.Attempt} has a result and never started");
                    break;
            }
        }

        // Per-host status events and records of changes share their sequence numbers with the output.
        void CheckOutputSequence(int index, (int? Step, int Attempt, bool IsRollback) attemptKey, long streamSeq)
        {
            var last = output.GetValueOrDefault(attemptKey);
            // A rollback that moves to another assignment restarts its output numbering.
            if (streamSeq != last + 1 && !(attemptKey.IsRollback && streamSeq == 1))
                ReportViolation("I5", $"event {index + 1}: output {streamSeq} of step {attemptKey.Step} follows {last}");
            output[attemptKey] = streamSeq;
        }
    }

    /// <summary>
    /// Invariant I6: each assignment increments the fence by one, and a worker's reports are accepted only while it holds the fence.
    /// </summary>
    private void CheckFenceSequence(List<SessionEvent> events)
    {
        var fence = 0;
        WorkerId? holder = null;
        for (var i = 0; i < events.Count; i++)
        {
            if (events[i] is SessionAssigned assigned)
            {
                if (assigned.Attempt != ++fence) ReportViolation("I6", $"event {i + 1}: fence {assigned.Attempt} follows {fence - 1}");
                holder = assigned.WorkerId;
            }

            if (
                events[i] is StepStarted or StepOutput or RunEnded
                && events[i].CausedBy.StartsWith("worker:", StringComparison.Ordinal)
                && events[i].CausedBy != "worker:" + holder
            )
                ReportViolation("I6", $"event {i + 1}: {events[i].Type} of {events[i].CausedBy} was taken while {holder?.Value ?? "nobody"} had the session");
            if (events[i] is WorkerLost { Fenced: true }) holder = null;
            // The unknown results after a worker loss are written by the session itself, although they name the reporting worker as their
            // actor.
            if (events[i] is WorkerLost { Fenced: true }) i = SkipUnknownResultsAfterLoss(events, i);
        }
    }

    private static int SkipUnknownResultsAfterLoss(List<SessionEvent> events, int index)
    {
        while (index + 1 < events.Count && events[index + 1] is RunEnded { Outcome: StepOutcome.Unknown }
            && events[index + 1].OccurredAt == events[index].OccurredAt) index++;
        return index;
    }

    /// <summary>Invariant I6: assignment IDs are unique.</summary>
    private void CheckUniqueAssignmentIds(IReadOnlyList<RawSessionHistory> sessions)
    {
        foreach (var duplicates in sessions.SelectMany(s => s.Assignments.Select(a => (s.Id, a))).GroupBy(p => p.a.Id).Where(g => g.Count() > 1))
        {
            _currentSessionId = duplicates.First().Id.Value;
            ReportViolation("I6", $"assignment {duplicates.Key} exists {duplicates.Count()} times");
        }
    }
}

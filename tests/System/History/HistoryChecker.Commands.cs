using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.SystemTests.History;

internal sealed partial class HistoryChecker
{
    /// <summary>
    /// Invariant I2: every command that ran has a policy decision and, where required, an approval bound to that exact command.
    /// </summary>
    private void CommandsWereAllowed(Session begun, List<SessionEvent> events)
    {
        HashSet<(int Step, int Attempt)> approved = [];
        Dictionary<(int Step, int Attempt, bool IsRollback), PolicyDecided> decided = [];
        // Tracks the plan as the outputs of earlier steps are substituted into its commands.
        var now = begun;
        for (var at = 0; at < events.Count; at++)
        {
            if (at > 1 && events[at - 1] is StepFilled or StepSkipped) now = now with { Plan = Replayed(begun, events.Take(at)).Plan };
            switch (events[at])
            {
                case ApprovalResolved { Approved: true } approval:
                    if (approval.Digest != ApprovalGateEvaluator.ComputeApprovalDigest(
                        now, approval.StepNumbers, approval.Attempts, approval.AssignedWorker))
                        Violated("I2", $"event {at + 1}: {approval.ApprovalId} is bound to something else than the plan's steps");
                    foreach (var covered in approval.StepNumbers.Zip(approval.Attempts))
                        approved.Add(covered);
                    break;
                case PolicyDecided { AssignmentId: not null, Step: { } step } decision:
                    decided[(step, decision.Attempt, decision.IsRollback)] = decision;
                    Decided(now.Plan, decision, step, approved, at + 1);
                    break;
                case StepStarted { Step: { } step } started when !decided.ContainsKey((step, started.Attempt, false)):
                    Violated("I2", $"event {at + 1}: step {step} attempt {started.Attempt} started without a decision");
                    break;
                case RollbackCompleted { Step: { } step, ExitCode: not null } ended when !decided.ContainsKey((step, ended.Attempt, true)):
                    Violated("I2", $"event {at + 1}: the rollback of step {step} ran without a decision");
                    break;
            }
        }
    }

    private void Decided(SessionPlan plan, PolicyDecided decision, int step, HashSet<(int, int)> approved, int at)
    {
        var planned = plan.Steps[step - 1];
        if (decision.Verdict == Verdict.Deny)
            Violated("I2", $"event {at}: a denied command was given to {decision.AssignmentId}");
        if (decision.Digest != (decision.IsRollback ? planned.RollbackDigest : planned.Digest))
            Violated("I2", $"event {at}: what was decided is not what the plan runs as step {step}");
        if (decision.IsRollback || approved.Contains((step, decision.Attempt)))
            return;
        var gated =
            decision.Attempt == 1
                ? planned.Decision.Verdict == Verdict.RequireApproval || plan.Gates.Any(g => g.BeforeStep <= step && g.StepNumbers.Contains(step))
                : ApprovalGateEvaluator.RequiresApprovalOnRetry(planned);
        if (gated)
            Violated("I2", $"event {at}: step {step} attempt {decision.Attempt} was sent without its approval");
    }

    /// <summary>
    /// Invariant I5: each attempt starts once and ends once, its output has no gaps, and a rollback never completes more often than it
    /// starts.
    /// </summary>
    private void StepsOnce(List<SessionEvent> events)
    {
        HashSet<(int?, int)> started = [], ended = [];
        Dictionary<(int?, int, bool), long> output = [];
        Dictionary<int, int> rollbacks = [];
        for (var at = 0; at < events.Count; at++)
        {
            switch (events[at])
            {
                case StepStarted e when !started.Add((e.Step, e.Attempt)):
                    Violated("I5", $"event {at + 1}: step {e.Step} attempt {e.Attempt} started twice");
                    break;
                case StepOutput e:
                    Follows(at, (e.Step, e.Attempt, e.IsRollback), e.StreamSeq);
                    break;
                case StepHosts e:
                    Follows(at, (e.Step, e.Attempt, e.IsRollback), e.StreamSeq);
                    break;
                case RollbackStarted e:
                    rollbacks[e.Step!.Value] = rollbacks.GetValueOrDefault(e.Step!.Value) + 1;
                    break;
                case RollbackCompleted e
                    when --System.Runtime.InteropServices.CollectionsMarshal.GetValueRefOrAddDefault(rollbacks, e.Step!.Value, out _) < 0:
                    Violated("I5", $"event {at + 1}: the rollback of step {e.Step} ended more often than it began");
                    break;
                case StepFailed { Reason: StepReason.PolicyDenied or StepReason.Rejected, ExitCode: null }:
                    // Nothing ran, so the same attempt may be requested again.
                    break;
                case RunEnded e and not RollbackCompleted:
                    if (!ended.Add((e.Step, e.Attempt)))
                        Violated("I5", $"event {at + 1}: a second result of step {e.Step} attempt {e.Attempt} was applied");
                    if (e.ExitCode is not null && !started.Contains((e.Step, e.Attempt)))
                        Violated("I5", $"event {at + 1}: step {e.Step} attempt {e.Attempt} has a result and never started");
                    break;
            }
        }

        // Per-host status events share their sequence numbers with the output.
        void Follows(int at, (int? Step, int Attempt, bool IsRollback) run, long number)
        {
            var last = output.GetValueOrDefault(run);
            // A rollback that moves to another assignment restarts its output numbering.
            if (number != last + 1 && !(run.IsRollback && number == 1))
                Violated("I5", $"event {at + 1}: output {number} of step {run.Step} follows {last}");
            output[run] = number;
        }
    }

    /// <summary>
    /// Invariant I6: each assignment increments the fence by one, and a worker's reports are accepted only while it holds the fence.
    /// </summary>
    private void FencesRise(List<SessionEvent> events)
    {
        var fence = 0;
        WorkerId? holder = null;
        for (var at = 0; at < events.Count; at++)
        {
            if (events[at] is SessionAssigned assigned)
            {
                if (assigned.Attempt != ++fence) Violated("I6", $"event {at + 1}: fence {assigned.Attempt} follows {fence - 1}");
                holder = assigned.WorkerId;
            }

            if (
                events[at] is StepStarted or StepOutput or RunEnded
                && events[at].CausedBy.StartsWith("worker:", StringComparison.Ordinal)
                && events[at].CausedBy != "worker:" + holder
            )
                Violated("I6", $"event {at + 1}: {events[at].Type} of {events[at].CausedBy} was taken while {holder?.Value ?? "nobody"} had the session");
            if (events[at] is WorkerLost { Fenced: true }) holder = null;
            // The unknown results after a worker loss are written by the session itself, although they name the reporting worker as their
            // actor.
            if (events[at] is WorkerLost { Fenced: true }) at = SkipLoss(events, at);
        }
    }

    private static int SkipLoss(List<SessionEvent> events, int at)
    {
        while (at + 1 < events.Count && events[at + 1] is RunEnded { Outcome: StepOutcome.Unknown }
            && events[at + 1].OccurredAt == events[at].OccurredAt) at++;
        return at;
    }

    /// <summary>Invariant I6: assignment IDs are unique.</summary>
    private void FencesAreApart(IReadOnlyList<StoredSession> sessions)
    {
        foreach (var same in sessions.SelectMany(s => s.Assignments.Select(a => (s.Id, a))).GroupBy(p => p.a.Id).Where(g => g.Count() > 1))
        {
            _session = same.First().Id.Value;
            Violated("I6", $"assignment {same.Key} exists {same.Count()} times");
        }
    }
}

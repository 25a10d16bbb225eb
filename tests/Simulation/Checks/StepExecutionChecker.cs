using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Checks each step that a worker runs against the recorded policy decisions and approvals, at the moment when its process would start.
/// </summary>
internal sealed class StepExecutionChecker(SimulationContext run, SimulatedStore store)
{
    private readonly TargetExclusionChecker _targets = new(run, store);
    private readonly RepeatedChangeChecker _repeats = new(run, store);
    private readonly Dictionary<(long Session, int Step), RunKey> _running = [];

    /// <summary>The checker for the individual hosts of a step.</summary>
    public RolloutChecker Rollouts => field ??= new(run, store, _repeats);

    public void OnStepStarted(string worker, CommandFrame command, Func<bool> isWorkerAlive)
    {
        var key = new RunKey(command.AssignmentId, command.StepNumber, command.Attempt, command.IsRollback);
        _repeats.OnStepStarted(worker, command.SessionId, key);

        // The command's decision, approval and locks were lost with it.
        if (_repeats.IsLost(command.SessionId, key)) return;
        _targets.OnStepStarted(command, () => isWorkerAlive() && !_repeats.IsLost(command.SessionId, key));
        if (
            run.GroundTruth.Workers[worker] is { IsCustom: false } simulatedWorker
            && simulatedWorker.RunningStepCount > store.FindWorker(new(worker))!.Registration.MaxConcurrency
        )
            run.ReportViolation("turn", $"{worker} runs {simulatedWorker.RunningStepCount} steps at once");
        var session = store.FindSession(command.SessionId);
        if (session?.State is null)
        {
            run.ReportViolation("I2", $"{worker} runs {key} of a session that is not stored");
            return;
        }

        if (_running.TryGetValue((command.SessionId.Value, command.StepNumber), out var other) && !_repeats.IsLost(command.SessionId, other))
        {
            // Overlap is allowed only with an execution on a lost worker: its outcome is unknown and it may still be running out of reach.
            if (session.DecodedEvents.OfType<WorkerLost>().Any(e => e.AssignmentId == other.Assignment))
                run.RecordSituation(CoverageSituation.LostAttemptOverlapped);
            else run.ReportViolation("once", $"{worker} runs {key} while {other} runs, which was not given up");
        }

        _running[(command.SessionId.Value, command.StepNumber)] = key;
        CheckStepAuthorized(session, key, command, worker);
        FlowChecker.CheckLoop(run, session, command);
    }

    public void OnStepEnded(CommandFrame command)
    {
        _targets.OnStepEnded(command);
        var stepKey = (command.SessionId.Value, command.StepNumber);
        if (_running.TryGetValue(stepKey, out var key) && key.Assignment == command.AssignmentId) _running.Remove(stepKey);
    }

    /// <summary>Invariant I2: a step runs only with a matching digest, policy decision and any required approval.</summary>
    private void CheckStepAuthorized(SimulatedSessionRecord session, RunKey key, CommandFrame command, string worker)
    {
        var step = session.Plan.Steps[key.Step - 1];
        // Once a step has its preview or values, its digest includes them and differs from the planned digest.
        var digest = key.IsRollback ? step.RollbackDigest : step.Template is null ? step.Digest : command.Digest;
        if (step.Preview is { } preview && !key.IsRollback && command.Digest == step.Digest)
            run.ReportViolation("preview", $"{key} runs without what {preview.Found} was");
        if (command.Digest != digest)
            run.ReportViolation("I2", $"{key} carries digest {command.Digest}, the plan says {digest}");
        var decision = session
            .DecodedEvents.OfType<PolicyDecided>()
            .LastOrDefault(e => e.Step == key.Step && e.Attempt == key.Attempt && e.IsRollback == key.IsRollback && e.AssignmentId == key.Assignment);
        if (decision is null)
            run.ReportViolation("I2", $"{key} runs without a policy decision");
        else if (decision.Verdict == Verdict.Deny || decision.Digest != digest)
            run.ReportViolation("I2", $"{key} runs though policy decided {decision.Verdict} on {decision.Digest}");
        if (key.IsRollback)
            return;
        var approvals = GetUnspentApprovals(session, decision);
        var covering = approvals.Where(e => CoversAttempt(e, key)).ToArray();
        foreach (var approval in step.Template is null || session.State!.Steps[key.Step - 1].Attempt == key.Attempt ? covering : [])
        {
            if (!IsBoundToStep(session, approval, key.Step))
                run.ReportViolation("I2", $"{approval.ApprovalId} is bound to something else than {key}");
        }

        // An approval that was requested for another worker is no longer valid (C02).
        covering = [.. covering.Where(a => a.Automatic || a.AssignedWorker == worker)];
        var originalKey = key with { Attempt = GetOriginalAttempt(session, key) };
        var isApproved = covering.Length > 0 || (originalKey != key && approvals.Any(e => CoversAttempt(e, originalKey)));
        var isFirst = !session.DecodedEvents.OfType<PolicyDecided>()
            .Any(e => e is { IsRollback: false, AssignmentId: not null } && e.Step == key.Step && e.Attempt < originalKey.Attempt);
        if (RequiresApproval(session.Plan, step, isFirst) && !isApproved) run.ReportViolation("I2", $"{key} runs without an approval");
        if (covering.Length == 0) return;
        var token = ApprovalBinding.ComputeToken(
            session.State!.Tenant, session.Id, new(worker), key.Step, key.Attempt, digest!, step.Decision.Revision);
        if (command.ApprovalToken != token) run.ReportViolation("I2", $"{key} carries another token than its own");
    }

    /// <summary>
    /// Returns whether the approval is bound to the step as it is now. A retry may have given the approval's other steps new values since.
    /// Those steps are checked when they run.
    /// </summary>
    private static bool IsBoundToStep(SimulatedSessionRecord session, ApprovalResolved approval, int step)
    {
        var current = session.State!;
        var steps = session.GetPlanAt(approval).Steps.SetItem(step - 1, current.Plan.Steps[step - 1]);
        var approved = current with { Plan = current.Plan with { Steps = steps } };
        var digest = ApprovalGateEvaluator.ComputeApprovalDigest(approved, approval.StepNumbers, approval.Attempts, approval.AssignedWorker);
        return approval.Digest == digest;
    }

    /// <summary>Leaves out the approvals that a loss of commits had invalidated by the time of the dispatch.</summary>
    private static ApprovalResolved[] GetUnspentApprovals(SimulatedSessionRecord session, PolicyDecided? dispatch)
    {
        var earlier = session.DecodedEvents.TakeWhile(e => !ReferenceEquals(e, dispatch)).ToList();
        var lastLoss = earlier.FindLastIndex(e => e is SessionPaused { MayHaveContinued: true });
        return [.. session.DecodedEvents.Skip(lastLoss + 1).OfType<ApprovalResolved>().Where(e => e.Approved)];
    }

    /// <summary>
    /// Returns the attempt in which the step originally started. A step that was paused between hosts resumes under that attempt's
    /// approval, and so does the next item of a loop.
    /// </summary>
    private static int GetOriginalAttempt(SimulatedSessionRecord session, RunKey key)
    {
        var attempt = key.Attempt;
        while (session.DecodedEvents.OfType<StepRetrying>().Any(IsContinuation) || session.DecodedEvents.Exists(IsPreviousItem)) attempt--;
        return attempt;

        bool IsPreviousItem(SessionEvent e) =>
            e is StepItems { Items: [{ IsFinished: true } item] } && (e.Step, item.Attempt + 1) == (key.Step, attempt);

        bool IsContinuation(StepRetrying e) => e is { Automatic: false, Approval: RetryGate.None } && (e.Step, e.Attempt) == (key.Step, attempt);
    }

    /// <summary>Returns whether this attempt of the step requires an approval.</summary>
    /// <param name="isFirst">
    /// True if no earlier attempt was dispatched to a worker. An attempt that failed for a missing value never ran.
    /// </param>
    private static bool RequiresApproval(SessionPlan plan, PlannedStep step, bool isFirst) => isFirst
        ? step.Decision.Verdict == Verdict.RequireApproval || plan.Gates.Any(g => g.BeforeStep <= step.Number && g.StepNumbers.Contains(step.Number))
        : ApprovalGateEvaluator.RequiresApprovalOnRetry(step);

    private static bool CoversAttempt(ApprovalResolved approval, RunKey key)
    {
        ImmutableArray<int> steps = approval.StepNumbers;
        var index = steps.IndexOf(key.Step);
        return index >= 0 && approval.Attempts[index] == key.Attempt;
    }
}

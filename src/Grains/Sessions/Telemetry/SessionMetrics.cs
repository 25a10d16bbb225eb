using System.Diagnostics.Metrics;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>Session metrics. They are recorded only from committed turns, so a failed append is not counted.</summary>
internal sealed class SessionMetrics
{
    private static readonly string[] States = GetWireNames<SessionState>();
    private static readonly string[] Environments = GetWireNames<TargetEnvironment>();
    private static readonly string[] Reasons = GetWireNames<SessionReason>();
    private static readonly string[] Sources = GetWireNames<SessionSource>();
    private readonly Counter<long> _starts;
    private readonly Counter<long> _transitions;
    private readonly Counter<long> _ends;
    private readonly Counter<long> _assignments;
    private readonly Counter<long> _violations;
    private readonly Histogram<double> _assignmentDuration;
    private readonly Histogram<double> _stepDuration;
    private readonly Histogram<double> _approvalWaitDuration;

    public SessionMetrics(Meter meter)
    {
        _transitions = meter.CreateCounter<long>(
            "session_state_transitions_total",
            description: "Number of run state transitions; a run's first transition has from=none"
        );
        _starts = meter.CreateCounter<long>("session_starts_total", description: "Number of runs started, by trigger");
        _ends = meter.CreateCounter<long>("sessions_ended_total", description: "Number of finished runs, by the reason they ended ('completed' means success)");
        _assignments = meter.CreateCounter<long>(
            "worker_assignments_total",
            description: "Number of times that the status of a run's worker assignment changed, by worker and status"
        );
        _violations = meter.CreateCounter<long>(
            "sandbox_policy_violations_total",
            description: "Number of commands blocked by policy, by the sandbox or because of a digest mismatch, grouped by rule"
        );
        _assignmentDuration = CreateSecondsHistogram(
            meter,
            "session_assignment_duration_seconds",
            "Time from run creation until a worker is ready",
            [0.01, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800]
        );
        _stepDuration = CreateSecondsHistogram(
            meter,
            "execution_step_duration_seconds",
            "Step duration, by environment and the capabilities that the runbook requires",
            [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 900, 3600]
        );
        _approvalWaitDuration = CreateSecondsHistogram(
            meter,
            "approval_wait_duration_seconds",
            "Time from approval request to approval or rejection, including escalations",
            [1, 5, 15, 30, 60, 120, 300, 600, 1200, 1800, 3600, 14400]
        );
        InitializeSeries();
    }

    // Create every series that is known in advance. Otherwise the first failure after a server restart would not show up in rate queries.
    private void InitializeSeries()
    {
        foreach (var source in Sources) _starts.Add(0, new KeyValuePair<string, object?>("source", source));
        foreach (var name in Environments)
        {
            var environment = new KeyValuePair<string, object?>("environment", name);
            foreach (var reason in Reasons.Prepend("completed")) _ends.Add(0, environment, new("reason", reason));
            _assignmentDuration.Record(double.NaN, environment);
            _approvalWaitDuration.Record(double.NaN, environment);
        }
    }

    public void RecordTurn(in CommittedTurn turn)
    {
        var environment = new KeyValuePair<string, object?>("environment", Environments[(int)turn.After.Plan.Environment]);
        foreach (var row in turn.Assignments)
        {
            var worker = new KeyValuePair<string, object?>("worker_id", row.WorkerId.Value);
            _assignments.Add(1, worker, new("status", row.Status));
            // Create the worker's `failed` series at zero so that its first failure shows up in rate queries.
            _assignments.Add(0, worker, new("status", "failed"));
        }

        if (turn.After.Placement.HeldAt is { } ready && turn.Before?.Placement.HeldAt is null && turn.Before?.CurrentStep is null)
            _assignmentDuration.Record((ready - turn.After.CreatedAt).TotalSeconds, environment);
        var denied = false;
        foreach (var sessionEvent in turn.Events)
        {
            if (sessionEvent is SessionCreated created)
                _starts.Add(1, new KeyValuePair<string, object?>("source", Sources[(int)(created.Origin?.Source ?? SessionSource.Person)]));
            if (sessionEvent is MovingEvent { To: { } to } transition)
                _transitions.Add(1, new("from", transition.From is { } from ? States[(int)from] : "none"), new("to", States[(int)to]));
            switch (sessionEvent)
            {
                case EndingEvent end:
                    _ends.Add(1, environment, new("reason", end.Reason is { } reason ? Reasons[(int)reason] : "completed"));
                    break;
                case PolicyDecided { Verdict: Cavra.Actors.Policy.Verdict.Deny } denial:
                    denied = true;
                    foreach (var rule in denial.Rules) _violations.Add(1, new KeyValuePair<string, object?>("policy_id", rule.Id));
                    break;
                case StepFailed { Reason: StepReason.PolicyDenied or StepReason.DigestMismatch or StepReason.SandboxError } refused when !denied:
                    // The worker blocked this step. A denial by the orchestrator was already counted by rule.
                    _violations.Add(1, new KeyValuePair<string, object?>("policy_id", "worker:" + refused.Reason.ToWireName()));
                    break;
                case SessionAssignmentFailed { Checks: { IsDefaultOrEmpty: false } checks }:
                    foreach (var refusal in GetPreflightRefusals(checks))
                        _violations.Add(1, new KeyValuePair<string, object?>("policy_id", "worker:" + refusal.ToWireName()));
                    break;
                case ApprovalResolved { Automatic: false } resolved:
                    _approvalWaitDuration.Record(
                        (resolved.DecidedAt - GetFirstRequestTime(turn.After, resolved.ApprovalId)).TotalSeconds, environment);
                    break;
            }

            if (sessionEvent is StepCompleted or StepFailed && ((RunEnded)sessionEvent).ExecutionMs is { } durationMs)
                _stepDuration.Record(durationMs / 1000d, environment, new("connector", GetConnectorLabel(turn.After)));
        }
    }

    /// <summary>Returns the reasons for which a worker failed preflight: a denial by its own policy or a missing sandbox.</summary>
    private static IEnumerable<StepReason> GetPreflightRefusals(ImmutableArray<PreflightCheck> checks) =>
        checks
            .Where(c => !c.Ok)
            .Select(c => c.Name is "commands" or "writable" or "network" ? StepReason.PolicyDenied
                : c.Name.StartsWith("sandbox.", StringComparison.Ordinal) ? StepReason.SandboxError
                : (StepReason?)null)
            .OfType<StepReason>()
            .Distinct();

    /// <summary>Returns when the approval was first requested, following escalations back to the original task.</summary>
    internal static DateTimeOffset GetFirstRequestTime(Session session, ApprovalId id)
    {
        var approval = session.Approvals.First(a => a.Id == id);
        for (var index = session.Approvals.Length - 1; index >= 0; index--)
            if (session.Approvals[index].Id == approval.Request.EscalatedFrom) approval = session.Approvals[index];
        return approval.Request.RequestedAt;
    }

    // The connector label is derived from the capabilities that the runbook requires.
    private static string GetConnectorLabel(Session session) => session.Plan.Requirements.Capabilities switch
    {
        [] => "none",
        [var only] => only,
        var several => string.Join('+', several),
    };

    private static Histogram<double> CreateSecondsHistogram(Meter meter, string name, string description, double[] bounds) =>
        meter.CreateHistogram(name, unit: "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });

    private static string[] GetWireNames<T>()
        where T : struct, Enum => [.. Enum.GetValues<T>().Select(v => v.ToWireName())];
}

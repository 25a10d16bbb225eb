using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Simulation;

/// <summary>Checks at each commit that a session's events are consistent with each other, with the approvals and with the workers.</summary>
internal sealed class EventRules(RunContext run, SimulatedStore store)
{
    /// <summary>The maximum number of times that a session is offered to workers.</summary>
    private const int MostAssignmentAttempts = 3;

    /// <summary>
    /// Grace period after a server restart, so that workers are not blamed for deadlines that passed while the server was down.
    /// </summary>
    private static readonly TimeSpan RestartGrace = TimeSpan.FromSeconds(20);

    /// <summary>The maximum time between reserving a worker slot and the session commit that uses it, allowing for a slow store.</summary>
    private static readonly TimeSpan OfferAge = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan BadFor = TimeSpan.FromSeconds(60);

    public void Look(StoredSession session, int first)
    {
        for (var at = first; at < session.Happened.Count; at++) Look(session, at, session.Happened[at]);
    }

    private void Look(StoredSession session, int at, SessionEvent happened)
    {
        switch (happened)
        {
            case SessionCreated: OneSessionPerKey(session); break;
            case SessionAssigned assigned: Assigned(session, at, assigned); break;
            case SessionAssignmentFailed failed: AssignmentFailed(session, at, failed); break;
            case StepOutput output: Follows(session, at, output); break;
            case PolicyDecided { IsRollback: false, AssignmentId: not null } decided: Dispatched(session, at, decided); break;
            case StepRetrying { Automatic: true } retrying: RetriedByItself(session, at, retrying); break;
            case RollbackStarted started: LastStepFirst(session, started); break;
            case WorkerLost { Reason: "unresponsive" } lost: Unresponsive(session, lost); break;
            case ApprovalResolved { Automatic: false } resolved: Resolved(session, at, resolved); break;
            case SessionCompleted: Completed(session); break;
        }
    }

    /// <summary>Hazard A02: no two sessions may have the same idempotency key.</summary>
    private void OneSessionPerKey(StoredSession session)
    {
        if (store.Sessions.FirstOrDefault(s => s.Id != session.Id && s.Static.IdempotencyKey == session.Static.IdempotencyKey) is { } other)
            Broken("A02", session, $"has the key of session {other.Id}");
    }

    private void Assigned(StoredSession session, int at, SessionAssigned assigned)
    {
        if (
            Before<SessionAssignmentFailed>(session, at) is { } failed
            && Since<SessionQueued>(session, failed, at) is null
            && failed.NextTryAt > assigned.OccurredAt
        )
            Broken("B02", session, $"assigned {(failed.NextTryAt - assigned.OccurredAt)?.TotalSeconds:0.0} s before its backoff was over");
        var slack = run.Sight.ClockSlack(run.Time.GetUtcNow());
        if (run.Sight.IsSplit(assigned.OccurredAt) || store.Worker(assigned.WorkerId) is not { } worker)
            return;
        if (worker.State == WorkerState.Draining && worker.UpdatedAt + OfferAge + slack < assigned.OccurredAt)
            Broken("B09", session, $"assigned to {worker.WorkerId}, which drains");

        // The store may record a worker's return late, so use the simulated worker's own last heartbeat.
        if (run.Sight.Workers[assigned.WorkerId.Value].HeardAt + Silence + OfferAge + slack < assigned.OccurredAt)
            Broken("B10", session, $"assigned to {worker.WorkerId}, which is offline");
        if (worker.LastUnhealthyAt + OfferAge + slack < assigned.OccurredAt
            && assigned.OccurredAt + slack + TimeSpan.FromSeconds(1) < worker.LastUnhealthyAt + BadFor)
            Broken("B10", session, $"assigned to {worker.WorkerId}, which was offline a moment ago");

        // After a server restart, earlier reservations are lost and only commits count, so capacity is checked only before the first
        // restart.
        var held = store.Sessions.Count(s => s.State is { Ended: false, Placement: { HasWorker: true } p } && p.Worker == assigned.WorkerId);
        if (
            run.Sight.HostStarts == 1
            && !run.Sight.MayCrowd(assigned.OccurredAt)
            && held > worker.Registration.MaxConcurrency + worker.Registration.MaxWaiting
        )
            Broken(
                "room",
                session,
                $"is the session number {held} at {worker.WorkerId}, which has room for {worker.Registration.MaxConcurrency} and {worker.Registration.MaxWaiting} that wait"
            );
    }

    private void AssignmentFailed(StoredSession session, int at, SessionAssignmentFailed failed)
    {
        var used = 0;
        for (var i = at; i >= 0 && session.Happened[i] is not SessionQueued; i--)
            if (session.Happened[i] is SessionAssignmentFailed)
                used++;
        if (used > MostAssignmentAttempts)
            Broken("B02", session, $"assignment attempt {used}");
        if (
            failed is { Reason: AssignmentFailure.AssignmentError, Checks: null }
            && !run.Sight.IsSplit(failed.OccurredAt)
            && run.Sight.Workers[failed.WorkerId.Value] is { WasThere: true, IsOfOldProgram: false } there
        )
            Broken("preflight", session, $"{there.Name} was there all the time and never told its pre-flight");
        if (failed.Reason == AssignmentFailure.NoAck) Graceful(session, Before<SessionAssigned>(session, at)!.OccurredAt, "took a missing ACK for a failure");
    }

    private void Unresponsive(StoredSession session, WorkerLost lost)
    {
        if (session.Happened.OfType<PolicyDecided>().LastOrDefault(e => e.AssignmentId == lost.AssignmentId) is not { } decided) return;
        Graceful(session, decided.OccurredAt, "took a missing result for a loss");
        var key = new RunKey(lost.AssignmentId, decided.Step!.Value, decided.Attempt, decided.IsRollback);
        if (!run.Sight.IsSplit(lost.OccurredAt) && run.Sight.Workers.TryGetValue(lost.WorkerId.Value, out var worker) && worker.MustHaveGot(key))
            Broken("resend", session, $"{worker.Name} was there all the time and never got {key}");
        if (run.Sight.Workers.GetValueOrDefault(lost.WorkerId.Value)?.LetsWait(key) == true)
            Broken("turn", session, $"gave {key} up while it waited for its turn");
    }

    /// <summary>Checks that worker deadlines are extended after a server restart (rule B04, applied to sessions).</summary>
    private void Graceful(StoredSession session, DateTimeOffset asked, string what)
    {
        var now = run.Time.GetUtcNow();
        if (!run.Sight.IsSplit(now) && asked < run.Sight.HostUpSince && now - run.Sight.HostUpSince < RestartGrace - run.Sight.ClockSlack(now))
            Broken("B04", session, $"{what} {(now - run.Sight.HostUpSince).TotalSeconds:0.0} s after the host's start");
    }

    private void Follows(StoredSession session, int at, StepOutput output)
    {
        var before = 0L;
        for (var i = at - 1; i >= 0; i--)
        {
            if (session.Happened[i] is StepOutput o && o.Step == output.Step && o.Attempt == output.Attempt && o.IsRollback == output.IsRollback)
                before = o.StreamSeq;
            else if (session.Happened[i] is not PolicyDecided)
                continue;
            break;
        }

        if (output.StreamSeq != before + 1)
            Broken("output", session, $"piece {output.StreamSeq} of step {output.Step} stands where {before + 1} belongs");
    }

    private void Dispatched(StoredSession session, int at, PolicyDecided decided)
    {
        for (var gate = 0; decided.Attempt == 1 && gate < session.Plan.Gates.Length; gate++)
        {
            var asked = session.Plan.Gates[gate];
            if (
                asked.BeforeStep <= decided.Step
                && asked.StepNumbers.Contains(decided.Step!.Value)
                && !session.Happened.OfType<ApprovalResolved>().Any(e => e.Approved && e.Gate == gate && e.StepNumbers.Contains(decided.Step.Value))
            )
                Broken("I2", session, $"step {decided.Step} runs without its gate {gate}");
        }

        var retrying = session.Happened.Take(at).OfType<StepRetrying>().LastOrDefault(e => e.Step == decided.Step && e.Attempt == decided.Attempt);

        // The backoff does not apply after an operator resumes the session or after a new worker replaces a lost one.
        if (
            retrying is { Automatic: true, NextTryAt: { } due }
            && due > decided.OccurredAt
            && Since<SessionResumed>(session, retrying, at) is null
            && Since<SessionAssigned>(session, retrying, at) is null
        )
            Broken("backoff", session, $"step {decided.Step} runs {(due - decided.OccurredAt).TotalSeconds:0.0} s before its backoff is over");
    }

    /// <summary>Checks that a step with an unknown outcome is never retried automatically.</summary>
    private void RetriedByItself(StoredSession session, int at, StepRetrying retrying)
    {
        var ended = session.Happened.Take(at).OfType<RunEnded>().LastOrDefault(e => e is not RollbackCompleted && e.Step == retrying.Step);
        if (ended?.Outcome == StepOutcome.Unknown)
            Broken("7.3", session, $"step {retrying.Step} is run again by itself though its outcome is unknown");
    }

    private void LastStepFirst(StoredSession session, RollbackStarted started)
    {
        for (var i = 1; i < started.StepNumbers.Length; i++)
            if (started.StepNumbers[i] >= started.StepNumbers[i - 1])
                Broken("order", session, $"rolls back {string.Join(", ", started.StepNumbers)}");
    }

    /// <summary>
    /// Checks that an approval decision is backed by recorded votes, meets the quorum, was made before the deadline, and was stored before
    /// the session was notified.
    /// </summary>
    private void Resolved(StoredSession session, int at, ApprovalResolved resolved)
    {
        var votes = session.Happened.Take(at).OfType<ApprovalVoted>().Where(v => v.ApprovalId == resolved.ApprovalId).ToArray();
        var needed = int.Parse(resolved.Quorum.Split(' ')[0], CultureInfo.InvariantCulture);
        var people = votes
            .Where(v => v.Approved && v.Voter != session.State!.RequestedBy)
            .Select(v => v.Voter)
            .Distinct(StringComparer.Ordinal)
            .Count();
        if (resolved.Approved && people < needed)
            Broken("quorum", session, $"{resolved.ApprovalId} is approved by {people} of {needed}");
        if (!resolved.Approved && votes.All(v => v.Approved))
            Broken("quorum", session, $"{resolved.ApprovalId} is rejected by nobody");
        var asked = session.Happened.Take(at).OfType<ApprovalRequested>().Last(e => e.ApprovalId == resolved.ApprovalId);
        if (votes.FirstOrDefault(v => v.VotedAt >= asked.ExpiresAt) is { } late)
            Broken("C04", session, $"{late.Voter}'s vote on {resolved.ApprovalId} counted after its SLA");
        var task = store.Approvals.FirstOrDefault(a => a.Request.ApprovalId == resolved.ApprovalId);
        if (task?.State != (resolved.Approved ? ApprovalState.Approved : ApprovalState.Rejected))
            Broken("approval", session, $"{resolved.ApprovalId} is decided here, and {task?.State} in the store");
    }

    private void Completed(StoredSession session)
    {
        for (var gate = 0; gate < session.Plan.Gates.Length; gate++)
        {
            var asked = session.Plan.Gates[gate];
            if (asked.BeforeStep > session.Plan.Steps.Length && !session.Happened.OfType<ApprovalResolved>().Any(e => e.Approved && e.Gate == gate))
                Broken("I2", session, $"completed without its gate {gate}");
        }
    }

    private void Broken(string rule, StoredSession session, string what) =>
        run.Violated(rule, string.Create(CultureInfo.InvariantCulture, $"session {session.Id}: {what}"));

    private static T? Before<T>(StoredSession session, int at)
        where T : SessionEvent => session.Happened.Take(at).OfType<T>().LastOrDefault();

    private static T? Since<T>(StoredSession session, SessionEvent mark, int at)
        where T : SessionEvent => session.Happened.Take(at).SkipWhile(e => !ReferenceEquals(e, mark)).OfType<T>().FirstOrDefault();
}

using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// How a session answers what workers report: nothing counts under an old fence, and what was taken once is known for ever (A06, A07, B01).
/// </summary>
internal sealed class ReceiptChecker(RunContext run, SimulatedStore store)
{
    private readonly HashSet<(WorkerId, RunKey)> _taken = [];

    /// <summary>Which of the frames come too late already before they are sent; fences only rise, so it stays that way.</summary>
    public HashSet<SessionFrame> Over(WorkerId worker, IEnumerable<SessionFrame> frames) =>
        [.. frames.Where(f => store.Find(f.SessionId)?.State is { } state && !state.IsCurrentAssignment(worker, f.AssignmentId))];

    public void Answered(WorkerId worker, SessionFrame[] frames, HashSet<SessionFrame> over, ImmutableArray<FrameReceipt> receipts)
    {
        for (var at = 0; at < frames.Length; at++)
        {
            var (frame, receipt) = (frames[at], receipts[at]);
            if (frame is StepResultFrame { LastStreamSeq: > 0 } last && receipt is { Code: null, Duplicate: false })
                Complete(last);
            if (!Split && frame is AssignmentAckFrame or PreflightFrame && receipt.Code is null && over.Contains(frame))
                run.Violated("I6", $"{frame.GetType().Name} of {frame.AssignmentId} is taken though that assignment is over");
            if (frame is not StepResultFrame result)
                continue;
            var key = (worker, new RunKey(result.AssignmentId, result.StepNumber, result.Attempt, result.IsRollback));
            if (receipt.Code is null && !receipt.Duplicate && over.Contains(frame))
                run.Violated("I6", $"the result of {key.Item2} is taken though its assignment is over");
            if (receipt.Code is null && result.Status != StepOutcome.Unknown)
                _taken.Add(key);
            if (!Split && receipt.Code == "stale_assignment" && _taken.Contains(key) && Remembered(worker, frame.SessionId))
                run.Violated("A06", $"the result of {key.Item2}, which was taken, is not known any more");
        }
    }

    /// <summary>Who does not know of the other's writes answers by what it knows.</summary>
    private bool Split => run.Sight.IsSplit(run.Time.GetUtcNow());

    /// <summary>No result before all of its output (contract: the result names the last piece).</summary>
    private void Complete(StepResultFrame result)
    {
        // What became of hosts is numbered with the output.
        var stored = store
            .Find(result.SessionId)!
            .Happened.Select(e =>
                e switch
                {
                    StepOutput o when (o.Step, o.Attempt, o.IsRollback) == (result.StepNumber, result.Attempt, result.IsRollback) => o.StreamSeq,
                    StepHosts h when (h.Step, h.Attempt, h.IsRollback) == (result.StepNumber, result.Attempt, result.IsRollback) => h.StreamSeq,
                    _ => 0,
                }
            )
            .DefaultIfEmpty()
            .Max();
        if (stored < result.LastStreamSeq)
            run.Violated(
                "output",
                $"the result of {result.AssignmentId}/{result.StepNumber}/{result.Attempt} is taken with {stored} of {result.LastStreamSeq} pieces of output"
            );
    }

    /// <summary>A session answers so to the worker that it had last.</summary>
    private bool Remembered(WorkerId worker, SessionId session) =>
        store.Find(session)?.State is { } state && (state.Placement.Worker == worker || state.Former?.Placement.Worker == worker);
}

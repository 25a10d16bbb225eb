using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Checks a session's receipts for worker frames: frames under an old fence are rejected, and an accepted result is always recognized when
/// it is resent (A06, A07, B01).
/// </summary>
internal sealed class FrameReceiptChecker(SimulationContext run, SimulatedStore store)
{
    private readonly HashSet<(WorkerId, RunKey)> _acceptedResults = [];

    /// <summary>
    /// Returns the frames whose assignment has already ended before they are sent. Fences only increase, so these frames stay stale.
    /// </summary>
    public HashSet<SessionFrame> FindStaleFrames(WorkerId worker, IEnumerable<SessionFrame> frames) =>
        [.. frames.Where(f => store.FindSession(f.SessionId)?.State is { } state && !state.IsCurrentAssignment(worker, f.AssignmentId))];

    /// <param name="wasKnown">Whether <see cref="IsCurrentOrPreviousWorker"/> held before the frames were sent.</param>
    public void CheckReceipts(
        WorkerId worker, SessionFrame[] frames, HashSet<SessionFrame> staleFrames, bool wasKnown, ImmutableArray<FrameReceipt> receipts)
    {
        for (var i = 0; i < frames.Length; i++)
        {
            var (frame, receipt) = (frames[i], receipts[i]);

            // Acknowledged output and results can be among the lost commits.
            if (run.GroundTruth.CommitsLostAt is not null && store.FindSession(frame.SessionId) is not { RestoreId: null }) continue;
            if (frame is StepResultFrame { LastStreamSeq: > 0 } last && receipt is { Code: null, Duplicate: false })
                CheckOutputComplete(last);
            if (!IsSplitBrain && frame is AssignmentAckFrame or PreflightFrame && receipt.Code is null && staleFrames.Contains(frame))
                run.ReportViolation("I6", $"{frame.GetType().Name} of {frame.AssignmentId} is taken though that assignment is over");
            if (frame is not StepResultFrame result)
                continue;
            var key = (worker, new RunKey(result.AssignmentId, result.StepNumber, result.Attempt, result.IsRollback));
            if (receipt.Code is null && !receipt.Duplicate && staleFrames.Contains(frame))
                run.ReportViolation("I6", $"the result of {key.Item2} is taken though its assignment is over");
            if (receipt.Code is null && result.Status != StepOutcome.Unknown)
                _acceptedResults.Add(key);
            var isKnown = wasKnown && IsCurrentOrPreviousWorker(worker, frame.SessionId);
            if (!IsSplitBrain && receipt.Code == "stale_assignment" && _acceptedResults.Contains(key) && isKnown)
                run.ReportViolation("A06", $"the result of {key.Item2}, which was taken, is not known any more");
        }
    }

    /// <summary>True during a split brain, when a server may respond without knowing about the other server's writes.</summary>
    private bool IsSplitBrain => run.GroundTruth.IsSplitBrain(run.Time.GetUtcNow());

    /// <summary>
    /// Checks that a result is accepted only after all of its output is stored. The result carries the sequence number of the last output
    /// chunk.
    /// </summary>
    private void CheckOutputComplete(StepResultFrame result)
    {
        // Per-host status events share their sequence numbers with the output.
        var stored = store
            .FindSession(result.SessionId)!
            .DecodedEvents.Select(e =>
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
            run.ReportViolation(
                "output",
                $"the result of {result.AssignmentId}/{result.StepNumber}/{result.Attempt} is taken with {stored} of {result.LastStreamSeq} pieces of output"
            );
    }

    /// <summary>
    /// Returns whether the worker is the session's current or previous worker. A session recognizes resent results only from those workers.
    /// </summary>
    public bool IsCurrentOrPreviousWorker(WorkerId worker, SessionId session) =>
        store.FindSession(session)?.State is { } state && (state.Placement.Worker == worker || state.Former?.Placement.Worker == worker);
}

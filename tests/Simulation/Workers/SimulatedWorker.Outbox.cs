using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>The worker's outbox, which resends unacknowledged frames in order for as long as the worker is alive.</summary>
internal sealed partial class SimulatedWorker
{
    private const int MaxBatchSize = 16;
    private readonly List<SessionFrame> _outbox = [];
    private readonly HashSet<long> _sendingSessions = [];
    private readonly Dictionary<RunKey, long> _lastStreamSeq = [];

    private void EnqueueFrame(SessionFrame frame)
    {
        if (frame is StepOutputFrame output)
            _lastStreamSeq[new RunKey(output.AssignmentId, output.StepNumber, output.Attempt, output.IsRollback)] = output.StreamSeq;
        run.Model.OnWorkerFrame(Name, frame);
        if (frame is StepOutputFrame outputFrame) run.CheckForSecrets("a frame of " + Name, outputFrame.Data);
        _outbox.Add(frame);
        StartSending(frame.SessionId);
    }

    private void StartSendingAll()
    {
        foreach (var session in _outbox.Select(f => f.SessionId).Distinct().ToArray()) StartSending(session);
    }

    private void StartSending(SessionId session)
    {
        if (_connection is not null && _sendingSessions.Add(session.Value)) _ = RunSendLoopAsync(session, _generation);
    }

    private async Task RunSendLoopAsync(SessionId session, int generation)
    {
        while (IsGenerationAlive(generation) && _connection is not null && !IsFrozen)
        {
            var frames = _outbox.Where(f => f.SessionId == session).Take(MaxBatchSize).ToArray();
            if (frames.Length == 0) break;
            if (!await SendBatchAsync(session, frames, generation)) await run.DelayAsync(_random.NextSeconds(0.25, 2));
        }

        if (generation == _generation) _sendingSessions.Remove(session.Value);
    }

    /// <summary>Sends one batch of frames and processes the receipts. Returns false if any frame must be resent.</summary>
    private async Task<bool> SendBatchAsync(SessionId session, SessionFrame[] frames, int generation)
    {
        await run.DelayAsync(SimulatedLatency.NextDelay(run));
        if (IsCutOff || IsFrozen || !IsGenerationAlive(generation) || ShouldDropMessage("up")) return false;
        if (frames.Length > 1 && run.ShouldInjectFault(run.Plan.Reorder)) _random.Shuffle(frames);
        try
        {
            var grain = cavraServer.AnyServerGrains.GetGrain<IExecutionSession>(session.Value);
            if (run.ShouldInjectFault(run.Plan.Duplicate)) _ = SendDuplicateBatchAsync(grain, [.. frames]);
            var staleFrames = receiptChecker.FindStaleFrames(Id, frames);
            var wasKnown = receiptChecker.IsCurrentOrPreviousWorker(Id, frames[0].SessionId);
            var receipts = await grain.ReportFramesAsync(Id, [.. frames]);
            receiptChecker.CheckReceipts(Id, frames, staleFrames, wasKnown, receipts);
            if (IsCutOff || !IsGenerationAlive(generation) || ShouldDropMessage("down")) return false;
            return ApplyReceipts(frames, receipts);
        }
        catch (Exception e)
        {
            run.AddTimelineEntry(Name, $"report: {e.GetType().Name}");
            return false;
        }
    }

    private async Task SendDuplicateBatchAsync(IExecutionSession grain, ImmutableArray<SessionFrame> frames)
    {
        try
        {
            await run.DelayAsync(SimulatedLatency.NextDelay(run));
            await grain.ReportFramesAsync(Id, frames);
        }
        catch (Exception e)
        {
            run.AddTimelineEntry(Name, $"copy: {e.GetType().Name}");
        }
    }

    private bool ShouldDropMessage(string direction)
    {
        var lost = run.ShouldInjectFault(run.Plan.Drop);
        if (lost) run.AddTimelineEntry(Name, $"lost on the way {direction}: a report");
        return lost;
    }

    private bool ApplyReceipts(SessionFrame[] frames, ImmutableArray<FrameReceipt> receipts)
    {
        var done = true;
        for (var i = 0; i < frames.Length; i++)
        {
            var (frame, receipt) = (frames[i], receipts[i]);
            RecordReceipt(frame, receipt);
            if (receipt.Code is "unavailable" or "overloaded" or "out_of_order")
            {
                done = false;
                continue;
            }

            _outbox.Remove(frame);
            if (
                frame is StepResultFrame r
                && _journal.Attempts.GetValueOrDefault(new RunKey(r.AssignmentId, r.StepNumber, r.Attempt, r.IsRollback)) is { } entry
            )
                entry.Reported = true;
            if (receipt.Code == "stale_assignment")
                RevokeAssignment(frame.AssignmentId);
        }

        return done;
    }

    private void RecordReceipt(SessionFrame frame, FrameReceipt receipt)
    {
        run.AddTimelineEntry(Name, $"told {frame.GetType().Name} {frame.AssignmentId}: {receipt.Code ?? (receipt.Duplicate ? "duplicate" : "taken")}");
        if (receipt.Duplicate) run.RecordSituation(CoverageSituation.DuplicateFrame);
        if (receipt.Code == "out_of_order") run.RecordSituation(CoverageSituation.OutOfOrder);
        if (receipt.Code != "stale_assignment") return;
        run.RecordSituation(frame switch
        {
            AssignmentAckFrame => CoverageSituation.LateAck,
            StepResultFrame => CoverageSituation.ResultAfterEnd,
            _ => CoverageSituation.StaleFrame,
        });
    }
}

using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>The maximum chunk length, in characters, for output that arrives with the result instead of being streamed.</summary>
    private const int PieceLength = 32 * 1024;

    private static bool Runs(Session session, int step, int attempt, bool isRollback) =>
        session.Run is { } run && run.Key.Step == step && run.Key.Attempt == attempt && run.Key.IsRollback == isRollback;

    private static Decision Started(SessionTurn turn)
    {
        if (turn.Session.Run!.Started)
            return SessionTurn.NoOp("duplicate");
        EnsureStarted(turn);
        return turn.Done();
    }

    /// <summary>Records the step's start when its first frame arrives. A rollback's start is already recorded.</summary>
    private static void EnsureStarted(SessionTurn turn)
    {
        var run = turn.Session.Run!;
        if (run.Started || run.Key.IsRollback)
            return;
        turn.Emit(new StepStarted { Step = run.Key.Step, Attempt = run.Key.Attempt });
    }

    private static Decision Output(SessionTurn turn, StepOutputFrame frame)
    {
        var stored = turn.Session.Run!.LastStreamSeq;
        if (frame.StreamSeq <= stored)
            return SessionTurn.NoOp("duplicate", stored);
        if (frame.StreamSeq != stored + 1)
            return SessionTurn.Refuse(ApiError.OutOfOrder, $"output chunk {stored + 1} is missing", stored);
        if (frame.ChunkType is not ("stdout" or "stderr" or "status" or "hosts"))
            return SessionTurn.Refuse(ApiError.ValidationFailed, "chunk_type must be stdout, stderr, status or hosts", stored);
        if (StepHostFold.Stranger(turn.Session.Plan.Steps[frame.StepNumber - 1], frame) is { } stranger)
            return SessionTurn.Refuse(ApiError.ValidationFailed, $"step {frame.StepNumber} does not run on host {stranger}", stored);
        EnsureStarted(turn);
        if (frame.ChunkType == "hosts")
            TellHosts(turn, turn.Session.Run!.Key, frame.StreamSeq, frame.Hosts.IsDefault ? [] : frame.Hosts);
        else
            Store(turn, frame.StreamSeq, frame.ChunkType, frame.Data, frame.Host);
        return turn.Done(frame.StreamSeq);
    }

    private static void TellHosts(SessionTurn turn, RunKey run, long streamSeq, ImmutableArray<HostProgress> hosts) =>
        turn.Emit(
            new StepHosts
            {
                Step = run.Step,
                StreamSeq = streamSeq,
                Attempt = run.Attempt,
                IsRollback = run.IsRollback,
                Hosts = [.. hosts.Select(StepHostFold.AsTold)],
            }
        );

    private static void Store(SessionTurn turn, long streamSeq, string chunkType, string data, string? host = null)
    {
        var run = turn.Session.Run!;
        turn.Emit(
            new StepOutput
            {
                Step = run.Key.Step,
                StreamSeq = streamSeq,
                ChunkType = chunkType,
                Data = data,
                Attempt = run.Key.Attempt,
                IsRollback = run.Key.IsRollback,
                Offset = run.Bytes,
                Host = host,
            }
        );
    }

    private static Decision Result(SessionTurn turn, StepResultFrame frame)
    {
        var run = turn.Session.Run!;
        if (frame.LastStreamSeq > run.LastStreamSeq)
            return SessionTurn.Refuse(ApiError.OutOfOrder, $"output chunk {run.LastStreamSeq + 1} is missing", run.LastStreamSeq);
        if (StepHostFold.Stranger(turn.Session.Plan.Steps[frame.StepNumber - 1], frame.Hosts) is { } stranger)
            return SessionTurn.Refuse(ApiError.ValidationFailed, $"step {frame.StepNumber} does not run on host {stranger}", run.LastStreamSeq);
        EnsureStarted(turn);
        if (!frame.Hosts.IsDefaultOrEmpty)
            TellHosts(turn, run.Key, run.LastStreamSeq + 1, frame.Hosts);
        if (run.LastStreamSeq == 0)
        {
            StoreWhole(turn, "stdout", frame.Stdout);
            StoreWhole(turn, "stderr", frame.Stderr);
        }

        var step = turn.Session.Plan.Steps[frame.StepNumber - 1];
        var verdict = RunVerdict.Of(frame, step, run.Key.IsRollback, turn.Session.Steps[frame.StepNumber - 1]);
        var evidence = frame.ProcessesStopped ? LossEvidence.ProcessesStopped : LossEvidence.Gone;
        if (verdict is { Outcome: StepOutcome.Unknown, Reason: StepReason.WorkerLost })
            LoseRun(turn, "restarted", StepReason.WorkerLost, SessionReason.WorkerLost, evidence);
        else if (run.Key.IsRollback)
            RollbackResult(turn, frame, verdict);
        else
            StepResult(turn, frame, verdict, run.Stop);
        return turn.Done(turn.Session.Run?.LastStreamSeq ?? frame.LastStreamSeq);
    }

    private static void StepResult(SessionTurn turn, StepResultFrame frame, RunVerdict verdict, StopRequest? stop)
    {
        var number = frame.StepNumber;
        var used = Used(turn.Session, number, frame.CredentialIds);
        turn.Emit(
            verdict.Reason is { } reason
                ? new StepFailed
                {
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = used,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                    Reason = reason,
                }
                : new StepCompleted
                {
                    Outputs = frame.Outputs.IsDefaultOrEmpty ? default : frame.Outputs,
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = used,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                }
        );
        // A step interrupted for a pause is not handled as unknown: the operator was told that it will run again, and the pause message
        // says where it may still be running.
        if (verdict.Outcome == StepOutcome.Unknown && !(stop is { Pauses: true } && verdict.Reason == StepReason.Cancelled))
            AfterUnknown(turn, number);
        else if (stop is { Pauses: false })
            AfterStop(turn, stop.RollbackStep, lost: false);
        else if (verdict.Reason is null)
            GoOn(turn);
        else if (turn.Session.PauseRequested is not null && verdict.Reason == StepReason.Cancelled)
            PauseInStep(turn, number);
        else if (turn.Session.PauseRequested is { } words && WasHeld(turn.Session, number))
            turn.Emit(new SessionPaused { To = SessionState.Paused, Reason = SessionReason.StepFailed, Detail = $"{words}; step {number} {frame.Detail}" });
        else
            AfterFailure(turn, number, verdict.Reason == StepReason.PolicyDenied ? SessionReason.PolicyDenied : SessionReason.StepFailed);
    }

    /// <summary>Returns the credentials recorded as leased, plus those that the worker reports and the plan grants to the step.</summary>
    private static ImmutableArray<string>? Used(Session session, int step, ImmutableArray<string> named)
    {
        var known = session.Steps[step - 1].CredentialsUsed;
        if (known.IsEmpty && named.IsDefaultOrEmpty)
            return null;
        var planned = session.Plan.Steps[step - 1].Credentials;
        return [.. known.Union(named.IsDefault ? [] : named.Where(id => planned.Any(use => use.Id == id)), StringComparer.Ordinal)];
    }

    /// <summary>
    /// Records a new lease for the running attempt, or a confirmed revocation at any time. The lease ledger has already verified ownership.
    /// </summary>
    private static Decision NoteLease(SessionTurn turn, WorkerId worker, LeaseFrame frame)
    {
        var session = turn.Session;
        var open = session.OpenLeases.Contains(frame.LeaseId);
        if (frame.Revoked)
        {
            if (!open)
                return SessionTurn.NoOp("duplicate");
            turn.Emit(
                new CredentialRevoked
                {
                    Step = frame.StepNumber,
                    CredentialIds = [frame.CredentialId],
                    CredentialId = frame.CredentialId,
                    LeaseId = frame.LeaseId,
                    Attempt = frame.Attempt,
                    IsRollback = frame.IsRollback,
                }
            );
            return turn.Done();
        }

        if (open)
            return SessionTurn.NoOp("duplicate");
        if (!session.IsCurrent(worker, frame.AssignmentId) || !Runs(session, frame.StepNumber, frame.Attempt, frame.IsRollback))
            return SessionTurn.Refuse(
                ApiError.StaleAssignment,
                $"step {frame.StepNumber}, attempt {frame.Attempt} of assignment {frame.AssignmentId} is not the attempt in progress"
            );
        turn.Emit(
            new CredentialLeased
            {
                Step = frame.StepNumber,
                CredentialIds = [frame.CredentialId],
                CredentialId = frame.CredentialId,
                LeaseId = frame.LeaseId,
                Attempt = frame.Attempt,
                TtlS = frame.TtlS,
                IsRollback = frame.IsRollback,
            }
        );
        return turn.Done();
    }

    /// <summary>
    /// Records an issued SSH certificate. The worker receives the certificate only after this event is stored, so every login is recorded.
    /// </summary>
    private static Decision NoteCertificate(SessionTurn turn, CertificateFrame frame)
    {
        if (!Runs(turn.Session, frame.StepNumber, frame.Attempt, frame.IsRollback) || turn.Session.Run?.Stop is not null)
            return SessionTurn.Refuse(ApiError.StaleAssignment,
                $"step {frame.StepNumber}, attempt {frame.Attempt} is not in progress or is being stopped");
        turn.Emit(
            new CertificateIssued
            {
                Step = frame.StepNumber,
                Attempt = frame.Attempt,
                IsRollback = frame.IsRollback,
                Host = frame.Host,
                Login = frame.Login,
                Account = frame.Account,
                Serial = frame.Serial,
                Fingerprint = frame.Fingerprint,
                Authorities = frame.Authorities,
                ValidUntil = frame.ValidUntil,
                VaultRequestId = frame.VaultRequestId,
            }
        );
        return turn.Done();
    }

    /// <summary>Stores output that arrived with the result because the worker did not stream it.</summary>
    private static void StoreWhole(SessionTurn turn, string chunkType, string? text)
    {
        for (var at = 0; at < text?.Length;)
        {
            var length = Math.Min(PieceLength, text.Length - at);
            if (length < text.Length - at && char.IsHighSurrogate(text[at + length - 1]))
                length--;
            Store(turn, turn.Session.Run!.LastStreamSeq + 1, chunkType, text.Substring(at, length));
            at += length;
        }
    }

    /// <summary>
    /// Handles a frame that does not belong to the running attempt. A result that was already accepted is reported as a duplicate, even
    /// after the session ends. A result for an attempt with an unknown outcome records the outcome and can start a withheld rollback. All
    /// other frames, and that result too, are refused as stale.
    /// </summary>
    private static Decision Late(SessionTurn turn, SessionInput.Told told)
    {
        var session = turn.Session;
        var key = told.Frame switch
        {
            StepStartedFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            StepOutputFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            StepResultFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            _ => default,
        };
        var step = key.Step >= 1 && key.Step <= session.Steps.Length ? session.Steps[key.Step - 1] : null;
        var mine = session.Former?.Placement.Worker == told.Worker || session.Placement.Worker == told.Worker;
        if (step is not null && mine && step.Settled.Contains(key))
            return SessionTurn.NoOp("duplicate", told.Frame is StepOutputFrame output ? output.StreamSeq : 0);
        if (step is not null && mine && !session.Ended && step.Unsettled == key && told.Frame is StepResultFrame result)
        {
            var hasStopped = result is { Status: StepOutcome.Unknown, ProcessesStopped: true } && AwaitsStopConfirmation(session, key);
            if (hasStopped || result.Status != StepOutcome.Unknown) return SettleLostRun(turn, told.Worker, key, result, hasStopped);
        }

        return SessionTurn.Refuse(ApiError.StaleAssignment, $"assignment {told.Frame.AssignmentId} is no longer valid");
    }

    private static Decision.Settled SettleLostRun(SessionTurn turn, WorkerId worker, RunKey key, StepResultFrame result, bool hasStopped)
    {
        var session = turn.Session;
        var verdict = RunVerdict.Of(result, session.Plan.Steps[key.Step - 1], key.IsRollback, session.Steps[key.Step - 1]);
        turn.Emit(new WorkerRecovered
        {
            Step = key.Step,
            WorkerId = worker,
            AssignmentId = key.Assignment,
            // A worker that was frozen also lost its host connections, so the outcome remains unknown.
            Outcome = verdict.Reason == StepReason.ConnectionLost ? StepOutcome.Unknown : verdict.Outcome,
            ExitCode = result.ExitCode,
            Attempt = key.Attempt,
            IsRollback = key.IsRollback,
            // Do not update hosts once the session has moved on: dispatched commands chose their hosts from the earlier state.
            Hosts = session.Run is null && session.Cursor == key.Step && !key.IsRollback ? result.Hosts : default,
            ProcessesStopped = hasStopped,
        });
        if (hasStopped && turn.Now <= session.RollbackIfStoppedBy)
            StartRollback(turn, Rollbacks.OfFailure(turn.Session, key.Step), AfterRollback.Pause, session.Reason);
        return new(turn.Session, turn.Events);
    }
}

using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>The maximum chunk length, in characters, for output that arrives with the result instead of being streamed.</summary>
    private const int MaxOutputChunkLength = 32 * 1024;

    private static bool IsAttemptRunning(Session session, int step, int attempt, bool isRollback) =>
        session.Run is { } execution && execution.Key.Step == step && execution.Key.Attempt == attempt && execution.Key.IsRollback == isRollback;

    private static SessionDecision HandleStepStarted(SessionTurn turn)
    {
        if (turn.Session.Run is { Started: true } or { IsInspection: true })
            return SessionTurn.CreateNoOp("duplicate");
        EnsureStepStarted(turn);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Records the step's start when its first frame arrives. A rollback's start is already recorded.</summary>
    private static void EnsureStepStarted(SessionTurn turn)
    {
        var execution = turn.Session.Run!;
        if (execution.Started || execution.Key.IsRollback)
            return;
        turn.EmitEvent(new StepStarted { Step = execution.Key.Step, Attempt = execution.Key.Attempt });
    }

    private static SessionDecision HandleStepOutput(SessionTurn turn, StepOutputFrame frame)
    {
        var lastStoredSeq = turn.Session.Run!.LastStreamSeq;
        if (frame.StreamSeq <= lastStoredSeq)
            return SessionTurn.CreateNoOp("duplicate", lastStoredSeq);
        if (frame.StreamSeq != lastStoredSeq + 1)
            return SessionTurn.CreateRefusal(ApiError.OutOfOrder, $"output chunk {lastStoredSeq + 1} is missing", lastStoredSeq);
        if (turn.Session.Run.IsInspection)
            return HandleInspectionOutput(turn, frame);
        if (frame.ChunkType == KubernetesRequestRecord.ChunkType)
            return HandleKubernetesRequest(turn, frame);
        if (frame.ChunkType == FileChangeRecord.ChunkType)
            return HandleFileChange(turn, frame);
        if (frame.ChunkType == RowChangeRecord.ChunkType)
            return HandleRowChange(turn, frame);
        if (frame.ChunkType is not ("stdout" or "stderr" or "status" or "hosts"))
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed, "chunk_type must be stdout, stderr, status, hosts, kubernetes, file or rows", lastStoredSeq);
        if (StepHostFold.FindUnknownHost(turn.Session.Plan.Steps[frame.StepNumber - 1], frame) is { } unknownHost)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed, $"step {frame.StepNumber} does not run on host {unknownHost}", lastStoredSeq);
        EnsureStepStarted(turn);
        if (frame.ChunkType == "hosts")
            EmitHostProgress(turn, turn.Session.Run!.Key, frame.StreamSeq, frame.Hosts.IsDefault ? [] : frame.Hosts);
        else
            EmitOutputChunk(turn, frame.StreamSeq, frame.ChunkType, frame.Data, frame.Host);
        return turn.ToAcceptedDecision(frame.StreamSeq);
    }

    private static void EmitHostProgress(SessionTurn turn, RunKey key, long streamSeq, ImmutableArray<HostProgress> hosts)
    {
        var reported = StepHostFold.FilterUnchangedReports(hosts).Select(StepHostFold.NormalizeReportedProgress);
        hosts = [.. reported.Select(host => WorkerMoveRules.NameWorkers(turn.Session, AcceptEndOfFollow(turn.Session, host)))];
        turn.EmitEvent(new StepHosts { Step = key.Step, StreamSeq = streamSeq, Attempt = key.Attempt, IsRollback = key.IsRollback, Hosts = hosts });
    }

    private static void EmitOutputChunk(SessionTurn turn, long streamSeq, string chunkType, string data, string? host = null)
    {
        var execution = turn.Session.Run!;
        turn.EmitEvent(new StepOutput
        {
            Step = execution.Key.Step,
            StreamSeq = streamSeq,
            ChunkType = chunkType,
            Data = data,
            Attempt = execution.Key.Attempt,
            IsRollback = execution.Key.IsRollback,
            Offset = execution.Bytes,
            Host = host,
            IsPrivate = turn.Session.Plan.Steps[execution.Key.Step - 1].HasPrivateOutput,
        });
    }

    private static SessionDecision HandleResultFrame(SessionTurn turn, StepResultFrame frame)
    {
        var execution = turn.Session.Run!;
        if (frame.LastStreamSeq > execution.LastStreamSeq)
            return SessionTurn.CreateRefusal(ApiError.OutOfOrder, $"output chunk {execution.LastStreamSeq + 1} is missing", execution.LastStreamSeq);
        if (execution.IsInspection)
            return HandleInspectionResult(turn, frame);
        if (StepHostFold.FindUnknownHost(turn.Session.Plan.Steps[frame.StepNumber - 1], frame.Hosts) is { } unknownHost)
            return SessionTurn.CreateRefusal(
                ApiError.ValidationFailed, $"step {frame.StepNumber} does not run on host {unknownHost}", execution.LastStreamSeq);
        EnsureStepStarted(turn);
        if (!frame.Hosts.IsDefaultOrEmpty)
            EmitHostProgress(turn, execution.Key, execution.LastStreamSeq + 1, frame.Hosts);
        if (execution.LastStreamSeq == 0)
        {
            EmitUnstreamedOutput(turn, "stdout", frame.Stdout);
            EmitUnstreamedOutput(turn, "stderr", frame.Stderr);
        }

        if (IsFollowRunning(turn.Session) && EndsFollow(frame.Reason))
            frame = frame with { Status = StepOutcome.Succeeded, Reason = null, ExitCode = null, Detail = "stopped following the log" };
        var step = turn.Session.Plan.Steps[frame.StepNumber - 1];
        var verdict = StepExecutionVerdict.FromResultFrame(frame, step, execution.Key.IsRollback, turn.Session.Steps[frame.StepNumber - 1]);
        var evidence = frame.ProcessesStopped ? WorkerLossEvidence.ProcessesStopped : WorkerLossEvidence.Gone;
        if (verdict is { Outcome: StepOutcome.Unknown, Reason: StepReason.WorkerLost })
            HandleLostStepExecution(turn, "restarted", StepReason.WorkerLost, SessionReason.WorkerLost, evidence);
        else if (execution.Key.IsRollback)
            HandleRollbackResult(turn, frame, verdict);
        else
            HandleStepResult(turn, frame, verdict, execution.Stop);
        return turn.ToAcceptedDecision(turn.Session.Run?.LastStreamSeq ?? frame.LastStreamSeq);
    }

    private static void HandleStepResult(SessionTurn turn, StepResultFrame frame, StepExecutionVerdict verdict, StopRequest? stop)
    {
        var number = frame.StepNumber;
        var step = turn.Session.Plan.Steps[number - 1];
        var execution = turn.Session.Run!;
        if (TryFinishItems(turn, ref frame, verdict, stop) || EndStepOrMove(turn, frame, ref verdict, stop) || TryFinishCancellation(turn, execution))
            return;
        // A step interrupted for a pause is not handled as unknown: the operator was told that it will run again, and the pause message
        // says where it may still be running.
        if (verdict.Outcome == StepOutcome.Unknown && !(stop is { Pauses: true } && verdict.Reason == StepReason.Cancelled))
            HandleUnknownOutcome(turn, number, isStopRequested: stop is not null);
        else if (frame.IsPartial && verdict.Outcome == StepOutcome.Failed && (stop is not null || CouldReverseOrRepeat(step)))
            PauseAtPartialChange(turn, number);
        else if (stop is { Pauses: false })
            StartRequestedRollback(turn, stop.RollbackStep, workerLost: false);
        else if (verdict.Reason is null)
            AdvanceSession(turn);
        else if (turn.Session.PauseRequested is not null && verdict.Reason == StepReason.Cancelled)
            PauseDuringStep(turn, number);
        else if (turn.Session.PauseRequested is { } pauseReason && WasRolloutHeldByPause(turn.Session, number))
            turn.EmitEvent(new SessionPaused
            {
                To = SessionState.Paused,
                Reason = SessionReason.StepFailed,
                Detail = $"{pauseReason}; {turn.Session.Labels.Mention(number)} {frame.Detail}",
            });
        else if (!TryAskWithoutUndo(turn, number) && !TryRepeatPreview(turn, number) && !TryPauseAtPreviewMismatch(turn, number))
            HandleStepFailure(turn, number, verdict.Reason == StepReason.PolicyDenied ? SessionReason.PolicyDenied : SessionReason.StepFailed);
    }

    private static void EmitStepEnded(SessionTurn turn, StepResultFrame frame, StepExecutionVerdict verdict)
    {
        var number = frame.StepNumber;
        var credentialIds = GetUsedCredentialIds(turn.Session, number, frame.CredentialIds);
        var shellChanges = ShellStateFold.FilterReportedChanges(turn.Session.Plan.Steps[number - 1], frame.ShellChanges);
        turn.EmitEvent(
            verdict.Reason is { } reason
                ? new StepFailed
                {
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = credentialIds,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                    Reason = reason,
                    IsUnchanged = verdict.IsUnchanged,
                    ShellChanges = shellChanges,
                    Unsaved = frame.Unsaved,
                    Findings = frame.Findings,
                }
                : new StepCompleted
                {
                    Outputs = frame.Outputs.IsDefaultOrEmpty ? default : frame.Outputs,
                    IsPreviewComplete = frame.IsPreviewComplete,
                    Unsaved = frame.Unsaved,
                    Findings = frame.Findings,
                    ShellChanges = shellChanges,
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = credentialIds,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                }
        );
    }

    /// <summary>Returns the credentials recorded as leased, plus those that the worker reports and the plan grants to the step.</summary>
    private static ImmutableArray<string>? GetUsedCredentialIds(Session session, int step, ImmutableArray<string> reportedIds)
    {
        var known = session.Steps[step - 1].CredentialsUsed;
        if (known.IsEmpty && reportedIds.IsDefaultOrEmpty)
            return null;
        var planned = session.Plan.Steps[step - 1].Credentials;
        return [.. known.Union(reportedIds.IsDefault ? [] : reportedIds.Where(id => planned.Any(use => use.Id == id)), StringComparer.Ordinal)];
    }

    /// <summary>
    /// Records a new lease for the running attempt, or a confirmed revocation at any time. The lease ledger has already verified ownership.
    /// </summary>
    private static SessionDecision HandleLeaseFrame(SessionTurn turn, WorkerId worker, LeaseFrame frame)
    {
        var session = turn.Session;
        var isOpen = session.OpenLeases.Contains(frame.LeaseId);
        if (frame.Revoked)
        {
            if (!isOpen)
                return SessionTurn.CreateNoOp("duplicate");
            turn.EmitEvent(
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
            return turn.ToAcceptedDecision();
        }

        if (isOpen)
            return SessionTurn.CreateNoOp("duplicate");
        if (!session.IsCurrentAssignment(worker, frame.AssignmentId) || !IsAttemptRunning(session, frame.StepNumber, frame.Attempt, frame.IsRollback))
            return SessionTurn.CreateRefusal(
                ApiError.StaleAssignment,
                $"step {frame.StepNumber}, attempt {frame.Attempt} of assignment {frame.AssignmentId} is not the current attempt"
            );
        turn.EmitEvent(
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
        return turn.ToAcceptedDecision();
    }

    /// <summary>
    /// Records an issued SSH certificate. The worker receives the certificate only after this event is stored, so every login is recorded.
    /// </summary>
    private static SessionDecision HandleCertificateFrame(SessionTurn turn, CertificateFrame frame)
    {
        if (!IsAttemptRunning(turn.Session, frame.StepNumber, frame.Attempt, frame.IsRollback) || turn.Session.Run?.Stop is not null)
            return SessionTurn.CreateRefusal(ApiError.StaleAssignment,
                $"step {frame.StepNumber}, attempt {frame.Attempt} is either being stopped or not in progress");
        turn.EmitEvent(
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
        return turn.ToAcceptedDecision();
    }

    /// <summary>Stores output that arrived with the result because the worker did not stream it.</summary>
    private static void EmitUnstreamedOutput(SessionTurn turn, string chunkType, string? text)
    {
        for (var offset = 0; offset < text?.Length;)
        {
            var length = Math.Min(MaxOutputChunkLength, text.Length - offset);
            if (length < text.Length - offset && char.IsHighSurrogate(text[offset + length - 1]))
                length--;
            EmitOutputChunk(turn, turn.Session.Run!.LastStreamSeq + 1, chunkType, text.Substring(offset, length));
            offset += length;
        }
    }

    /// <summary>
    /// Handles a frame that does not belong to the running attempt. A result that was already accepted is reported as a duplicate, even
    /// after the session ends. A result for an attempt with an unknown outcome records the outcome and can start a withheld rollback. All
    /// other frames, and that result too, are refused as stale.
    /// </summary>
    private static SessionDecision HandleStaleFrame(SessionTurn turn, SessionInput.FrameReceived report)
    {
        var session = turn.Session;
        var key = report.Frame switch
        {
            StepStartedFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            StepOutputFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            StepResultFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            _ => default,
        };
        var step = key.Step >= 1 && key.Step <= session.Steps.Length ? session.Steps[key.Step - 1] : null;
        var isKnownWorker = session.Former?.Placement.Worker == report.Worker || session.Placement.Worker == report.Worker;
        if (step is not null && isKnownWorker && (step.Settled.Contains(key) || PlannedInspection.IsAttempt(key.Attempt)))
            return SessionTurn.CreateNoOp("duplicate", report.Frame is StepOutputFrame output ? output.StreamSeq : 0);
        if (step is not null && isKnownWorker && !session.Ended && step.Unsettled == key && report.Frame is StepResultFrame result)
        {
            var hasStopped = result is { Status: StepOutcome.Unknown, ProcessesStopped: true } && IsAwaitingStopConfirmation(session, key);
            if (hasStopped || result.Status != StepOutcome.Unknown) return RecordLateResult(turn, report.Worker, key, result, hasStopped);
        }

        return SessionTurn.CreateRefusal(ApiError.StaleAssignment, $"assignment {report.Frame.AssignmentId} is no longer valid");
    }

    private static SessionDecision.LateResultRecorded RecordLateResult(
        SessionTurn turn, WorkerId worker, RunKey key, StepResultFrame result, bool hasStopped)
    {
        var session = turn.Session;
        var verdict = StepExecutionVerdict.FromResultFrame(result, session.Plan.Steps[key.Step - 1], key.IsRollback, session.Steps[key.Step - 1]);
        var hosts = StepHostFold.FilterUnchangedReports(result.Hosts);
        turn.EmitEvent(new WorkerRecovered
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
            Hosts = session.Run is null && session.Cursor == key.Step && !key.IsRollback ? hosts : default,
            ProcessesStopped = hasStopped,
        });
        if (hasStopped && turn.Now <= session.RollbackIfStoppedBy)
            StartUnaskedRollback(
                turn, key.Step, RollbackStepSelector.SelectStepsAfterFailure(turn.Session, key.Step), AfterRollback.Pause, session.Reason);
        return new(turn.Session, turn.Events);
    }
}

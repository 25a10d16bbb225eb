using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Plans.Privacy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Stores the running command's output and change records in order, each exactly once (<see cref="Run.LastStreamSeq"/>).</summary>
internal sealed class OutputRecorder(SessionTurn turn)
{
    /// <summary>The maximum chunk length, in characters, for output that arrives with the result instead of being streamed.</summary>
    private const int MaxOutputChunkLength = 32 * 1024;

    public SessionDecision HandleStepStarted()
    {
        if (turn.Session.Run is { Started: true } or { IsInspection: true })
            return SessionTurn.CreateNoOp("duplicate");
        EnsureStepStarted();
        return turn.ToAcceptedDecision();
    }

    /// <summary>Records the step's start when its first frame arrives. A rollback's start is already recorded.</summary>
    public void EnsureStepStarted()
    {
        var execution = turn.Session.Run!;
        if (execution.Started || execution.Key.IsRollback)
            return;
        turn.EmitEvent(new StepStarted { Step = execution.Key.Step, Attempt = execution.Key.Attempt });
    }

    public SessionDecision HandleChunk(StepOutputFrame frame)
    {
        var lastStoredSeq = turn.Session.Run!.LastStreamSeq;
        if (frame.StreamSeq <= lastStoredSeq)
            return SessionTurn.CreateNoOp("duplicate", lastStoredSeq);
        if (frame.StreamSeq != lastStoredSeq + 1)
            return SessionTurn.CreateRefusal(ApiError.OutOfOrder, $"output chunk {lastStoredSeq + 1} is missing", lastStoredSeq);
        if (turn.Session.Run.IsInspection)
            return HandleInspectionOutput(frame);
        if (frame.ChunkType == KubernetesRequestRecord.ChunkType)
            return HandleKubernetesRequest(frame);
        if (frame.ChunkType == FileChangeRecord.ChunkType)
            return HandleFileChange(frame);
        if (frame.ChunkType == RowChangeRecord.ChunkType)
            return HandleRowChange(frame);
        if (frame.ChunkType is not ("stdout" or "stderr" or "status" or "hosts"))
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed, "chunk_type must be stdout, stderr, status, hosts, kubernetes, file or rows", lastStoredSeq);
        if (StepHostFold.FindUnknownHost(turn.Session.Plan.Steps[frame.StepNumber - 1], frame) is { } unknownHost)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed, $"step {frame.StepNumber} does not run on host {unknownHost}", lastStoredSeq);
        EnsureStepStarted();
        if (frame.ChunkType == "hosts")
            EmitHostProgress(turn.Session.Run!.Key, frame.StreamSeq, frame.Hosts.IsDefault ? [] : frame.Hosts);
        else
            EmitChunk(frame.StreamSeq, frame.ChunkType, frame.Data, frame.Host);
        return turn.ToAcceptedDecision(frame.StreamSeq);
    }

    public void EmitHostProgress(RunKey key, long streamSeq, ImmutableArray<HostProgress> hosts)
    {
        var reported = StepHostFold.FilterUnchangedReports(hosts).Select(StepHostFold.NormalizeReportedProgress);
        hosts = [.. reported.Select(host => WorkerMoveRules.NameWorkers(turn.Session, FollowRules.AcceptEndOfFollow(turn.Session, host)))];
        turn.EmitEvent(new StepHosts { Step = key.Step, StreamSeq = streamSeq, Attempt = key.Attempt, IsRollback = key.IsRollback, Hosts = hosts });
    }

    /// <summary>Stores output that arrived with the result because the worker did not stream it.</summary>
    public void EmitUnstreamed(string chunkType, string? text)
    {
        for (var offset = 0; offset < text?.Length;)
        {
            var length = Math.Min(MaxOutputChunkLength, text.Length - offset);
            if (length < text.Length - offset && char.IsHighSurrogate(text[offset + length - 1]))
                length--;
            EmitChunk(turn.Session.Run!.LastStreamSeq + 1, chunkType, text.Substring(offset, length));
            offset += length;
        }
    }

    private void EmitChunk(long streamSeq, string chunkType, string data, string? host = null)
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

    private SessionDecision HandleInspectionOutput(StepOutputFrame frame)
    {
        if (StepHostFold.FindUnknownHost(turn.Session.Plan.Steps[frame.StepNumber - 1], frame) is { } host)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed, $"step {frame.StepNumber} does not run on host {host}", frame.StreamSeq - 1);
        turn.EmitEvent(new InspectionOutput
        {
            Step = frame.StepNumber,
            StreamSeq = frame.StreamSeq,
            Data = frame.Data,
            Host = frame.Host,
            Hosts = frame.Hosts,
            Request = frame.KubernetesRequest,
            IsPrivate = frame.Data.Length > 0 && HasPrivateInspection(turn.Session.Plan, frame.StepNumber),
        });
        return turn.ToAcceptedDecision(frame.StreamSeq);
    }

    /// <summary>For other steps with private output, the host decides whether their files are private.</summary>
    private static bool HasPrivateInspection(SessionPlan plan, int number) =>
        plan.Steps[number - 1].HasPrivateOutput && plan.Steps.Any(PrivacyPlanner.ReceivesData);

    private SessionDecision HandleKubernetesRequest(StepOutputFrame frame)
    {
        if (turn.Session.Plan.Steps[frame.StepNumber - 1].Cluster is not { } cluster || frame.KubernetesRequest is not { } request)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed,
                "a chunk of type kubernetes must include kubernetes_request and belong to a step that targets a cluster", turn.Session.Run!.LastStreamSeq);
        EnsureStepStarted();
        turn.EmitEvent(new StepKubernetesRequest
        {
            Step = frame.StepNumber,
            StreamSeq = frame.StreamSeq,
            Attempt = frame.Attempt,
            IsRollback = frame.IsRollback,
            Cluster = cluster.Name,
            Request = request,
        });
        return turn.ToAcceptedDecision(frame.StreamSeq);
    }

    private SessionDecision HandleRowChange(StepOutputFrame frame)
    {
        if (frame.RowChange is not { } change || turn.Session.Plan.Steps[frame.StepNumber - 1].Database?.Name != change.Database)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed,
                "a chunk of type rows must include a row_change in the step's database", turn.Session.Run!.LastStreamSeq);
        EnsureStepStarted();
        turn.EmitEvent(new StepRowsChanged
        {
            Step = frame.StepNumber,
            StreamSeq = frame.StreamSeq,
            Attempt = frame.Attempt,
            IsRollback = frame.IsRollback,
            RowChange = change,
        });
        return turn.ToAcceptedDecision(frame.StreamSeq);
    }

    private SessionDecision HandleFileChange(StepOutputFrame frame)
    {
        var step = turn.Session.Plan.Steps[frame.StepNumber - 1];
        if (frame is not { FileChange: { Before: not null, After: not null } change, Host: { } host }
            || step.HostChange is null || StepHostFold.FindUnknownHost(step, frame) is not null)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed,
                "a chunk of type file must include file_change and a host on which the step saves files", turn.Session.Run!.LastStreamSeq);
        EnsureStepStarted();
        turn.EmitEvent(new StepFileChanged
        {
            Step = frame.StepNumber,
            StreamSeq = frame.StreamSeq,
            Attempt = frame.Attempt,
            IsRollback = frame.IsRollback,
            Host = host,
            Change = change,
        });
        return turn.ToAcceptedDecision(frame.StreamSeq);
    }
}

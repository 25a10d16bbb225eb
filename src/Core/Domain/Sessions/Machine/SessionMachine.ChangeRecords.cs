using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Turns a worker's records of changed objects, rows and files into events.</summary>
internal static partial class SessionMachine
{
    private static SessionDecision HandleKubernetesRequest(SessionTurn turn, StepOutputFrame frame)
    {
        if (turn.Session.Plan.Steps[frame.StepNumber - 1].Cluster is not { } cluster || frame.KubernetesRequest is not { } request)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed,
                "a chunk of type kubernetes must include kubernetes_request and belong to a step that targets a cluster", turn.Session.Run!.LastStreamSeq);
        EnsureStepStarted(turn);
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

    private static SessionDecision HandleRowChange(SessionTurn turn, StepOutputFrame frame)
    {
        if (frame.RowChange is not { } change || turn.Session.Plan.Steps[frame.StepNumber - 1].Database?.Name != change.Database)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed,
                "a chunk of type rows must include a row_change in the step's database", turn.Session.Run!.LastStreamSeq);
        EnsureStepStarted(turn);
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

    private static SessionDecision HandleFileChange(SessionTurn turn, StepOutputFrame frame)
    {
        var step = turn.Session.Plan.Steps[frame.StepNumber - 1];
        if (frame is not { FileChange: { Before: not null, After: not null } change, Host: { } host }
            || step.HostChange is null || StepHostFold.FindUnknownHost(step, frame) is not null)
            return SessionTurn.CreateRefusal(ApiError.ValidationFailed,
                "a chunk of type file must include file_change and a host on which the step saves files", turn.Session.Run!.LastStreamSeq);
        EnsureStepStarted(turn);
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

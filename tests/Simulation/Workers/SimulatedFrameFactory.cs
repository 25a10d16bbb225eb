using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>Creates the frames that a worker sends, in the same form as the real worker.</summary>
internal static class SimulatedFrameFactory
{
    public static AssignmentAckFrame CreateAck(AssignFrame assignment, string? refusal) =>
        new() { SessionId = assignment.SessionId, AssignmentId = assignment.AssignmentId, Accepted = refusal is null, Reason = refusal };

    public static PreflightFrame CreatePreflight(AssignFrame assignment, bool ok) =>
        new() { SessionId = assignment.SessionId, AssignmentId = assignment.AssignmentId, Ok = ok, Checks = [new("sandbox", ok, ok ? null : "not there")] };

    public static StepStartedFrame CreateStepStarted(CommandFrame command) =>
        new()
        {
            SessionId = command.SessionId,
            AssignmentId = command.AssignmentId,
            StepNumber = command.StepNumber,
            Attempt = command.Attempt,
            IsRollback = command.IsRollback
        };

    public static StepOutputFrame CreateOutput(CommandFrame command, long seq, string text) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        StreamSeq = seq,
        ChunkType = "stdout",
        Data = text,
    };

    public static StepOutputFrame CreateHostProgress(CommandFrame command, long seq, HostProgress host) =>
        CreateOutput(command, seq, "") with
        {
            ChunkType = "hosts",
            Hosts = [host],
        };

    public static StepResultFrame CreateResult(CommandFrame command, StepReason? reason, long lastSeq) => new()
    {
        SessionId = command.SessionId,
        AssignmentId = command.AssignmentId,
        StepNumber = command.StepNumber,
        Attempt = command.Attempt,
        IsRollback = command.IsRollback,
        Status = reason is null ? StepOutcome.Succeeded : StepOutcome.Failed,
        Reason = reason,
        ExitCode = reason switch { null => 0, StepReason.ExitCode => 1, _ => null },
        ExecutionMs = 5,
        LastStreamSeq = lastSeq,
    };

    public static StepResultFrame CreateUnknownResult(SessionId session, RunKey key) => new()
    {
        SessionId = session,
        AssignmentId = key.Assignment,
        StepNumber = key.Step,
        Attempt = key.Attempt,
        IsRollback = key.IsRollback,
        Status = StepOutcome.Unknown,
        Reason = StepReason.WorkerLost,
    };

    public static StepResultFrame CreateUnassignedResult(CommandFrame command) =>
        CreateUnknownResult(command.SessionId, new(command.AssignmentId, command.StepNumber, command.Attempt, command.IsRollback));

    /// <summary>
    /// Returns the result as it is resent after a restart. Output that was in flight is lost, so the result no longer makes the session
    /// wait for it.
    /// </summary>
    public static StepResultFrame ToResultAfterRestart(StepResultFrame result) =>
        result with { Truncated = result.LastStreamSeq > 0, LastStreamSeq = 0 };
}

using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Assignments;

internal sealed partial class AssignmentManager
{
    [LoggerMessage(3401, LogLevel.Information,
        "run {SessionId} assigned ({AssignmentId}) with sandbox profile {SandboxProfile}; preflight passed: {Ok}")]
    private static partial void LogSessionAssigned(ILogger logger, long sessionId, string assignmentId, string sandboxProfile, bool ok);

    [LoggerMessage(3402, LogLevel.Warning, "run {SessionId} ({AssignmentId}) refused: {Code}")]
    private static partial void LogFrameRejected(ILogger logger, long sessionId, string assignmentId, string code);

    [LoggerMessage(3403, LogLevel.Information, "run {SessionId} ({AssignmentId}) cancelled: {Reason}")]
    private static partial void LogSessionCancelled(ILogger logger, long sessionId, string assignmentId, string reason);

    [LoggerMessage(3404, LogLevel.Warning, "run {SessionId} ({AssignmentId}) is no longer assigned to this worker; stopping it")]
    private static partial void LogAssignmentRevoked(ILogger logger, long sessionId, string assignmentId);

    [LoggerMessage(3405, LogLevel.Information,
        "run {SessionId} step {StepNumber} attempt {Attempt}: received a duplicate command and did not run it again")]
    private static partial void LogDuplicateCommand(ILogger logger, long sessionId, int stepNumber, int attempt);

    [LoggerMessage(
        3406,
        LogLevel.Warning,
        "run {SessionId} step {StepNumber} attempt {Attempt} was started before the worker restarted; reporting its outcome as {Outcome}"
    )]
    private static partial void LogStepRecovered(ILogger logger, long sessionId, int stepNumber, int attempt, StepOutcome outcome);

    [LoggerMessage(3407, LogLevel.Error, "journal: {Problem}")]
    private static partial void LogJournalError(ILogger logger, string problem);

    [LoggerMessage(3408, LogLevel.Error, "run {SessionId} step {StepNumber}: the step runner failed")]
    private static partial void LogStepRunnerFailed(ILogger logger, long sessionId, int stepNumber, Exception error);

    [LoggerMessage(3409, LogLevel.Warning, "received an unexpected protocol message from the server: {Frame}")]
    private static partial void LogUnexpectedFrame(ILogger logger, string frame);

    [LoggerMessage(3410, LogLevel.Error, "the server could not parse a {Frame} message and dropped it: expected {Expected} at {Path}")]
    private static partial void LogMalformedFrame(ILogger logger, string frame, string path, string expected);
}

using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>Thrown when a step cannot use its target. Nothing has run.</summary>
internal sealed class StepStartException(StepReason reason, string message) : Exception(message)
{
    internal StepReason Reason { get; } = reason;
}

namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>Thrown when a request to a step's target is refused or gets no usable response. The message contains no secret.</summary>
internal class TargetAccessException(string message, Exception? cause = null) : Exception(message, cause);

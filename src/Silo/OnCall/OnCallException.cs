namespace Cavra.Actors.Silo.OnCall;

/// <summary>Thrown when an on-call schedule cannot be read.</summary>
internal sealed class OnCallException(string message) : Exception(message);

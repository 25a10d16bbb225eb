namespace Cavra.Actors.Silo.OnCall;

/// <summary>A schedule cannot be read; the message says why.</summary>
internal sealed class OnCallException(string message) : Exception(message);

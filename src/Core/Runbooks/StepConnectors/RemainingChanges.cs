namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>What a failed operation left behind on a remote service. A connector's client adds the value to its exit code.</summary>
public enum RemainingChanges
{
    NotReported = 0,

    None = 16,

    /// <summary>Part of the operation is, or may be, in effect.</summary>
    Some = 32,
}

namespace Cavra.Actors.Sessions;

/// <summary>The detail text of a run that is waiting for another run's locks. The CLI and the console recognize it by its prefix.</summary>
public static class LockWaitDetail
{
    /// <summary>The start of the detail text.</summary>
    public const string Prefix = "waiting for locked targets: ";

    /// <summary>Returns the detail text for the reason of a lock wait, or null if the reason names no lock holder.</summary>
    public static string? FromReason(string? reason) =>
        reason?.Contains(" is locked by run ", StringComparison.Ordinal) == true ? Prefix + reason : null;
}

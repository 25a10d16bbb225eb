using Cavra.Actors.Identity;

// These types serve every kind of reversible change. Their namespace cannot change, because servers exchange the full type names.
namespace Cavra.Actors.Kubernetes;

/// <summary>An object that a step with <c>rollback: auto</c> saved before changing it.</summary>
/// <param name="Position">Orders the step's changes. See <see cref="GetPosition"/>.</param>
/// <param name="Content">The worker's record of the change. The server does not interpret it.</param>
[GenerateSerializer, Alias("cavra.saved-object"), Immutable]
public sealed record SavedObject(long Position, byte[] Content)
{
    /// <summary>The maximum size of one record. It holds two compressed versions of the largest object that Kubernetes accepts by default.</summary>
    public const int MaxBytes = 2560 * 1024;

    /// <summary>The maximum number of records in one run.</summary>
    public const int MaxPerRun = 5000;

    /// <summary>The maximum total size of the records in one run.</summary>
    public const long MaxBytesPerRun = 64 * 1024 * 1024;

    /// <summary>The number of positions that are reserved for each attempt of a step.</summary>
    public const int PositionsPerAttempt = 1_000_000;

    /// <summary>The output in which a failed rollback reports the ID of its conflict, a hash of the difference that it showed.</summary>
    public const string ConflictOutputName = "conflict";

    /// <summary>The maximum length of a conflict's ID.</summary>
    public const int MaxConflictIdLength = 64;

    /// <summary>Returns the position of an attempt's change. Changes are numbered from 1.</summary>
    public static long GetPosition(int attempt, int change) => ((long)attempt * PositionsPerAttempt) + change;

    /// <summary>Returns the attempt that a position belongs to.</summary>
    public static long GetAttempt(long position) => position / PositionsPerAttempt;

    /// <summary>Omits the content, which may hold a secret.</summary>
    public override string ToString() => $"{nameof(SavedObject)} {Position}";
}

/// <summary>What a worker does with the saved objects of a step.</summary>
public enum SavedObjectAction
{
    /// <summary>Stores or replaces the object at the position.</summary>
    Save,

    /// <summary>Returns the last object before the position, if there is one.</summary>
    LoadPrevious,

    /// <summary>Deletes the object at the position, because it was restored or was never changed.</summary>
    Remove,

    /// <summary>Stores a page of a SQL result. Results are kept apart from saved objects, and no worker can load them.</summary>
    SaveResult,

    /// <summary>Returns a chunk of the file that the step uploads. The position's change number is the chunk's number.</summary>
    LoadChunk,

    /// <summary>Stores a chunk of the file that the step downloads.</summary>
    SaveChunk,
}

/// <summary>A worker's request to save, load or remove a saved object. Every action is idempotent.</summary>
/// <param name="Content">The record to save. Empty for the other actions.</param>
[GenerateSerializer, Alias("cavra.saved-object-request"), Immutable]
public sealed record SavedObjectRequest(SavedObjectAction Action, SessionId Session, int StepNumber, long Position, byte[] Content)
{
    /// <summary>Omits the content, which may hold a secret.</summary>
    public override string ToString() => $"{Action} {Session}/{StepNumber}/{Position}";
}

using Cavra.Actors.Wire;

namespace Cavra.Actors.Queries;

/// <summary>Keeps files from filling the disk of the database, which would stop every run.</summary>
public interface IDatabaseDisk
{
    static readonly Refusal Full = Refusal.Create(
        ApiError.FilesFull, "The disk of Cavra's database has too little free space for this file. Ask an admin to free some, or send less data.");

    /// <summary>Returns whether that many bytes can be stored, and still leave room for runs.</summary>
    Task<bool> HasRoomAsync(long bytes, CancellationToken cancellationToken);
}

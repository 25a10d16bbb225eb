using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Retention;

public static class SessionArchiveExtensions
{
    /// <summary>Creates the refusal for data that the retention policy has deleted. It gives the location of the archived evidence.</summary>
    /// <param name="deletedData">The deleted data, as a plural noun phrase that starts the message.</param>
    public static Refusal ToRefusal(this SessionArchive archive, string deletedData) => Refusal
        .Create(ApiError.SessionArchived,
            $"{deletedData} of run {archive.SessionId} were deleted by the retention policy. The evidence is archived at {archive.Location}.")
        .WithExtra("archive", archive.Location)
        .WithExtra("sha256", archive.Sha256)
        .WithExtra("archived_at", WireTimeFormatter.FormatTimestamp(archive.ArchivedAt));
}

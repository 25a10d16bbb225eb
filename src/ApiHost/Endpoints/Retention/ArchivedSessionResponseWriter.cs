using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>Writes the error response for session data that the retention policy has deleted.</summary>
internal static class ArchivedSessionResponseWriter
{
    /// <summary>Writes a 410 Gone response that includes the location of the archived evidence.</summary>
    /// <param name="deletedData">The deleted data, as a plural noun phrase that starts the error message.</param>
    public static Task WriteGoneResponseAsync(HttpContext context, SessionArchive archive, string deletedData) => ProblemResponseWriter.WriteAsync(
        context,
        Refusal.Create(ApiError.SessionArchived,
            $"{deletedData} of run {archive.SessionId} were deleted by the retention policy. The evidence is archived at {archive.Location}.")
            .WithExtra("archive", archive.Location)
            .WithExtra("sha256", archive.Sha256)
            .WithExtra("archived_at", WireTimeFormatter.FormatTimestamp(archive.ArchivedAt)));
}

using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>Writes the error response for session data that the retention policy has deleted.</summary>
internal static class ArchivedAnswer
{
    /// <summary>Writes a 410 Gone response that includes the location of the archived evidence.</summary>
    /// <param name="what">The deleted data, as a plural noun phrase that starts the error message.</param>
    public static Task Write(HttpContext context, SessionArchive archive, string what) => ProblemAnswer.Write(
        context,
        Refusal.Of(ApiError.SessionArchived,
            $"{what} of run {archive.SessionId} were deleted by the retention policy. The evidence is archived at {archive.Location}.")
            .With("archive", archive.Location)
            .With("sha256", archive.Sha256)
            .With("archived_at", WireTime.Text(archive.ArchivedAt)));
}

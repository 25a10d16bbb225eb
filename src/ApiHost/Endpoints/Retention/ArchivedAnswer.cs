using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>The answer to who reads what retention removed: where the evidence lies.</summary>
internal static class ArchivedAnswer
{
    /// <summary>Answers 410.</summary>
    public static Task Write(HttpContext context, SessionArchive archive, string what) => ProblemAnswer.Write(
        context,
        Refusal.Of(ApiError.SessionArchived,
            $"{what} of run {archive.SessionId} were deleted by the retention policy. The evidence is archived at {archive.Location}.")
            .With("archive", archive.Location)
            .With("sha256", archive.Sha256)
            .With("archived_at", WireTime.Text(archive.ArchivedAt)));
}

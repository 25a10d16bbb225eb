using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Endpoints on the worker port for session files. A worker can download and upload files only for the sessions that are assigned to it.
/// </summary>
internal sealed class AgentFiles(AgentClients clients, SessionFiles files)
{
    /// <summary>Handles <c>GET /api/v1/agent/{worker_id}/sessions/{id}/files/{sha256}</c>.</summary>
    public async Task Get(HttpContext context)
    {
        if (await Own(context) is not var (client, session)) return;
        if (await files.Load(client, session, Digest(context), context.RequestAborted) is { } content)
            await Answer.Bytes(context, StatusCodes.Status200OK, "application/octet-stream", content);
        else
            await ProblemAnswer.Write(context, ApiError.NotFound, "The run is not assigned to this worker, or the file was not found.");
    }

    /// <summary>Handles <c>GET /api/v1/agent/{worker_id}/sessions/{id}/kept-files</c>.</summary>
    public async Task Room(HttpContext context)
    {
        if (await Own(context) is not var (client, session)) return;
        var (bytes, limit, refusal) = await files.Room(client, session, context.RequestAborted);
        if (refusal is not null)
            await ProblemAnswer.Write(context, refusal);
        else
            await Answer.Json(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteNumber("bytes", bytes);
                json.WriteString("limit", limit);
                json.WriteEndObject();
            });
    }

    /// <summary>Handles <c>PUT /api/v1/agent/{worker_id}/sessions/{id}/kept-files/{sha256}</c>.</summary>
    public async Task Keep(HttpContext context)
    {
        var query = new Query(context);
        var size = query.Number("size", null, 0, long.MaxValue);
        var offset = query.Number("offset", 0, 0, long.MaxValue)!.Value;
        if (size is null) query.Fail<string>("size", "is required and must be the total file size in bytes");
        if (!InputFile.IsDigest(Digest(context))) query.Fail<string>("sha256", "must be a SHA-256 digest in lowercase hex");
        if (!await query.IsGood() || await Own(context) is not var (client, session)) return;
        if (await FileBody.Read(context, KeptFile.PieceBytes, ApiError.FileTooLarge) is not { } content) return;
        var (stand, refusal) = await files.Keep(client, session, new(Digest(context), size!.Value, offset, content), context.RequestAborted);
        if (refusal is not null)
            await ProblemAnswer.Write(context, refusal);
        else
            await Answer.Json(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteNumber("stored", stand!.Stored);
                json.WriteBoolean("whole", stand.IsWhole);
                json.WriteEndObject();
            });
    }

    private static string Digest(HttpContext context) => context.Request.RouteValues["sha256"] as string ?? "";

    /// <summary>Returns the calling worker's client and the session ID from the path. Returns null after writing an error response.</summary>
    private async Task<(AgentClient Client, SessionId Session)?> Own(HttpContext context)
    {
        var identity = AgentIdentity.Of(context);
        if (!await identity.IsOwn(context, context.Request.RouteValues["worker_id"] as string)) return null;
        return await OwnSession.Number(context) is { } session ? (clients.Of(identity), session) : null;
    }
}

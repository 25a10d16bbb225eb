using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Copying;

/// <summary>The piped text and the named documents of a run's typed commands.</summary>
internal sealed record CommandDocuments(ImmutableArray<CommandDocument> Documents);

/// <summary>Shows approvers what a typed command reads.</summary>
internal sealed class CommandDocumentEndpoints(RequestSessionResolver sessions, CommandDocumentReader reader, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/executions/{id}/documents", ListAsync)
        .WithSummary("Get the piped text and the documents that a run's typed commands read. Only for the requester, approvers and auditors")
        .ProducesErrors(ApiError.OutputPrivate, ApiError.SessionArchived)
        .RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<CommandDocuments>> ListAsync(ApiCaller caller, HttpContext context)
    {
        var found = await sessions.FindViewAsync(context);
        if (found.Body is not { } run) return found.Refusal!;
        if (!await sessions.CanReadPrivateOutputAsync(context, run.SessionId)) return PrivateOutput.DocumentRefusal;
        var documents = await reader.ReadAsync(run, context.RequestAborted);
        if (documents.Exists(document => document.Text is not null))
        {
            var entry = caller.ToAuthor().CreateAuditEntry(time.GetUtcNow(), "file.read", $"session:{run.SessionId}", "the command's documents");
            await audit.WriteEntryAsync(entry, context.RequestAborted);
        }

        context.Response.Headers.CacheControl = "no-store";
        return new CommandDocuments([.. documents]);
    }
}

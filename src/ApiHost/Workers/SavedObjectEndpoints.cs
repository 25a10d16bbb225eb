using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Net.Mime;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Endpoints on the worker port for the objects that steps with <c>rollback: auto</c> save.</summary>
internal sealed class SavedObjectEndpoints(SavedObjectService savedObjects)
{
    public void Map(IEndpointRouteBuilder agent)
    {
        var group = agent.MapGroup("/{worker_id}/sessions/{id}")
            .ProducesErrors(ApiError.NotFound, ApiError.StaleAssignment, ApiError.CredentialError);
        group.MapGet("/saved-objects", CreateHandler(SavedObjectAction.LoadPrevious))
            .WithSummary("Get the saved copy of the next Kubernetes object to restore during a step's rollback")
            .WithResponseExample("""{"position":1000001,"content":"H4sI"}""")
            .ProducesErrors(ApiError.DigestMismatch);
        group.MapDelete("/saved-objects", CreateHandler(SavedObjectAction.Remove))
            .WithSummary("Delete the saved copy of a Kubernetes object that has been restored or was never changed")
            .WithResponseExample("{}");
        group.MapGet("/copy-chunks", CreateHandler(SavedObjectAction.LoadChunk))
            .WithSummary("Get a chunk of a step's upload, folder, input file or piped input")
            .ProducesContent(MediaTypeNames.Application.Octet)
            .ProducesErrors(ApiError.NoSuchFile, ApiError.DigestMismatch);

        var uploads = group.MapGroup("").AcceptsContent(MediaTypeNames.Application.Octet).ProducesErrors(ApiError.FileTooLarge, ApiError.FilesFull);
        uploads.MapPut("/saved-objects", CreateHandler(SavedObjectAction.Save))
            .WithSummary("Save a copy of a Kubernetes object before the worker's current step changes it")
            .WithResponseExample("{}");
        uploads.MapPut("/sql-results", CreateHandler(SavedObjectAction.SaveResult))
            .WithSummary("Store a page of the rows that a database returned to the current step")
            .WithResponseExample("{}");
        uploads.MapPut("/copy-chunks", CreateHandler(SavedObjectAction.SaveChunk))
            .WithSummary("Store a chunk of the file that a step downloads")
            .WithStatus(StatusCodes.Status204NoContent)
            .ProducesErrors(ApiError.NoSuchFile);
    }

    private Func<Query<SavedObjectQuery>, WorkerConnectionIdentity, HttpContext, Task<IResult>> CreateHandler(SavedObjectAction action) =>
        (query, identity, context) => HandleAsync(action, query.Value, identity, context);

    private async Task<IResult> HandleAsync(SavedObjectAction action, SavedObjectQuery query, WorkerConnectionIdentity identity, HttpContext context)
    {
        if (RequestSessionResolver.ParseId(context) is not { } session) return RunPermissions.NotFound.ToResult();
        var content = HttpMethods.IsPut(context.Request.Method)
            ? await FileUploadReader.ReadOrWriteProblemAsync(context, SavedObject.MaxBytes, ApiError.FileTooLarge)
            : [];
        if (content is null) return TypedResults.Empty;
        var (found, refusal) = await savedObjects.HandleRequestAsync(
            identity.Worker, new(action, session, query.Step, query.Position, content), context.RequestAborted);
        if (refusal is not null) return refusal.ToResult();

        context.Response.Headers.CacheControl = "no-store";
        switch (action)
        {
            case SavedObjectAction.SaveChunk:
                ChunkBufferPool.Return(content);
                return TypedResults.NoContent();
            case SavedObjectAction.LoadChunk:
                await ChunkResponseWriter.WriteAsync(context, found!.Content);
                return TypedResults.Empty;
            default:
                return found is null ? TypedResults.Text("{}", MediaTypeNames.Application.Json) : new ApiResult<SavedObject> { Body = found };
        }
    }
}

internal sealed record SavedObjectQuery : IApiRequest
{
    [Required, Range(1, WorkerRequestValidator.MaxNumber), Description("The step's number in the run")]
    public int Step { get; init; }

    [Required, Range(1, long.MaxValue)]
    [Description("The saved object's sequence number: (step attempt number * 1,000,000) + (change number within that attempt)")]
    public long Position { get; init; }
}

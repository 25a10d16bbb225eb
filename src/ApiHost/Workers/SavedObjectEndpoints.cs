using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Endpoints on the worker port for the objects that steps with <c>rollback: auto</c> save.</summary>
internal sealed class SavedObjectEndpoints(SavedObjectService savedObjects)
{
    private const string Path = "/{worker_id}/sessions/{id}/saved-objects";
    private const string ChunkPath = "/{worker_id}/sessions/{id}/copy-chunks";

    public void Map(IEndpointRouteBuilder group)
    {
        group.MapPut(Path, context => HandleRequestAsync(context, SavedObjectAction.Save),
            CreateDoc("Save a copy of a Kubernetes object before the worker's current step changes it", ApiError.FileTooLarge, ApiError.FilesFull) with
            {
                BodyMediaTypes = ["application/octet-stream"],
            });
        group.MapPut("/{worker_id}/sessions/{id}/sql-results", context => HandleRequestAsync(context, SavedObjectAction.SaveResult),
            CreateDoc("Store a page of the rows that a database returned to the current step", ApiError.FileTooLarge, ApiError.FilesFull) with
            {
                BodyMediaTypes = ["application/octet-stream"],
            });
        group.MapGet(Path, context => HandleRequestAsync(context, SavedObjectAction.LoadPrevious),
            CreateDoc("Get the saved copy of the next Kubernetes object to restore during a step's rollback", ApiError.DigestMismatch) with
            {
                ResponseExample = """{"position":1000001,"content":"H4sI"}""",
            });
        group.MapDelete(Path, context => HandleRequestAsync(context, SavedObjectAction.Remove),
            CreateDoc("Delete the saved copy of a Kubernetes object that has been restored or was never changed"));
        group.MapGet(ChunkPath, context => HandleRequestAsync(context, SavedObjectAction.LoadChunk),
            CreateDoc("Get a chunk of the file that a step uploads", ApiError.NoSuchFile, ApiError.DigestMismatch) with
            {
                ResponseMediaType = "application/octet-stream",
                ResponseExample = null,
            });
        group.MapPut(ChunkPath, context => HandleRequestAsync(context, SavedObjectAction.SaveChunk),
            CreateDoc("Store a chunk of the file that a step downloads", ApiError.FileTooLarge, ApiError.FilesFull, ApiError.NoSuchFile) with
            {
                Status = StatusCodes.Status204NoContent,
                ResponseExample = null,
                BodyMediaTypes = ["application/octet-stream"],
            });
    }

    private static RouteDoc CreateDoc(string summary, params ApiError[] errors) => new(summary)
    {
        QueryParameters =
        [
            new("step", "The step's number in the run", true, QueryParameterDoc.IntegerSchema),
            new("position", "The saved object's sequence number: (step attempt number * 1,000,000) + (change number within that attempt)",
                true, QueryParameterDoc.IntegerSchema),
        ],
        ResponseExample = "{}",
        ErrorCodes = [ApiError.WorkerMismatch, ApiError.NotFound, ApiError.StaleAssignment, ApiError.CredentialError, .. errors],
    };

    private async Task HandleRequestAsync(HttpContext context, SavedObjectAction action)
    {
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        if (!await identity.ValidateIdOrWriteProblemAsync(context, context.Request.RouteValues["worker_id"] as string)) return;
        var query = new QueryParameterReader(context);
        var step = query.GetInteger("step", null, 1, WorkerRequestValidator.MaxNumber) ?? ReportMissing(query, "step");
        var position = query.GetInteger("position", null, 1, long.MaxValue) ?? ReportMissing(query, "position");
        if (!await query.ValidateOrWriteProblemAsync() || await RequestSessionResolver.ParseIdOrWriteNotFoundAsync(context) is not { } session)
            return;
        var content = action is SavedObjectAction.Save or SavedObjectAction.SaveResult or SavedObjectAction.SaveChunk
            ? await FileUploadReader.ReadOrWriteProblemAsync(context, SavedObject.MaxBytes, ApiError.FileTooLarge)
            : [];
        if (content is null) return;
        var (found, refusal) = await savedObjects.HandleRequestAsync(
            identity.Worker, new(action, session, (int)step, position, content), context.RequestAborted);
        if (refusal is not null)
        {
            await ProblemResponseWriter.WriteAsync(context, refusal);
            return;
        }

        context.Response.Headers.CacheControl = "no-store";
        if (action == SavedObjectAction.SaveChunk)
        {
            ChunkBufferPool.Return(content);
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }

        if (action == SavedObjectAction.LoadChunk)
        {
            await ChunkResponseWriter.WriteAsync(context, found!.Content);
            return;
        }

        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            if (found is not null)
            {
                json.WriteNumber("position", found.Position);
                json.WriteBase64String("content", found.Content);
            }

            json.WriteEndObject();
        });
    }

    private static long ReportMissing(QueryParameterReader query, string name)
    {
        query.Fail(name, "is required");
        return 0;
    }
}

using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Inputs;

/// <summary>Handles <c>POST /api/v1/input-files</c>, which uploads a file for later use as a runbook input.</summary>
internal sealed class InputFileEndpoints(IInputFileStore files, IDatabaseDisk disk)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapPost(
                "/api/v1/input-files",
                UploadInputFileAsync,
                new RouteDoc("Upload a file to use as a runbook input. Use the returned object as the value of the input")
                {
                    ResponseType = typeof(InputFileAnswer),
                    BodyMediaTypes = ["application/octet-stream"],
                    QueryParameters = [new("name", "The file name", true)],
                    ErrorCodes = [ApiError.FileTooLarge, ApiError.FilesFull],
                }
            )
            .RequireAuthorization(AccessPolicies.PreviewPlans);

    private async Task UploadInputFileAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var name = query.ReadText("name") ?? "";
        if (!InputFile.IsValidFileName(name)) query.Fail<string>("name",
            $"must be a file name of at most {InputFile.MaxNameLength} characters, without a directory");
        if (!await query.ValidateOrWriteProblemAsync()
            || await FileUploadReader.ReadOrWriteProblemAsync(context, InputFile.MaxBytes, ApiError.FileTooLarge) is not { } bytes)
            return;
        var digest = Convert.ToHexStringLower(SHA256.HashData(bytes));
        if (!await disk.HasRoomAsync(bytes.Length, context.RequestAborted))
            await ProblemResponseWriter.WriteAsync(context, IDatabaseDisk.Full);
        else if (await files.TrySaveAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, digest, bytes, context.RequestAborted))
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status201Created, new InputFileAnswer(name, bytes.Length, digest));
        else
            await ProblemResponseWriter.WriteAsync(
                context,
                ApiError.FilesFull,
                "The storage limit for input files has been reached. Files are deleted 30 days after their last use."
            );
    }
}

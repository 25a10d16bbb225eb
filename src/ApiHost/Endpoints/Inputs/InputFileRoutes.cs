using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Inputs;

/// <summary>Handles <c>POST /api/v1/input-files</c>, which uploads a file for later use as a runbook input.</summary>
internal sealed class InputFileRoutes(IInputFileStore files)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .Post(
                "/api/v1/input-files",
                Store,
                new RouteDoc("Upload a file to use as a runbook input. Pass the response as the input's value")
                {
                    Answer = typeof(InputFileAnswer),
                    BodyTypes = ["application/octet-stream"],
                    Query = [new("name", "The file name", true)],
                    Codes = [ApiError.FileTooLarge, ApiError.FilesFull],
                }
            )
            .RequireAuthorization(AccessPolicies.Plans);

    private async Task Store(HttpContext context)
    {
        var query = new Query(context);
        var name = query.Text("name") ?? "";
        if (!InputFile.IsName(name)) query.Fail<string>("name",
            $"must be a file name of at most {InputFile.MaxName} characters, without a directory");
        if (!await query.IsGood() || await FileBody.Read(context, InputFile.MaxBytes, ApiError.FileTooLarge) is not { } bytes) return;
        var digest = Convert.ToHexStringLower(SHA256.HashData(bytes));
        if (await files.Save(Caller.Of(context).Actor.Tenant, digest, bytes, context.RequestAborted))
            await Answer.Json(context, StatusCodes.Status201Created, new InputFileAnswer(name, bytes.Length, digest));
        else
            await ProblemAnswer.Write(
                context,
                ApiError.FilesFull,
                "The storage limit for input files has been reached. Files are deleted 30 days after their last use."
            );
    }
}

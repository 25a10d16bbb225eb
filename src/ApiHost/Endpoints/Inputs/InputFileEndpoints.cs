using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Inputs;

/// <summary>Handles <c>POST /api/v1/input-files</c>, which uploads a file for later use as a runbook input.</summary>
internal sealed class InputFileEndpoints(IInputFileStore files, IDatabaseDisk disk)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/api/v1/input-files", UploadAsync)
        .WithSummary("Upload a file to use as a runbook input. Use the returned object as the value of the input")
        .AcceptsContent("application/octet-stream")
        .ProducesErrors(ApiError.FileTooLarge, ApiError.FilesFull)
        .RequireAuthorization(AccessPolicies.PreviewPlans);

    private async Task<ApiResult<InputFileAnswer>> UploadAsync(Query<InputFileQuery> query, ApiCaller caller, HttpContext context)
    {
        if (await FileUploadReader.ReadOrWriteProblemAsync(context, InputFile.MaxBytes, ApiError.FileTooLarge) is not { } bytes)
            return ApiResult<InputFileAnswer>.ProblemWritten;
        if (!await disk.HasRoomAsync(bytes.Length, context.RequestAborted)) return IDatabaseDisk.Full;
        var digest = Convert.ToHexStringLower(SHA256.HashData(bytes));
        if (!await files.TrySaveAsync(caller.Tenant, digest, bytes, context.RequestAborted))
            return Refusal.Create(ApiError.FilesFull, "The storage limit for input files has been reached. Files are deleted 30 days after their last use.");
        return ApiResults.Created(new InputFileAnswer(query.Value.Name, bytes.Length, digest));
    }
}

internal sealed record InputFileQuery : IApiRequest, IValidatableObject
{
    [Required, Description("The file name")]
    public string Name { get; init; } = "";

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (!InputFile.IsValidFileName(Name))
            errors.Fail("name", $"must be a file name of at most {InputFile.MaxNameLength} characters, without a directory");
        return errors;
    }
}

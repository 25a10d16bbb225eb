using Cavra.Actors.Application.Validation;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>An error in the assurance contract's format, <c>{"code", "detail"}</c>. It has the same codes as problem details.</summary>
internal sealed record PlainError(ApiError Code, string Detail) : IResult
{
    /// <summary>Describes the first invalid field, because the contract reports only one.</summary>
    public static PlainError FromFieldErrors(FieldErrors errors)
    {
        var first = errors.First();
        return new(ApiError.ValidationFailed, $"{first.MemberNames.First()} {first.ErrorMessage}");
    }

    public static Task WriteAsync(HttpContext context, ApiError code, string detail) => new PlainError(code, detail).ExecuteAsync(context);

    public Task ExecuteAsync(HttpContext httpContext)
    {
        var status = Code == ApiError.MalformedBody ? StatusCodes.Status422UnprocessableEntity : Code.Status;
        if (status == StatusCodes.Status503ServiceUnavailable) httpContext.Response.Headers.RetryAfter = "2";
        return ApiResponseWriter.WriteJsonAsync(httpContext, status, json =>
        {
            json.WriteStartObject();
            json.WriteString("code", Code);
            json.WriteString("detail", Detail);
            json.WriteEndObject();
        });
    }
}

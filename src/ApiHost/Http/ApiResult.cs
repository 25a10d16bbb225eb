using System.Net.Mime;
using System.Reflection;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http.Metadata;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>The result of a handler: a response body or a refusal. Handlers return either one, which converts implicitly.</summary>
internal sealed record ApiResult<T> : IResult, IEndpointMetadataProvider
    where T : class
{
    /// <summary>The result of a handler whose response has already been written, such as a problem or a replayed response.</summary>
    public static readonly ApiResult<T> ProblemWritten = new();

    public T? Body { get; init; }

    public Refusal? Refusal { get; init; }

    /// <summary>The status of a successful response, if it differs from the route's <see cref="RouteDescription.Status"/>.</summary>
    public int? Status { get; init; }

    public static implicit operator ApiResult<T>(T body) => new() { Body = body };

    public static implicit operator ApiResult<T>(Refusal refusal) => new() { Refusal = refusal };

    static void IEndpointMetadataProvider.PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(T), [MediaTypeNames.Application.Json]));

    public int GetStatus(HttpContext context) => Status ?? RouteDescription.From(context.GetEndpoint()!).Status;

    public Task ExecuteAsync(HttpContext httpContext)
    {
        if (Refusal is not null) return ProblemResponseWriter.WriteAsync(httpContext, Refusal);
        return Body is null ? Task.CompletedTask : ApiResponseWriter.WriteJsonAsync(httpContext, GetStatus(httpContext), Body);
    }
}

/// <summary>Creates the results that do not follow from an implicit conversion.</summary>
internal static class ApiResults
{
    public static ApiResult<T> Created<T>(T body)
        where T : class => new() { Body = body, Status = StatusCodes.Status201Created };

    /// <summary>Returns the saved item, with status 201 if it is new, or the refusal of the edit.</summary>
    public static ApiResult<T> From<T>(EditResult<T> edit)
        where T : class => From(edit, item => item);

    public static ApiResult<TAnswer> From<T, TAnswer>(EditResult<T> edit, Func<T, TAnswer> toAnswer)
        where T : class
        where TAnswer : class
    {
        if (edit.Refusal is { } refusal) return refusal;
        var answer = toAnswer(edit.Item!);
        return edit.IsNew ? Created(answer) : answer;
    }

    public static ApiResult<T> OrNotFound<T>(T? item, string noun)
        where T : class => item is null ? NamedResourceHelper.CreateNotFound(noun) : item;

    /// <summary>Converts a refusal for a handler whose successful response is not JSON.</summary>
    public static IResult ToResult(this Refusal refusal) => new ApiResult<object> { Refusal = refusal };
}

using System.Net.Mime;
using System.Reflection;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Http.Requests;

/// <summary>
/// A handler parameter with the errors in the request's fields. Such a handler runs even if there are some, to add those that need stored
/// data. It must return <see cref="FieldErrors.ToRefusal"/> before it changes anything.
/// </summary>
internal sealed class RequestErrors : FieldErrors
{
    public static ValueTask<RequestErrors?> BindAsync(HttpContext context) => new(context.Features.GetRequiredFeature<RequestErrors>());
}

/// <summary>Runs just before ASP.NET binds a request. It refuses an invalid one with all of its errors.</summary>
internal sealed class RequestCheckMiddleware(RouteDescription route, bool handlerTakesErrors, RequestDelegate next) : IHttpRequestBodyDetectionFeature
{
    /// <summary>A checked request always has a body, even if the client omitted an optional one.</summary>
    bool IHttpRequestBodyDetectionFeature.CanHaveBody => true;

    public static void ApplyToEndpoint(EndpointBuilder endpoint)
    {
        var route = RouteDescription.From(endpoint);
        var next = endpoint.RequestDelegate!;
        var handler = endpoint.Metadata.OfType<MethodInfo>().FirstOrDefault();
        // The OpenAPI generator skips an endpoint without a method, such as a health check.
        if (handler is null) endpoint.Metadata.Add(next.Method);
        var parameters = handler?.GetParameters().Select(parameter => parameter.ParameterType).ToList() ?? [];
        route.BodyType = parameters.Find(type => type == typeof(JsonElement) || type.IsAssignableTo(typeof(IApiRequest)));
        if (route.BodyType is not null) route.DefaultToJsonBody();
        endpoint.RequestDelegate = new RequestCheckMiddleware(route, parameters.Contains(typeof(RequestErrors)), next).InvokeAsync;
    }

    private Task InvokeAsync(HttpContext context) => route is { BodyType: null, QueryType: null } ? next(context) : CheckAndInvokeAsync(context);

    private async Task CheckAndInvokeAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        if (route.BodyType is { } type)
        {
            Func<HttpContext, ApiError, string, Task>? writeError = route.UsesPlainErrors ? PlainError.WriteAsync : null;
            using var body = await RequestBodyReader.ReadJsonDocumentAsync(context, route.AllowsEmptyBody, writeError, route.MaxBodyBytes);
            if (body is null) return;
            CheckBody(context, body.RootElement, type, errors);
        }

        if (route is { QueryType: not null, IsQueryChecked: true }) context.Features.Set(CheckedQuery.Create(context, route, errors));
        if (handlerTakesErrors) context.Features.Set(errors);
        if (!errors.HasErrors || handlerTakesErrors) await next(context);
        else if (route.UsesPlainErrors) await PlainError.FromFieldErrors(errors).ExecuteAsync(context);
        else await ProblemResponseWriter.WriteAsync(context, errors.ToRefusal());
    }

    private void CheckBody(HttpContext context, JsonElement body, Type type, FieldErrors errors)
    {
        var valid = type == typeof(JsonElement) ? Encoding.UTF8.GetBytes(body.GetRawText()) : new RequestChecker(context, errors).Check(body, type);
        if (route is { SupportsIdempotencyKey: true, UsesPlainErrors: false })
            context.Features.Set(IdempotencyKeyReader.ReadMark(context, body, errors));
        context.Request.Body = new MemoryStream(valid, writable: false);
        context.Request.ContentType = MediaTypeNames.Application.Json;
        context.Features.Set<IHttpRequestBodyDetectionFeature>(this);
    }
}

using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>A handler parameter that identifies who makes an authenticated request.</summary>
/// <param name="Actor">The caller, with the client's IP address.</param>
/// <param name="ExpectedVersion">The version that <c>If-Match</c> matched, or null.</param>
/// <param name="Idempotency">The request's idempotency key and digest, or null if it has no key.</param>
internal sealed record ApiCaller(Actor Actor, string TraceId, long? ExpectedVersion, IdempotencyMark? Idempotency)
{
    public TenantId Tenant => Actor.Tenant;

    public static ApiCaller From(HttpContext context) => new(
        AuthenticatedCaller.GetActorWithIpAddress(context),
        RequestTrace.GetOrCreate(context).TraceId,
        IfMatchPrecondition.GetExpectedVersion(context),
        context.Features.Get<IdempotencyMark>());

    public static ValueTask<ApiCaller?> BindAsync(HttpContext context) => new(From(context));

    /// <param name="version">The expected version from the request body, which takes precedence over <c>If-Match</c>.</param>
    public ChangeAuthor ToAuthor(long? version = null) => new(Actor, TraceId, version ?? ExpectedVersion);
}

using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Mcp;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Stands before every route: port, token, request budget, role, in this order. What a route asks for is its <see cref="Access"/>; a route that has
/// none is refused.
/// </summary>
internal sealed class Gate(RequestDelegate next, Authenticator authenticator, EdgeAudit audit, AgentCalls agents, IGrainFactory grains)
{
    /// <summary>Whether a path belongs to the agent port.</summary>
    public static bool IsAgentPath(PathString path) =>
        path.StartsWithSegments("/api/v1/agent", StringComparison.Ordinal) || path.StartsWithSegments("/ws/agents", StringComparison.Ordinal);

    /// <summary>Lets the request pass, or answers.</summary>
    public async Task Invoke(HttpContext context)
    {
        var endpoint = context.GetEndpoint();
        if (endpoint is null || IsAgentPath(context.Request.Path) != AgentPort.Is(context))
        {
            await ProblemAnswer.Write(context, ApiError.NotFound, "No endpoint exists at this URL.");
            return;
        }

        var access = endpoint.Metadata.GetMetadata<Access>();
        if (access is null && endpoint is RouteEndpoint)
        {
            await ProblemAnswer.Write(context, ApiError.Forbidden, "Access to this endpoint is not allowed.");
            return;
        }

        // Without an Access and without a route it is the framework's own 405.
        if (access is null or { IsOpen: true } or { IsAgent: true })
        {
            await next(context);
            return;
        }

        var (caller, fault) = await authenticator.Judge(
            Authenticator.Bearer(context.Request) ?? DashboardCookie.Token(context),
            context.RequestAborted
        );
        if (fault?.Account is { } account)
        {
            await audit.Forbidden(context, account, fault.Code);
            await ProblemAnswer.Write(context, fault.Code, fault.Problem);
            return;
        }

        if (caller is null)
        {
            audit.Unauthorized(context);
            await ProblemAnswer.Write(context, ApiError.Unauthorized,
                "Send a valid token: Authorization: Bearer <token>." + (fault is null ? "" : $" The token was rejected: {fault}."));
            return;
        }

        if (!caller.Budget.TryTake(out var seconds))
        {
            context.Response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
            audit.RateLimited(context, caller.Actor);
            await ProblemAnswer.Write(context, ApiError.RateLimited, "You have exceeded the request rate limit.");
            return;
        }

        // Tools note their own calls.
        if (caller.Actor.Agent is null || context.Request.Path.StartsWithSegments("/mcp", StringComparison.Ordinal)) await Pass(context, caller, access);
        else await agents.Note(context, caller.Actor, () => Pass(context, caller, access));
    }

    private async Task Pass(HttpContext context, Caller caller, Access access)
    {
        if (access.IsForPeople && caller.Actor.IsProgram)
        {
            await audit.Forbidden(context, caller.Actor, ApiError.PersonRequired);
            await ProblemAnswer.Write(
                context,
                ApiError.PersonRequired,
                "This action requires a person. Service accounts and AI agents cannot perform it, regardless of their roles."
            );
            return;
        }

        if (!access.Allows(caller.Actor) && !await AllowsInEmergency(access, caller.Actor))
        {
            await audit.Forbidden(context, caller.Actor);
            await ProblemAnswer.Write(context, ApiError.Forbidden,
                "This action requires one of these roles: " + string.Join(", ", access.AnyOf) + ".");
            return;
        }

        context.Features.Set(caller);
        await next(context);
    }

    private async ValueTask<bool> AllowsInEmergency(Access access, Actor actor) =>
        access.InEmergency is { } role && actor.Holds(role) && await grains.GetGrain<IBreakGlass>(actor.Tenant.Value).ActiveFor(null) is not null;
}

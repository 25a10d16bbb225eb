using Cavra.Actors.ApiHost.Http.Identity;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>Audits the API requests of an AI agent that acts for a person. It runs before authorization, so that it also records denials.</summary>
internal sealed class AiAgentAuditMiddleware(RequestDelegate next, AiAgentCallAuditor auditor)
{
    public Task InvokeAsync(HttpContext context)
    {
        var actor = context.User.FindCaller()?.Actor;
        // MCP tools audit their own calls.
        return actor?.Agent is null || context.Request.Path.StartsWithSegments("/mcp", StringComparison.Ordinal)
            ? next(context)
            : auditor.AuditApiRequestAsync(context, actor, () => next(context));
    }
}

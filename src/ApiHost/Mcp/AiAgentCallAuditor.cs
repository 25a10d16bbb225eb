using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Records in the audit log which AI agent acted for a user. The effects of a call are logged separately under the user's name, with the
/// same trace ID. Service accounts are skipped because their own audit entries already identify them.
/// </summary>
internal sealed class AiAgentCallAuditor(IHttpContextAccessor contextAccessor, IAuditLog auditLog, TimeProvider time)
{
    private const int MaxDetailLength = 1500;
    private const string RequestAction = "request";

    /// <summary>Creates a filter that audits each tool call that mutates or reaches a target before it runs, and again if it is refused.</summary>
    public static McpRequestHandler<CallToolRequestParams, CallToolResult> CreateToolCallFilter(
        McpRequestHandler<CallToolRequestParams, CallToolResult> next) =>
        async (context, cancellationToken) =>
        {
            if (context.MatchedPrimitive is not McpServerTool { ProtocolTool: var tool }
                || tool.Annotations is { ReadOnlyHint: true, OpenWorldHint: not true })
                return await next(context, cancellationToken);
            var auditor = context.Services!.GetRequiredService<AiAgentCallAuditor>();
            await auditor.WriteToolAuditEntryAsync(tool.Name, "ok", null);
            var result = await next(context, cancellationToken);
            if (ToolResultFactory.FindRefusal(result) is (var code, var reason)) await auditor.WriteToolAuditEntryAsync(tool.Name, code, reason);
            return result;
        };

    /// <summary>
    /// Audits a request that an AI agent sends directly to the API with a user's token. Mutating requests are recorded before they run and
    /// again if they are refused. Reads are recorded only if they are forbidden.
    /// </summary>
    public async Task AuditApiRequestAsync(HttpContext context, Actor actor, Func<Task> next)
    {
        var request = context.Request;
        var isMutating = !HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method);
        var requestLine = $"{request.Method} {request.Path}";
        if (isMutating) await WriteAuditEntryAsync(context, actor, RequestAction, "ok", requestLine);
        await next();
        if (context.Features.Get<Refusal>() is { } refusal && (isMutating || context.Response.StatusCode == StatusCodes.Status403Forbidden))
            await WriteAuditEntryAsync(context, actor, RequestAction, refusal.Code, $"{requestLine}: {refusal.Detail}");
    }

    private async Task WriteToolAuditEntryAsync(string tool, string outcome, string? detail)
    {
        var context = contextAccessor.HttpContext!;
        var actor = AuthenticatedCaller.FromContext(context).AsAiAgent().Actor;
        if (ServiceAccount.GetAccountName(actor) is null) await WriteAuditEntryAsync(context, actor, tool, outcome, detail);
    }

    private Task WriteAuditEntryAsync(HttpContext context, Actor actor, string action, string outcome, string? detail) => auditLog.WriteEntryAsync(
        new(
            time.GetUtcNow(), actor.Subject, actor.Tenant, AiAgentAuditFormat.ActionPrefix + action,
            AiAgentAuditFormat.FormatAuditObject(actor.Agent), outcome,
            AuthenticatedCaller.GetClientIpAddress(context), RequestTrace.GetOrCreate(context).TraceId,
            detail?[..Math.Min(detail.Length, MaxDetailLength)]),
        CancellationToken.None);
}

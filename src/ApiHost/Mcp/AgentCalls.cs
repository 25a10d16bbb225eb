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
internal sealed class AgentCalls(IHttpContextAccessor current, IAuditLog log, TimeProvider time)
{
    private const int MaxDetail = 1500;
    private const string Request = "request";

    /// <summary>Creates a filter that audits each mutating tool call before it runs, and again if the call is refused.</summary>
    public static McpRequestHandler<CallToolRequestParams, CallToolResult> Note(McpRequestHandler<CallToolRequestParams, CallToolResult> next) =>
        async (context, stop) =>
        {
            if (context.MatchedPrimitive is not McpServerTool { ProtocolTool: { Annotations.ReadOnlyHint: not true } tool })
                return await next(context, stop);
            var calls = context.Services!.GetRequiredService<AgentCalls>();
            await calls.Write(tool.Name, "ok", null);
            var result = await next(context, stop);
            if (ToolAnswer.RefusalOf(result) is (var code, var why)) await calls.Write(tool.Name, code, why);
            return result;
        };

    /// <summary>
    /// Audits a request that an AI agent sends directly to the API with a user's token. Mutating requests are recorded before they run and
    /// again if they are refused. Reads are recorded only if they are forbidden.
    /// </summary>
    public async Task Note(HttpContext context, Actor actor, Func<Task> answer)
    {
        var request = context.Request;
        var changes = !HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method);
        var what = $"{request.Method} {request.Path}";
        if (changes) await Write(context, actor, Request, "ok", what);
        await answer();
        if (context.Features.Get<Refusal>() is { } refusal && (changes || context.Response.StatusCode == StatusCodes.Status403Forbidden))
            await Write(context, actor, Request, refusal.Code, $"{what}: {refusal.Detail}");
    }

    private async Task Write(string tool, string outcome, string? detail)
    {
        var context = current.HttpContext!;
        var actor = Caller.Of(context).ForAgent().Actor;
        if (ServiceAccount.NameOf(actor) is null) await Write(context, actor, tool, outcome, detail);
    }

    private Task Write(HttpContext context, Actor actor, string what, string outcome, string? detail) => log.Write(
        new(
            time.GetUtcNow(), actor.Subject, actor.Tenant, AgentCall.Prefix + what, AgentCall.ObjectOf(actor.Agent), outcome,
            Caller.AddressOf(context), RequestTrace.Of(context).TraceId, detail?[..Math.Min(detail.Length, MaxDetail)]),
        CancellationToken.None);
}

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
/// Names in the audit log which agent acted for a person: what comes of a call stands there in the person's name, with the same trace. A service
/// account is named by its own rows.
/// </summary>
internal sealed class AgentCalls(IHttpContextAccessor current, IAuditLog log, TimeProvider time)
{
    private const int MaxDetail = 1500;
    private const string Request = "request";

    /// <summary>Notes a call that may change something before it does, and that it was refused.</summary>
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

    /// <summary>The same for a request that an agent sends to the API itself, with the token that a person got for it.</summary>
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

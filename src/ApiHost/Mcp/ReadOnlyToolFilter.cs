using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>Hides the tools for changes from a read-only service account, whose model would only waste tokens and calls on them.</summary>
internal static class ReadOnlyToolFilter
{
    private static readonly string[] ChangeTools = ["run_commands", "run_sql", "edit_file", "undo_changes", "take_over_lock"];

    public static McpRequestHandler<ListToolsRequestParams, ListToolsResult> Create(
        McpRequestHandler<ListToolsRequestParams, ListToolsResult> next) =>
        async (context, cancellationToken) =>
        {
            var result = await next(context, cancellationToken);
            var services = context.Services!;
            var actor = AuthenticatedCaller.FromContext(services.GetRequiredService<IHttpContextAccessor>().HttpContext!).Actor;
            if (services.GetRequiredService<ServiceAccountAuthorizer>().IsReadOnly(actor))
                result.Tools = [.. result.Tools.ExceptBy(ChangeTools, tool => tool.Name, StringComparer.Ordinal)];
            return result;
        };
}

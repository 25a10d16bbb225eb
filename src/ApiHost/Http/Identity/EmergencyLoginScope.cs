using System.Collections.Frozen;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Lists what an emergency login may change. Any other route is refused, so that none can give it access that outlasts it.</summary>
internal static class EmergencyLoginScope
{
    private const string WritableRoutes = """
        commands commands/preview input-files uploads/{id} folder-archives/{id} runbooks/validate
        executions executions/preview executions/undo executions/undo/preview
        executions/{id}/undo executions/{id}/approve executions/{id}/answer
        executions/{id}/cancel executions/{id}/pause executions/{id}/directive executions/{id}/rollback executions/{id}/takeover
        executions/{id}/commands executions/{id}/commands/preview executions/{id}/comments executions/{id}/download
        investigations investigations/{id}/close investigations/{id}/commands investigations/{id}/commands/preview
        investigations/{id}/comments investigations/{id}/notebook
        hosts/{id}/test databases/{id}/check kube-clusters/{id}/check
        grants/{id}/revoke schedules/{id}/pause workers/{id}/drain workers/{id}/drain/keep
        """;

    private static readonly FrozenSet<string> Patterns =
        WritableRoutes.Split([' ', '\n']).Select(route => "api/v1/" + route).ToFrozenSet(StringComparer.Ordinal);

    public static bool Allows(HttpContext? context)
    {
        if (context?.GetEndpoint() is not RouteEndpoint { RoutePattern.RawText: { } pattern }) return false;
        return HttpMethods.IsGet(context.Request.Method) || Patterns.Contains(pattern.Trim('/'));
    }
}

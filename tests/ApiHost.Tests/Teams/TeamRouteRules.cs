namespace Cavra.Actors.ApiHost.Tests.Teams;

/// <summary>The access rule of each route that <c>TeamAccessGuard</c> does not cover. Paths omit <c>/api/v1/</c>.</summary>
internal static class TeamRouteRules
{
    // The handler leaves out other teams' items.
    private const string Filtered = """
        executions executions/counts executions/histogram /ws/executions/{id} events approvals investigations account-requests
        runbooks runbook-catalog runbook-proposals runbook-proposals/{id} schedules hooks
        hosts host-selection host-results kube-clusters databases clouds credentials/leases credentials/{id}/usage credentials/{id}/removal
        workers workers/{id} workers/{id}/drain workers/{id}/drain/keep workers/{id}/undrain workers/{id}/unregister worker-history
        evidence evidence/archive evidence/controls break-glass break-glass/{id} notifications notifications/{id}/resend policy/trials
        grants grants/{id} grants/{id}/revoke executions/undo executions/undo/preview tickets/runs tickets/timeline tickets/evidence
        accounts/{id}/removal sources/{id}/removal notification-channels/{id}/removal
        """;

    // The planner checks the request, or the route calls other routes.
    private const string Planned = "executions/preview commands commands/preview schedules/preview policy/suggest handoffs handoffs/{id} /mcp";

    // Only auditors get in, or admins, who maintain every team's inventory and runbooks.
    private const string Privileged = """
        audit audit/csv break-glass/{id}/review break-glass/{id}/confirm hosts/import runbook-proposals/{id}/accept runbook-proposals/{id}/decline
        target-proposals target-proposals/{id} target-proposals/{id}/accept target-proposals/{id}/decline admin/backout admin/dashboard
        retention retention/plan retention/holds retention/holds/{id} break-glass/{id}/decline
        users users/{id}/edit users/{id}/disable users/{id}/enable users/{id}/reset users/{id}/confirm users/{id}/link users/{id}/invitation
        user-proposals user-proposals/{id} user-proposals/{id}/accept user-proposals/{id}/decline user-recoveries users/{id}/removal
        """;

    // The response has no run, runbook or target.
    private const string Shared = """
        access access/{id}/remove access-explanation me people on-call keys cluster diagnostics demo/history admin/rekey slack-link
        accounts accounts/{id} accounts/{id}/enable accounts/{id}/disable accounts/{id}/tokens accounts/{id}/tokens/{token}
        accounts/{id}/tokens/{token}/rotate accounts/agents accounts/agents/stop accounts/agents/resume accounts/{id}/owner audit/token
        credentials credentials/{id} host-ca host-ca/rotate host-ca/retire input-files folder-archives/{id} runbooks/validate uploads/{id}
        notification-channels notification-channels/{id} notification-channels/{id}/test notification-connectors notification-connectors/{id}/test
        policy policy/check policy/preset policy/proposals policy/proposals/{id} policy/proposals/{id}/accept policy/proposals/{id}/decline
        sources sources/{id} sources/{id}/look feature-flags feature-flags/{name} worker-enrollments worker-tokens emergency-logins people/names
        agent-tokens agent-tokens/{id} agent-tokens/{id}/renew
        /.well-known/oauth-protected-resource /.well-known/oauth-protected-resource/mcp /auth/callback /auth/cli /auth/issuer /auth/session
        /healthz /readyz /metrics /openapi/v1.json /schemas/agent/{name} /schemas/policy.schema.json /schemas/runbook.schema.json
        /hooks/{id} /pushes/{id} agent/join /saas/control-plane/contract /saas/operating-automation /saas/operating-automation/worker-handoff
        """;

    // The specification fixes these routes, which concern rollback drills only.
    private const string DrillPrefix = "/runtime/go-pilot/rollback-drill-notifications";

    private static readonly HashSet<string> Paths =
    [
        .. $"{Filtered} {Planned} {Privileged} {Shared}".Split([' ', '\n']).Select(path => path.StartsWith('/') ? path : "/api/v1/" + path),
    ];

    public static bool HasRule(string path) => Paths.Contains(path) || path.StartsWith(DrillPrefix, StringComparison.Ordinal);
}

using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Application.Accounts;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>The authorization policies of the API. A request must satisfy the policies of both the endpoint and its group.</summary>
internal static class AccessPolicies
{
    /// <summary>Allows any role.</summary>
    public static AuthorizationPolicy Read { get; } = RequireRoles(Roles.All.AsSpan());

    /// <summary>Requires the operator role.</summary>
    public static AuthorizationPolicy Operator { get; } = RequireRoles(Roles.Operator);

    /// <summary>Allows operators and admins, who start or write runbooks and need to preview plans.</summary>
    public static AuthorizationPolicy PreviewPlans { get; } = RequireRoles(Roles.Operator, Roles.Admin);

    /// <summary>Allows the roles that can answer a run's question. The question itself can also require a group.</summary>
    public static AuthorizationPolicy AnswerQuestions { get; } = RequireRoles(Roles.Operator, Roles.Approver, Roles.Admin);

    /// <summary>Allows any role except viewer.</summary>
    public static AuthorizationPolicy Comment { get; } = RequireRoles(Roles.Operator, Roles.Approver, Roles.Admin, Roles.Auditor);

    /// <summary>
    /// Allows approvers, and admins during break-glass. The endpoint must check that the break-glass grant covers the ticket.
    /// </summary>
    public static AuthorizationPolicy Vote { get; } = RequireToken(new HumanCallerRequirement(), new RoleRequirement([Roles.Approver], Roles.Admin));

    /// <summary>Requires a human approver.</summary>
    public static AuthorizationPolicy HumanApprover { get; } = RequireHumanWithRoles(Roles.Approver);

    /// <summary>Requires a human operator, for actions that accept, acknowledge or schedule something in the operator's own name.</summary>
    public static AuthorizationPolicy HumanOperator { get; } = RequireHumanWithRoles(Roles.Operator);

    /// <summary>Allows human operators and admins to test the connection to a host.</summary>
    public static AuthorizationPolicy TestHosts { get; } = RequireHumanWithRoles(Roles.Operator, Roles.Admin);

    /// <summary>Requires the admin role.</summary>
    public static AuthorizationPolicy Admin { get; } = RequireRoles(Roles.Admin);

    /// <summary>Allows admins, and teams that may edit their runbooks.</summary>
    public static AuthorizationPolicy EditRunbooks { get; } = RequireToken(new RoleRequirement([Roles.Admin]) { AllowsTeamEditors = true });

    /// <summary>Requires the auditor role.</summary>
    public static AuthorizationPolicy Auditor { get; } = RequireRoles(Roles.Auditor);

    /// <summary>Requires a human auditor, for their own token.</summary>
    public static AuthorizationPolicy HumanAuditor { get; } = RequireHumanWithRoles(Roles.Auditor);

    /// <summary>Allows the roles that can list credentials.</summary>
    public static AuthorizationPolicy ListCredentials { get; } = RequireRoles(Roles.Operator, Roles.Admin, Roles.Auditor);

    /// <summary>Allows human operators, admins and auditors to view the requests made by service accounts and AI agents.</summary>
    public static AuthorizationPolicy ViewAccountRequests { get; } = RequireHumanWithRoles(Roles.Operator, Roles.Admin, Roles.Auditor);

    /// <summary>Requires a human admin, for decisions made in the admin's own name.</summary>
    public static AuthorizationPolicy HumanAdmin { get; } = RequireHumanWithRoles(Roles.Admin);

    /// <summary>Allows admins and auditors to view the policy, the retention rules and legal holds.</summary>
    public static AuthorizationPolicy AdminOrAuditor { get; } = RequireRoles(Roles.Admin, Roles.Auditor);

    /// <summary>Allows the roles that can export evidence.</summary>
    public static AuthorizationPolicy ExportEvidence { get; } = RequireRoles(Roles.Operator, Roles.Auditor);

    /// <summary>Applies to MCP tool calls, in addition to the endpoint's own policy.</summary>
    public static AuthorizationPolicy ToolCall { get; } = RequireToken(new ToolCallRequirement());

    /// <summary>Allows requests on the worker port, where the TLS handshake has already validated the worker's client certificate.</summary>
    public static AuthorizationPolicy Worker { get; } = RequireRequestCondition(WorkerPortListener.IsWorkerPortRequest);

    /// <summary>Denies every route that has no policy. Allows only the framework's own 405 and 415 responses, which are not routes.</summary>
    public static AuthorizationPolicy Fallback { get; } = RequireRequestCondition(context => context.GetEndpoint() is not (null or RouteEndpoint));

    private static AuthorizationPolicy RequireRoles(params ReadOnlySpan<string> roles) => RequireToken(new RoleRequirement([.. roles]));

    private static AuthorizationPolicy RequireHumanWithRoles(params ReadOnlySpan<string> roles) =>
        RequireToken(new HumanCallerRequirement(), new RoleRequirement([.. roles]));

    private static AuthorizationPolicy RequireToken(params IAuthorizationRequirement[] requirements) =>
        new(requirements, [TokenAuthenticationHandler.SchemeName]);

    private static AuthorizationPolicy RequireRequestCondition(Func<HttpContext, bool> isAllowed) =>
        new AuthorizationPolicyBuilder().RequireAssertion(context => context.Resource is HttpContext request && isAllowed(request)).Build();
}

using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Application.Accounts;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>The authorization policies of the API. A request must satisfy the policies of both the endpoint and its group.</summary>
internal static class AccessPolicies
{
    /// <summary>Any role.</summary>
    public static AuthorizationPolicy Read { get; } = RequireRoles(Roles.All.AsSpan());

    /// <summary>Operators.</summary>
    public static AuthorizationPolicy Operator { get; } = RequireRoles(Roles.Operator);

    /// <summary>Users who start or write runbooks, and need to see what would run.</summary>
    public static AuthorizationPolicy Plans { get; } = RequireRoles(Roles.Operator, Roles.Admin);

    /// <summary>Users who can answer a run's question. The question can also require a group.</summary>
    public static AuthorizationPolicy Answer { get; } = RequireRoles(Roles.Operator, Roles.Approver, Roles.Admin);

    /// <summary>Any role except viewer.</summary>
    public static AuthorizationPolicy Comment { get; } = RequireRoles(Roles.Operator, Roles.Approver, Roles.Admin, Roles.Auditor);

    /// <summary>Approvers, and admins during break-glass. The endpoint checks that the break-glass covers the ticket.</summary>
    public static AuthorizationPolicy Vote { get; } = RequireToken(new PersonRequirement(), new RoleRequirement([Roles.Approver], Roles.Admin));

    /// <summary>Operators who accept, acknowledge or schedule something in their own name.</summary>
    public static AuthorizationPolicy Acceptance { get; } = RequirePerson(Roles.Operator);

    /// <summary>Administrators.</summary>
    public static AuthorizationPolicy Admin { get; } = RequireRoles(Roles.Admin);

    /// <summary>Auditors.</summary>
    public static AuthorizationPolicy Auditor { get; } = RequireRoles(Roles.Auditor);

    /// <summary>Users who can list credentials.</summary>
    public static AuthorizationPolicy Credentials { get; } = RequireRoles(Roles.Operator, Roles.Admin, Roles.Auditor);

    /// <summary>People who can see the requests of service accounts and AI agents.</summary>
    public static AuthorizationPolicy Requests { get; } = RequirePerson(Roles.Operator, Roles.Admin, Roles.Auditor);

    /// <summary>Administrators who make a decision in their own name.</summary>
    public static AuthorizationPolicy AdminInPerson { get; } = RequirePerson(Roles.Admin);

    /// <summary>Users who can see the policy, the retention rules and legal holds.</summary>
    public static AuthorizationPolicy Oversight { get; } = RequireRoles(Roles.Admin, Roles.Auditor);

    /// <summary>Users who can export evidence.</summary>
    public static AuthorizationPolicy Evidence { get; } = RequireRoles(Roles.Operator, Roles.Auditor);

    /// <summary>Applies to MCP tool calls, in addition to the endpoint's own policy.</summary>
    public static AuthorizationPolicy ToolCall { get; } = RequireToken(new ToolCallRequirement());

    /// <summary>Workers. The TLS handshake on the worker port has already validated the client certificate.</summary>
    public static AuthorizationPolicy Worker { get; } = RequireRequest(AgentPort.Is);

    /// <summary>Denies every route that has no policy. Allows only the framework's own 405 and 415 responses, which are not routes.</summary>
    public static AuthorizationPolicy Fallback { get; } = RequireRequest(context => context.GetEndpoint() is not (null or RouteEndpoint));

    private static AuthorizationPolicy RequireRoles(params ReadOnlySpan<string> roles) => RequireToken(new RoleRequirement([.. roles]));

    private static AuthorizationPolicy RequirePerson(params ReadOnlySpan<string> roles) =>
        RequireToken(new PersonRequirement(), new RoleRequirement([.. roles]));

    private static AuthorizationPolicy RequireToken(params IAuthorizationRequirement[] requirements) =>
        new(requirements, [TokenAuthenticationHandler.SchemeName]);

    private static AuthorizationPolicy RequireRequest(Func<HttpContext, bool> isAllowed) =>
        new AuthorizationPolicyBuilder().RequireAssertion(context => context.Resource is HttpContext request && isAllowed(request)).Build();
}

using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Requires one of <paramref name="Roles"/>, or <paramref name="BreakGlassRole"/> while break-glass is active in the tenant.</summary>
internal sealed record RoleRequirement(ImmutableArray<string> Roles, string? BreakGlassRole = null) : IAuthorizationRequirement
{
    /// <summary>Whether an access entry with <c>edit_runbooks</c> can replace the role. The endpoint must check that it covers the runbook.</summary>
    public bool AllowsTeamEditors { get; init; }
}

/// <summary>Denies service accounts and AI agents, regardless of their roles.</summary>
internal sealed record HumanCallerRequirement : IAuthorizationRequirement;

/// <summary>Marks an MCP tool call, which is denied while the tenant's AI agents are stopped.</summary>
internal sealed record ToolCallRequirement : IAuthorizationRequirement;

/// <summary>The error code and message of a failed requirement.</summary>
internal sealed class AccessDeniedReason(IAuthorizationHandler handler, ApiError code, string message) : AuthorizationFailureReason(handler, message)
{
    public ApiError Code => code;

    /// <summary>Returns the error for a failed authorization. A policy that gives no reason results in a generic error.</summary>
    public static Refusal ToRefusal(AuthorizationFailure? failure) =>
        failure?.FailureReasons.OfType<AccessDeniedReason>().FirstOrDefault() is { } denial
            ? Refusal.Create(denial.Code, denial.Message)
            : Refusal.Create(ApiError.Forbidden, "Access to this endpoint is not allowed.");
}

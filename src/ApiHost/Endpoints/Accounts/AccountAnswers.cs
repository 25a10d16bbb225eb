using Cavra.Actors.Accounts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>A new token. Its text is never shown again.</summary>
/// <param name="Secret">What is sent as <c>Authorization: Bearer</c>.</param>
/// <param name="Id">Its name among the account's tokens.</param>
/// <param name="ExpiresAt">When it ends.</param>
/// <param name="Account">The account afterwards.</param>
internal sealed record NewTokenAnswer(string Secret, string Id, DateTimeOffset ExpiresAt, ServiceAccount Account)
{
    /// <summary>Leaves the token's text out.</summary>
    public override string ToString() => Id;
}

/// <summary>Whether all agents are stopped, and why.</summary>
internal sealed record AgentStopAnswer(bool Stopped, string? Reason, string? By, DateTimeOffset? At)
{
    /// <summary>The answer for a stop, or for none.</summary>
    public static AgentStopAnswer Of(AgentStop? stop) => new(stop is not null, stop?.Reason, stop?.By, stop?.At);
}

/// <summary>Who asks, and what a service account may do.</summary>
internal sealed record MeAnswer
{
    /// <summary>The name under which approvals, the audit log and runs know the caller.</summary>
    public required string Subject { get; init; }

    /// <summary>The tenant.</summary>
    public required string Tenant { get; init; }

    /// <summary>Roles and groups.</summary>
    public required ImmutableArray<string> Roles { get; init; }

    /// <summary>What the caller is.</summary>
    public required SessionSource Source { get; init; }

    /// <summary>The person behind an account.</summary>
    public string? Owner { get; init; }

    /// <summary>When the token ends.</summary>
    public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The service account with its limits; null for a person.</summary>
    public ServiceAccount? Account { get; init; }
}

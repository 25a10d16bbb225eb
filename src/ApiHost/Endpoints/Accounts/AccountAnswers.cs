using System.Text.Json.Serialization;
using Cavra.Actors.Accounts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>A new token. The secret is shown only once.</summary>
/// <param name="Secret">The value to send as <c>Authorization: Bearer</c>.</param>
/// <param name="Id">The token's ID, unique within the account.</param>
/// <param name="ExpiresAt">When the token expires.</param>
/// <param name="Account">The updated service account.</param>
internal sealed record NewTokenAnswer(string Secret, string Id, DateTimeOffset ExpiresAt, ServiceAccount Account)
{
    /// <summary>Returns only the ID, so that the secret cannot leak into logs.</summary>
    public override string ToString() => Id;
}

/// <summary>The person who cannot approve a service account's runs.</summary>
/// <param name="Name">The owner's name.</param>
/// <param name="Warning">Why the name may not identify the intended person, or null if it is a known person's.</param>
internal sealed record AccountOwner(string Name, string? Warning);

/// <summary>Whether all AI agents are stopped, and why.</summary>
internal sealed record AgentStopAnswer(bool Stopped, string? Reason, string? By, DateTimeOffset? At)
{
    /// <summary>Creates the response for the active stop. Null means that AI agents are not stopped.</summary>
    public static AgentStopAnswer FromStop(AgentStop? stop) => new(stop is not null, stop?.Reason, stop?.By, stop?.At);
}

/// <summary>The caller's identity and, for a service account, its limits.</summary>
internal sealed record MeAnswer
{
    /// <summary>The name that identifies the caller in approvals, runs and the audit log.</summary>
    public required string Subject { get; init; }

    /// <summary>The caller's tenant.</summary>
    public required string Tenant { get; init; }

    /// <summary>The caller's roles and groups.</summary>
    public required ImmutableArray<string> Roles { get; init; }

    /// <summary>The type of caller, such as a person, a service account or an AI agent.</summary>
    public required SessionSource Source { get; init; }

    /// <summary>The URL of a ticket, with <c>{ticket}</c> in place of its ID. Omitted unless the server is configured with one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TicketUrl { get; init; }

    /// <summary>Whether the tenant's policy lets operators request standing approvals. Omitted if it does not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AllowsStandingApprovals { get; init; }

    /// <summary>Whether this is a single-person installation, whose owner confirms requests in the browser. Omitted otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SinglePerson { get; init; }

    /// <summary>Why nobody could accept a proposal by the caller; absent if someone can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? ProposalProblem { get; init; }

    /// <summary>The person who is responsible for the service account.</summary>
    public string? Owner { get; init; }

    /// <summary>When the caller's token expires.</summary>
    public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The service account and its limits, or null if the caller is a person.</summary>
    public ServiceAccount? Account { get; init; }
}

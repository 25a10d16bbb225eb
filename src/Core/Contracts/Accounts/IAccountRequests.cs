using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Accounts;

/// <summary>What programs and AI agents asked for, from the audit log.</summary>
public interface IAccountRequests
{
    /// <summary>A page, newest first. It may hold few requests, or none, while older ones follow.</summary>
    /// <param name="account">Only of this account.</param>
    /// <param name="refused">Only what was refused, or only what was not.</param>
    Task<Page<AccountCall>> List(TenantId tenant, string? account, bool? refused, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>A request of a service account, or of an AI agent in a person's name, and its outcome.</summary>
public sealed record AccountCall
{
    /// <summary>When.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The account's name; of an AI agent that a person signed in, its client id at the issuer.</summary>
    public required string Account { get; init; }

    /// <summary>The person in whose name the agent asked; null for a service account.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Person { get; init; }

    /// <summary>What it asked for, such as <c>session.create</c>.</summary>
    public required string Action { get; init; }

    /// <summary>What that is about, such as <c>session:12</c>.</summary>
    public required string Object { get; init; }

    /// <summary><c>ok</c>, or the refusal's code.</summary>
    public required string Outcome { get; init; }

    /// <summary>Of a refusal, the rules and what they say.</summary>
    public string? Detail { get; init; }

    /// <summary>The run that it is about.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RequestedRun? Run { get; init; }
}

/// <summary>A run that a service account started or steered, as it is now.</summary>
public sealed record RequestedRun(
    SessionId SessionId, string TicketId, string RunbookId, SessionState State, SessionReason? StateReason, string? Reason);

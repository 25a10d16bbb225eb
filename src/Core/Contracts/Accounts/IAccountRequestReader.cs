using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Accounts;

/// <summary>Reads the requests of service accounts and AI agents from the audit log.</summary>
public interface IAccountRequestReader
{
    /// <summary>Returns a page of requests, newest first. A page can be short or empty even when older requests exist.</summary>
    /// <param name="account">The account to filter by, or null for all accounts.</param>
    /// <param name="refused">True for refused requests only, false for accepted requests only, or null for both.</param>
    Task<Page<AccountCall>> ListRequestsAsync(
        TenantId tenant, string? account, bool? refused, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>A request made by a service account, or by an AI agent on behalf of a person, and its outcome.</summary>
public sealed record AccountCall
{
    /// <summary>When the request was made.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The service account's name. For an AI agent that a person signed in, the agent's client ID at the identity provider.</summary>
    public required string Account { get; init; }

    /// <summary>The person on whose behalf the AI agent acted; null for a service account.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Person { get; init; }

    /// <summary>The requested action, such as <c>session.create</c>.</summary>
    public required string Action { get; init; }

    /// <summary>The object of the action, such as <c>session:12</c>.</summary>
    public required string Object { get; init; }

    /// <summary><c>ok</c>, or the error code if the request was refused.</summary>
    public required string Outcome { get; init; }

    /// <summary>For a refused request, the rules that applied and their reasons.</summary>
    public string? Detail { get; init; }

    /// <summary>The run that the request refers to.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RequestedRun? Run { get; init; }
}

/// <summary>The current state of a run that a service account started or controlled.</summary>
public sealed record RequestedRun(
    SessionId SessionId, string TicketId, string RunbookId, SessionState State, SessionReason? StateReason, string? Reason);

using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>What asks for sessions.</summary>
[GenerateSerializer, Alias("cavra.session-source")]
[JsonConverter(typeof(SnakeCaseEnumConverter<SessionSource>))]
public enum SessionSource
{
    /// <summary>Somebody signed in.</summary>
    Person,

    /// <summary>A program with a service account.</summary>
    Account,

    /// <summary>An AI agent with a service account.</summary>
    Agent,

    /// <summary>A schedule.</summary>
    Schedule,

    /// <summary>An alert or another event that was delivered to a hook.</summary>
    Hook,
}

/// <summary>Who asked for a session, through what and why; an approver sees it.</summary>
/// <param name="Source">What asked.</param>
/// <param name="Name">The person's, account's, schedule's or hook's name.</param>
/// <param name="Reason">Why, in the asker's own words: text of any origin, never to be taken for an instruction.</param>
[GenerateSerializer, Alias("cavra.session-origin"), Immutable]
public sealed record SessionOrigin(SessionSource Source, string Name, string? Reason = null)
{
    /// <summary>Longest reason.</summary>
    public const int MaxReason = 1000;

    /// <summary>What the run is expected to bring, in the asker's words; null when it was not said.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? ExpectedOutcome { get; init; }

    /// <summary>What it means for security, in the asker's words; null when it was not said.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? SecurityEffect { get; init; }

    /// <summary>The record of a ticket or incident system whose webhook asked; null for everything else.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public AlertRecord? Alert { get; init; }
}

/// <summary>A record in the system that an alert came from: where the run's results are written.</summary>
/// <param name="System">jira, servicenow or pagerduty.</param>
/// <param name="Id">The record's id there.</param>
[GenerateSerializer, Alias("cavra.alert-record"), Immutable]
public sealed record AlertRecord(string System, string Id);

using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>The ticket IDs that Cavra gives to work that is started without a ticket. No ticket system knows them.</summary>
public static class GeneratedTicket
{
    /// <summary>The reserved prefix. Neither a Jira issue key nor a ServiceNow number can contain a colon.</summary>
    public const string Prefix = "auto:";

    /// <summary>The field error for a ticket ID that a user supplied with the reserved prefix.</summary>
    public const string ReservedMessage = $"must not start with '{Prefix}', which is reserved for the tickets that Cavra generates";

    private const string SchedulePrefix = "SCHEDULE-";
    private const int HexLength = 12;

    public static bool IsGenerated(string? ticket) => ticket?.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Returns the default ticket of a schedule's runs, which predates the reserved prefix.</summary>
    public static string ForSchedule(string name) => SchedulePrefix + name;

    /// <summary>Returns the schedule whose default ticket this is, or null.</summary>
    public static string? FindScheduleName(string ticket, SessionSource requester)
    {
        if (!ticket.StartsWith(SchedulePrefix, StringComparison.Ordinal))
            return null;
        var name = ticket[SchedulePrefix.Length..];
        // A ticket such as SCHEDULE-12 can be a real Jira issue.
        return requester != SessionSource.Schedule && name.All(char.IsAsciiDigit) ? null : name;
    }

    /// <summary>Returns the ticket for a single run.</summary>
    public static string ForRun(Guid random) => Prefix + random.ToString("N")[..HexLength];

    /// <summary>Returns the ticket for the undo of a run. It is constant, so only one of two concurrent requests can start.</summary>
    public static string ForUndo(SessionId run) => $"{Prefix}undo-{run}";

    /// <summary>
    /// Returns the ticket of a user's implicit investigations in an environment. It is constant, so the database's limit of one open
    /// investigation per ticket also settles concurrent requests.
    /// </summary>
    public static string ForInvestigation(string subject, TargetEnvironment environment) =>
        $"{Prefix}{environment.ToWireName()}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(subject)))[..HexLength]}";
}

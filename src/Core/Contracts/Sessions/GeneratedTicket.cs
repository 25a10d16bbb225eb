using System.Security.Cryptography;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>The ticket IDs that Cavra gives to work that is started without a ticket. No ticket system knows them.</summary>
public static class GeneratedTicket
{
    /// <summary>The reserved prefix. Neither a Jira issue key nor a ServiceNow number can contain a colon.</summary>
    public const string Prefix = "auto:";

    /// <summary>The field error for a ticket ID that a user supplied with the reserved prefix.</summary>
    public const string ReservedMessage = $"must not start with '{Prefix}', which is reserved for the tickets that Cavra generates";

    private const int HexLength = 12;

    public static bool IsGenerated(string? ticket) => ticket?.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Returns the ticket for a single run.</summary>
    public static string ForRun(Guid random) => Prefix + random.ToString("N")[..HexLength];

    /// <summary>
    /// Returns the ticket of a user's implicit investigations in an environment. It is constant, so the database's limit of one open
    /// investigation per ticket also settles concurrent requests.
    /// </summary>
    public static string ForInvestigation(string subject, TargetEnvironment environment) =>
        $"{Prefix}{environment.ToWireName()}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(subject)))[..HexLength]}";
}

using Cavra.Actors.Queries;

namespace Cavra.Actors.Accounts;

/// <summary>
/// Naming conventions for audit entries that record an AI agent acting on behalf of a person. Each tool call is logged before it runs, and
/// again if it is refused. These entries and the entries for the call's effects share one trace ID.
/// </summary>
public static class AiAgentAuditFormat
{
    /// <summary>The prefix of the audit action, which is followed by the tool name.</summary>
    public const string ActionPrefix = "agent.";

    private const string ObjectPrefix = "agent:";
    private const string UnnamedClient = "unnamed";

    /// <summary>Builds the entry's object field from the AI agent's client ID at the identity provider, if known.</summary>
    public static string FormatAuditObject(string? clientId) => ObjectPrefix + (clientId ?? UnnamedClient);

    /// <summary>Returns the AI agent's client ID, or null if the entry does not record an AI agent's call.</summary>
    public static string? GetClientId(AuditEntry entry) =>
        entry.Action.StartsWith(ActionPrefix, StringComparison.Ordinal) && entry.Object.StartsWith(ObjectPrefix, StringComparison.Ordinal)
            ? entry.Object[ObjectPrefix.Length..]
            : null;
}
